// Routes a request to the broker that manages a mirror.

import { deferred } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { Method } from '../../../../src/lib/ports.ts'
import { retryAtCoordinator, type RoutedCaller } from '../../../cluster/coordinator-routing.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'

const POLL_MS = 200

/** Calls `local` if this broker is the manager, or if the mirror has none. */
export function atManager<Req extends { readonly name: string }, Res>(
  deps: MirrorDependencies,
  method: Method<Req, Res>,
  local: (request: Req, caller: RoutedCaller) => Promise<Res>
): (request: Req, caller: RoutedCaller) => Promise<Res> {
  const { brokerCalls, brokerId, image, timers } = deps
  return (request, caller) => {
    // The broker that forwarded this request is responsible for retrying it.
    if (caller.forwarded !== undefined) return local(request, caller)
    const currentManager = () => image().mirrors.get(request.name)?.manager.brokerId ?? -1
    return retryAtCoordinator(deps, caller, (callFor) => {
      const id = currentManager()
      if (id === -1 || id === brokerId) return local(request, { ...caller, ...callFor })
      // A manager that hangs would otherwise hold the request until its deadline.
      const fenced = deferred<never>()
      const check = () => {
        if (image().brokers.get(id)?.fenced === false) timer = timers.after(POLL_MS, check)
        else fenced.reject(weirError('NOT_COORDINATOR', `broker ${id}, the mirror's manager, was fenced`, 'retry'))
      }
      let timer = timers.after(POLL_MS, check)
      const response = brokerCalls.call(id, method, request, callFor)
      return Promise.race([response, fenced.promise]).finally(() => timers.cancel(timer))
    })
  }
}
