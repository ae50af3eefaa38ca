// Routes a client's request to the backup coordinator.

import { weirError } from '../../../src/base/error-code.ts'
import { retryAtCoordinator, type CoordinatorCall, type RoutedCaller } from '../../cluster/coordinator-routing.ts'
import type { BackupDependencies } from './dependencies.ts'
import { backupCoordinatorOf } from './selection.ts'

export function atBackupCoordinator<Req, Res>(
  deps: BackupDependencies,
  caller: RoutedCaller,
  { local, method, request }: CoordinatorCall<Req, Res>
): Promise<Res> {
  const attempt = async (callFor: Pick<RoutedCaller, 'principal' | 'timeoutMs'>) => {
    const id = backupCoordinatorOf(deps.image())
    if (id === deps.brokerId) return await local()
    if (id === Infinity || caller.forwarded?.brokerId === id)
      throw weirError('NOT_COORDINATOR', 'the backup coordinator is changing', 'retry')
    return await deps.brokerCalls.call(id, method, request, callFor)
  }
  // The broker that forwarded this request is responsible for retrying it.
  return caller.forwarded === undefined ? retryAtCoordinator(deps, caller, attempt) : attempt(caller)
}
