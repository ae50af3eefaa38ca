// Validates the arguments of the admin operations for jobs.

import {
  dictionaryOf,
  FUNCTION,
  INTEGER,
  invalidArgumentError,
  listOf,
  required,
  STRING,
  type ArgumentRule
} from '../arguments/argument-rules.ts'
import { shape } from '../arguments/argument-shape.ts'
import type { CancelJobsOptions, JobFilter, JobId, JobPosition, JobQuery } from './job-types.ts'

const NAME = required(STRING)
const GROUP = ['group', NAME] as const

const SAVED_TIME = strictly('milliseconds since the Unix epoch', (value) => savedInteger(value) !== undefined)
const POSITION = shape<JobPosition>(
  { topic: NAME, partition: required(INTEGER), offset: required(INTEGER), weirTimestamp: SAVED_TIME },
  { unknownKeys: 'ignore' }
)
const ID = shape<JobId>({ topic: NAME, deduplicationId: NAME }, { unknownKeys: 'ignore' })
const JOB = required({
  check: (value, call, path) => (isJobId(Object(value) as object) ? ID : POSITION).check(value, call, path)
})

// A condition that was converted or ignored would cancel other jobs than the caller means.
const TIME = strictly('milliseconds since the Unix epoch', Number.isSafeInteger)
const BYTES = strictly('a string or a Uint8Array', (value) => typeof value === 'string' || ArrayBuffer.isView(value))
const CONDITIONS = shape<JobFilter>(
  {
    topic: NAME,
    states: listOf(NAME),
    fromMs: TIME,
    toMs: TIME,
    dueFromMs: TIME,
    dueToMs: TIME,
    key: BYTES,
    headers: dictionaryOf(required(BYTES))
  },
  { unknownKeys: 'reject', completeWith: [], aliases: { state: 'states', from: 'fromMs', to: 'toMs' } }
)
const FILTER = required({
  check: (value, call, path) => {
    CONDITIONS.check(value, call, path)
    for (const [name, condition] of Object.entries(value as object)) {
      if ((condition ?? null) === null || (Array.isArray(condition) && condition.length === 0))
        throw invalidArgumentError(call, `${path}.${name}`, 'a condition, or omitted', condition)
    }
  }
})
const CANCEL_OPTIONS = shape<CancelJobsOptions>(
  { dryRun: strictly('true or false', (value) => typeof value === 'boolean'), onProgress: FUNCTION },
  { unknownKeys: 'reject', completeWith: [], aliases: { validateOnly: 'dryRun' } }
)

export const JOB_PARAMETERS = {
  listJobs: [GROUP, ['query', required(shape<JobQuery>({ state: NAME, from: POSITION, limit: INTEGER }))]],
  describeJob: [GROUP, ['job', JOB]],
  retryJob: [GROUP, ['job', JOB]],
  cancelJob: [GROUP, ['job', JOB]],
  cancelJobs: [GROUP, ['filter', FILTER], ['options', CANCEL_OPTIONS]]
} as const

function strictly(expected: string, isValid: (value: unknown) => boolean): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (!isValid(value)) throw invalidArgumentError(call, path, expected, value)
    }
  }
}

/** An object with a position means the job there, even if it has an id too. */
export function isJobId(job: object): job is JobId {
  const { deduplicationId, offset } = job as Readonly<Record<string, unknown>>
  return deduplicationId !== undefined && (offset ?? undefined) === undefined
}

/** Database drivers may not return a 64-bit column as a number. */
export function savedInteger(value: unknown): number | undefined {
  const isInteger = typeof value !== 'object' && /^-?\d+$/.test(String(value))
  return isInteger && Number.isSafeInteger(Number(value)) ? Number(value) : undefined
}
