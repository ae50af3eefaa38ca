// Lowers the CPU priority of background work.

import { constants, getPriority, setPriority } from 'node:os'

import { errnoOf } from './disk-error.ts'

/** `id` is a process, a Linux thread, or 0 for the caller. A priority that is already lower does not change. */
export function lowerPriority(id: number): void {
  const niceness = constants.priority.PRIORITY_BELOW_NORMAL
  try {
    if (getPriority(id) < niceness) setPriority(id, niceness)
  } catch (error) {
    // The thread has exited, or a sandbox forbids the call.
    if (errnoOf(error) === undefined) throw error
  }
}
