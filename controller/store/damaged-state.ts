// Makes the error for damaged or outdated Raft state: what is wrong, where, and how to recover the controller.

import { weirError, type WeirError } from '../../src/base/error-code.ts'

/**
 * KAFKA_STORAGE_ERROR for state in `dir` that must not take part in elections. The way to recover is always the same:
 * empty the directory, since the other voters have the whole Raft log.
 */
export function damagedState(dir: string, what: string): WeirError {
  return weirError(
    'KAFKA_STORAGE_ERROR',
    `Raft state in ${dir} cannot be trusted: ${what}`,
    `this controller neither starts nor votes with it. Check the disk; then move ${dir} away and start this one empty: ` +
      'it votes again when it has caught up with a leader. Until then the other controllers must make a majority ' +
      'without it; never empty a second one before'
  )
}
