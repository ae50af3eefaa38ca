// Describes the records that a shorter retention deletes.

import type { RetentionPreview } from '../../client/types.ts'
import { bytesText } from './progress-bar.ts'
import { table } from './table.ts'

/** Only the topics that lose the most are listed. The JSON output has all of them. */
const ROWS_MAX = 20

/** Returns an empty string if no retention is shortened. */
export function retentionText({ topics, missingBrokers }: RetentionPreview, isDryRun: boolean): string {
  const missing =
    missingBrokers.length === 0
      ? ''
      : `cannot tell what this change deletes on these brokers: ${missingBrokers.join(', ')}\n`
  if (topics.length === 0) return missing
  const losing = topics.filter(({ records }) => records > 0).sort((a, b) => b.sizeBytes - a.sizeBytes)
  const subject = `the shorter retention of ${topics.length === 1 ? topics[0]!.topic : `${topics.length} topics`}`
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
