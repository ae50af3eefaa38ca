// Warns about the unfinished jobs that a deletion removes.

import { jobCountText } from '../../../../lib/base/job-count-text.ts'
import type { UnfinishedJobs } from '../../api/queues.ts'
import { formatSentence } from '../format.ts'
import { Notice } from './states.tsx'

export function JobsNotice({ jobs, records }: { readonly jobs: UnfinishedJobs; readonly records?: string }) {
  const text = jobCountText(jobs, records)
  if (text === undefined) return null
  return <Notice tone={jobs.unknown === undefined ? 'danger' : 'warn'}>{formatSentence(text)}</Notice>
}
