// The validation rules for the arguments of the bucket methods. Unknown keys are rejected, because ignoring one could
// start a restore in place of a dry run.

import { BOOLEAN, CHECKED_ON_USE, FUNCTION, INTEGER, required, STRING } from '../arguments/argument-rules.ts'
import type { RestoreOptions, WaitForRestoreOptions } from './bucket-types.ts'
import { strict, TOPICS } from './mirror-arguments.ts'

const RESTORE = strict<RestoreOptions>({
  from: required(STRING),
  archiveId: STRING,
  topics: TOPICS,
  atMs: INTEGER,
  validateOnly: BOOLEAN
})

export const BUCKET_PARAMETERS = {
  describeBackup: [],
  describeTier: [['topic', required(STRING)]],
  probeBucket: [],
  restoreCluster: [['options', required(RESTORE)]],
  describeRestore: [],
  waitForRestore: [['options', strict<WaitForRestoreOptions>({ timeoutMs: CHECKED_ON_USE, onProgress: FUNCTION })]]
} as const
