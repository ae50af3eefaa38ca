// Warns about options that follow the last argument of a call, where other queue libraries take them. Earlier releases
// ignored them, so they are neither rejected nor applied.

import { emitWarning } from '../../lib/os/warning.ts'

const WARNINGS_MAX = 100
const REMEDIES = {
  send: 'options belong in the record, as in send({ topic, value, delayMs })',
  worker: 'options belong in the first argument'
} as const

const reported = new Set<string>()

/** Ignores anything but an object, such as the index that `Array.map` passes. */
export function warnOfExtraArgument(call: keyof typeof REMEDIES, extra: unknown): void {
  if (typeof extra !== 'object' || extra === null || Symbol.iterator in extra) return
  for (const [key, value] of Object.entries(extra)) {
    const problem = `${call}: ${key} in an extra argument is ignored`
    if (value === undefined || reported.has(problem) || reported.size >= WARNINGS_MAX) continue
    reported.add(problem)
    emitWarning('WEIR_UNKNOWN_KEY', `${problem}; ${REMEDIES[call]}`)
  }
}
