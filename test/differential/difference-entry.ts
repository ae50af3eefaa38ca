// An entry in the list of intended differences from Kafka.

import type { Difference } from './compare.ts'

export interface IntendedDifference {
  /** These four are the columns of the table, in Markdown. */
  readonly here: string
  readonly kafka: string
  readonly why: string
  readonly cost: string
  /** Recognises it in a response, as narrowly as possible. Absent if no conversation can show it. */
  readonly allows?: (difference: Difference) => boolean
  /** The brokers are in different states afterwards, so the rest of the conversation is not compared. */
  readonly changesState?: true
}
