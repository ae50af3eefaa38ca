// Describes the records that a shorter retention deletes, and those that holds keep.

import { jobCountText } from '../../lib/base/job-count-text.ts'
import { printable } from '../../lib/base/printable.ts'
import type { RetentionPreview } from '../../client/types.ts'
import { bytesText } from './progress-bar.ts'
import { table } from './table.ts'

/** Only the topics that lose the most are listed. The JSON output has all of them. */
const ROWS_MAX = 20

/** Returns an empty string if no retention is shortened. */
export function retentionText(preview: RetentionPreview, isDryRun: boolean, cause = 'the shorter retention'): string {
  const jobs = preview.unfinishedJobs && jobCountText(preview.unfinishedJobs, 'the records that cleanup removes')
  const holds = preview.topics.flatMap((topic) => topic.holds ?? []).sort((a, b) => b.sizeBytes - a.sizeBytes)
  const lines = [
    ...(jobs === undefined ? [] : [`warning: ${jobs}`]),
    ...holds.slice(0, ROWS_MAX).flatMap(({ message, nextStep }) => [message, `  ${nextStep}`]),
    ...(holds.length > ROWS_MAX ? [`and ${holds.length - ROWS_MAX} more holds`] : [])
  ]
  return deletionText(preview, isDryRun, cause) + lines.map((line) => `${printable(line)}\n`).join('')
}

function deletionText(
  { topics, missingBrokers, unfinishedJobs }: RetentionPreview,
  isDryRun: boolean,
  cause: string
): string {
  const missing =
    missingBrokers.length === 0
      ? ''
      : `cannot tell what this change deletes on these brokers: ${missingBrokers.join(', ')}\n`
  if (topics.length === 0) return missing
  const losing = topics.filter(({ records }) => records > 0).sort((a, b) => b.sizeBytes - a.sizeBytes)
  const subject = `${cause} of ${topics.length === 1 ? topics[0]!.topic : `${topics.length} topics`}`
  // Compaction can remove jobs although retention deletes nothing.
  if (losing.length === 0 && unfinishedJobs !== undefined) return missing
  if (losing.length === 0) return `${subject} ${isDryRun ? 'would delete' : 'deletes'} no records yet\n${missing}`
  const total = (field: 'records' | 'sizeBytes') => losing.reduce((sum, topic) => sum + topic[field], 0)
  return [
    `${subject} ${isDryRun ? 'would delete' : 'deletes'} ${total('records')} records `,
    `(${bytesText(total('sizeBytes'))} per replica) at the next retention check\n`,
    table(
      ['topic', 'partitions', 'records', 'size'],
      losing.slice(0, ROWS_MAX).map((one) => [one.topic, one.partitions, one.records, bytesText(one.sizeBytes)])
    ),
    losing.length > ROWS_MAX ? `and ${losing.length - ROWS_MAX} more topics\n` : '',
    missing
  ].join('')
}
