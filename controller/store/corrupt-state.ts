// Builds the error that reports corrupt or stale Raft state, including instructions for recovering the controller.

import { weirError, type WeirError } from '../../src/lib/base/error-code.ts'

/**
 * Returns a KAFKA_STORAGE_ERROR saying that the Raft state in `dir` cannot be trusted. A controller must not vote with
 * such state. The remedy is always to empty the directory, because the other voters have the entire Raft log.
 */
export function corruptStateError(dir: string, reason: string): WeirError {
  return weirError(
    'KAFKA_STORAGE_ERROR',
    `Raft state in ${dir} cannot be trusted: ${reason}`,
    `the controller cannot start with this state. Check the disk, move ${dir} aside, and restart with an empty ` +
      'data.dir. The controller votes again once it has caught up with the leader. Until then the other controllers ' +
      'must form a majority without it, so do not empty the data.dir of a second controller. If a controller has ' +
      'ever been added or removed, also set quorum.join=true'
  )
}
