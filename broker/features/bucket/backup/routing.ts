// Routes a client's request to the backup coordinator, or to a broker that can read the bucket.

import { ErrorCode, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import type { VerifyBackupRequest, VerifyBackupResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { retryAtCoordinator, type CoordinatorCall, type RoutedCaller } from '../../../cluster/coordinator-routing.ts'
import type { BackupDependencies } from './dependencies.ts'
import { backupCoordinatorOf } from './selection.ts'

/** Each attempt at a bucket that is down can take remote.storage.timeout.ms. */
const VERIFYING_BROKERS_MAX = 3

/** Polls the broker that has the job. If it cannot use the bucket, the broker with the next id starts again. */
export function atVerifyingBroker(
  deps: BackupDependencies,
  caller: RoutedCaller,
  request: VerifyBackupRequest,
  local: () => Promise<VerifyBackupResponse>
): Promise<VerifyBackupResponse> {
  if (caller.forwarded !== undefined) return local()
  return retryAtCoordinator(deps, caller, async (callFor) => {
    const active = [...deps.image().brokers.values()].flatMap(({ fenced, id }) => (fenced ? [] : id))
    const ids = active.sort((a, b) => a - b).slice(0, VERIFYING_BROKERS_MAX)
    let failure: WeirError | undefined
    for (const id of ids.slice(Math.max(ids.indexOf(Number.parseInt(request.jobId)), 0))) {
      try {
        if (id === deps.brokerId) return await local()
        return await deps.brokerCalls.call(id, methods.backups.verifyBackup, request, callFor)
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        // A retriable code would hide the cause until the client's timeout.
        const hint = "check the URL, and the brokers' remote.storage.endpoint and credentials"
        if (error.code === ErrorCode.KAFKA_STORAGE_ERROR) failure = weirError('INVALID_REQUEST', error.message, hint)
        else if (error.code === ErrorCode.INVALID_CONFIG) failure ??= error
        else throw error
      }
    }
    throw failure ?? weirError('NOT_COORDINATOR', 'no broker is active', 'retry')
  })
}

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
