// Says how many unfinished jobs a deletion removes, in the same words for the CLI and the console.

import { countText } from './quantities.ts'

/** The JSON output has all queues. */
const QUEUES_SHOWN = 10

interface JobCounts {
  readonly queues: readonly { readonly group: string; readonly jobs: number; readonly exact: boolean }[]
  readonly unknown?: string
}

/** A deleted topic has no leaders that could count its jobs. */
export const JOBS_OF_DELETED_TOPIC: JobCounts = { queues: [], unknown: 'the jobs of a deleted topic cannot be counted' }

/** Returns undefined if the records are known to include no unfinished job. */
export function jobCountText({ queues, unknown }: JobCounts, records = 'these records'): string | undefined {
  if (unknown !== undefined) return `the number of unfinished jobs among ${records} is unknown: ${unknown}`
  const parts = queues.slice(0, QUEUES_SHOWN).map(({ exact, group, jobs }) => {
    const owner = group === '' ? 'queues that this user may not describe' : `queue ${group}`
    return `${exact ? '' : 'up to '}${countText(jobs, 'unfinished job')} of ${owner}`
  })
  if (queues.length > QUEUES_SHOWN) parts.push(`jobs of other queues (${queues.length - QUEUES_SHOWN})`)
  const last = parts.pop()
  return last && `${records} include ${parts.length === 0 ? '' : `${parts.join(', ')} and `}${last}`
}
