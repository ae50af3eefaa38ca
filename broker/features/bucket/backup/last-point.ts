// The restore point that a broker requests at a clean shutdown, while it still leads its partitions.

import { deferred, type Deferred } from '../../../../src/lib/base/async.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { timeText } from '../../../../src/lib/base/time-text.ts'
import { currentBackup, NO_LAST_POINT } from '../../../../src/lib/metadata/backup.ts'
import { currentArchive } from '../../../../src/lib/metadata/remote.ts'
import type { BackupProblem } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { BackupDependencies } from './dependencies.ts'
import { problemOf, STALE } from './problems.ts'
import { backupCoordinatorOf } from './selection.ts'

const LAST_POINT_MS = 10_000
/** Brokers that are stopped together get their signals at slightly different times. */
export const GATHER_MS = 100
/** A failover makes rounds fail briefly, so only the last attempt may produce a partial point. */
const ATTEMPTS_MAX = 3

export const NOT_COORDINATING: BackupProblem = {
  code: 'round',
  topic: '',
  message: 'the backup coordinator is changing'
}

/** Logs a warning unless a complete point has everything that was committed before the call. */
export async function takeLastPoint({ brokerCalls, image, logger }: BackupDependencies): Promise<void> {
  if (currentArchive(image()) === undefined) return
  const id = backupCoordinatorOf(image())
  const { problems } = await brokerCalls
    .call(id, methods.replica.takePoint, {}, { principal: NODE, timeoutMs: LAST_POINT_MS })
    .catch((error: unknown) => ({ problems: [problemOf(error)] }))
  if (problems.length === 0) return logger.info('took a last restore point')
  const newest = currentBackup(image())?.newest
  logger.warn(NO_LAST_POINT, {
    reason: id === Infinity ? 'no broker is active' : problems[0]!.message,
    newestPoint: newest ? timeText(newest.timeMs) : 'none',
    staleTopics: problems.flatMap(({ code, topic }) => (code === STALE ? topic : [])).join()
  })
}

/** The coordinator's waiting requests. All get their response together, because a broker stops once it has one. */
export class PointRequests {
  #waiting: Deferred<readonly BackupProblem[]> | undefined
  /** The number of rounds that have started since the latest request. */
  #attempts = 0

  get isWaiting(): boolean {
    return this.#waiting !== undefined
  }

  get isLastAttempt(): boolean {
    return this.isWaiting && this.#attempts >= ATTEMPTS_MAX
  }

  add(): Promise<readonly BackupProblem[]> {
    this.#attempts = 0
    return (this.#waiting ??= deferred()).promise
  }

  startRound(): void {
    this.#attempts++
  }

  finishRound(problems: readonly BackupProblem[]): void {
    if (this.isLastAttempt || (this.#attempts > 0 && problems.length === 0)) this.respond(problems)
  }

  respond(problems: readonly BackupProblem[]): void {
    this.#waiting?.resolve(problems)
    this.#waiting = undefined
  }
}
