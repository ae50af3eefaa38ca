// Requests metadata from one node after another until one responds. If a node is slow, the request is hedged by also
// querying the next node.

import { fault, WeirError } from '../../lib/base/error-code.ts'
import { deferred, noop } from '../../lib/base/async.ts'
import { isError } from '../../lib/base/realms.ts'
import type { Lifetime } from '../lifetime.ts'
import { mismatchOf } from '../../lib/rpc/recipient.ts'

export interface MetadataRoundDependencies {
  readonly lifetime: Lifetime
  /**
   * Queries one node. Resolves with undefined if it returned metadata, or with broker addresses if it is a controller.
   */
  query(address: string): Promise<readonly string[] | undefined>
  /** The time to wait for a node before also querying the next one. A late response is still accepted. */
  readonly hedgeMs: number
}

/** Resolves when one node has returned metadata. Rejects if every node fails. */
export async function runMetadataRound(deps: MetadataRoundDependencies, addresses: readonly string[]): Promise<void> {
  const queue = [...addresses]
  const queried = new Set<string>()
  const result = deferred<void>()
  const failures: unknown[] = []
  let running = 0
  let isFinished = false
  let cancelHedge: () => void = noop
  const next = () => {
    cancelHedge()
    if (isFinished) return
    const address = queue.find((candidate) => !queried.has(candidate))
    if (address === undefined) {
      if (running === 0) result.reject(allFailedError([...queried], failures))
      return
    }
    queried.add(address)
    running++
    void query(address)
    cancelHedge = deps.lifetime.after(deps.hedgeMs, next)
  }
  const query = async (address: string) => {
    try {
      const more = await deps.query(address)
      if (more === undefined) {
        isFinished = true
        result.resolve()
      } else queue.unshift(...more)
    } catch (error) {
      failures.push(error)
    }
    running--
    next()
  }
  next()
  try {
    await deps.lifetime.within(result.promise)
  } finally {
    isFinished = true
    cancelHedge()
  }
}

function allFailedError(queried: readonly string[], failures: readonly unknown[]): Error {
  const last = failures.find((failure) => mismatchOf(failure)?.isOtherCluster) ?? failures.at(-1)
  const serverError = failures.find((failure) => failure instanceof WeirError)
  const name = serverError === undefined ? 'NETWORK_EXCEPTION' : serverError.name
  const reason = isError(serverError ?? last) ? (serverError ?? (last as Error)).message : 'no broker is known'
  return new WeirError(
    fault(
      name,
      `failed to fetch metadata from any node (tried ${queried.join(', ')}): ${reason}`,
      name === 'SASL_AUTHENTICATION_FAILED'
        ? 'check `user` and `password`, `token` or the client certificate'
        : 'check the `bootstrap` addresses and that the nodes are running; ' +
            'if they require TLS, set `tls` with a valid certificate'
    ),
    last
  )
}
