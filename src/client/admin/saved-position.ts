// Says what a saved job position is compared with, because its offset can have been given to another record.

import { jobName } from '../../lib/base/job-state.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { JobRequest } from '../../lib/rpc/messages.ts'
import { markedTimestamp } from '../producer/losable-delivery.ts'
import { savedInteger } from './job-arguments.ts'
import type { JobPosition } from './job-types.ts'

type Checks = Pick<JobRequest, 'expectedId' | 'expectedTimestamp' | 'presumedTimestamp'>

/** An application that passes a time of its own as `timestamp` would otherwise be warned at every call. */
const WARNINGS_MAX = 100

let warnings = 0

export function checksOf(job: JobPosition): Checks {
  // An application's own object may have other values under these names.
  const { deduplicationId, timestamp } = job as { readonly deduplicationId?: unknown; readonly timestamp?: unknown }
  const presumedTimestamp = savedInteger(timestamp) ?? 0
  const expectedTimestamp = savedInteger(markedTimestamp(job))
  return {
    ...(typeof deduplicationId === 'string' && deduplicationId !== '' && { expectedId: deduplicationId }),
    ...(presumedTimestamp > 0 && { presumedTimestamp }),
    ...(expectedTimestamp !== undefined && { expectedTimestamp })
  }
}

/** Warns if a change was not checked, and its job turns out to have another timestamp than the saved one. */
export function warnOfOtherTimestamp(call: string, request: JobRequest, actual: number | undefined): void {
  const { expectedId, expectedTimestamp, presumedTimestamp: saved } = request
  if (expectedId !== undefined || expectedTimestamp !== undefined) return
  if (saved === undefined || actual === undefined || saved === actual || warnings++ >= WARNINGS_MAX) return
  emitWarning(
    'WEIR_JOB_TIMESTAMP_MISMATCH',
    `${call}: changed ${jobName(request)}, although its timestamp is ${actual} and not ${saved}; ` +
      "pass the record's timestamp as weirTimestamp to have such a call rejected, or omit a time of your own"
  )
}
