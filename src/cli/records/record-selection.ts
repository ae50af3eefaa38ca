// Determines which records `weir consume` reads, by resolving topic names and patterns, --from and --until.

import { weirError } from '../../lib/base/error-code.ts'
import { isError } from '../../lib/base/realms.ts'
import type { ConsumedRecord, ConsumerOptions, Position, Weir } from '../../client/types.ts'
import { quoted, timeText, UsageError } from '../parse.ts'

export interface SelectionOptions {
  readonly regex?: boolean
  readonly partition?: number
  readonly from?: Position
  readonly until?: Position
  readonly group?: string
}

export interface RecordSelection {
  readonly topics: readonly string[]
  readonly consumer: ConsumerOptions
  /** Selects the fetched records to print. If undefined, all records are printed. */
  readonly includes: ((record: ConsumedRecord) => boolean) | undefined
}

/**
 * Resolves the options into a selection. Rejects if a topic or partition does not exist, without waiting for it to be
 * created. Also rejects if the `from` offset is beyond the end of every partition. `note` receives informational
 * messages for the user.
 */
export async function selectRecords(
  weir: Weir,
  names: readonly string[],
  options: SelectionOptions,
  note: (text: string) => void
): Promise<RecordSelection> {
  const { from, group, partition, until } = options
  if (group !== undefined && partition !== undefined) {
    throw new UsageError(
      '--partition cannot be used with --group',
      'remove one of these options; with --group, partitions are assigned automatically'
    )
  }
  const topics = options.regex === true ? await findMatchingTopics(weir, names) : [...new Set(names)]
  for (const topic of topics) await checkTopic(weir, topic, partition)
  for (const [name, position] of [
    ['from', from],
    ['until', until]
  ] as const) {
    if (isTime(position)) note(`${name} ${timeText(position.timestamp)}`)
  }
  // Timestamps need not increase with offsets, so the consumer reads to the end and filters records by time. A group
  // member cannot do that, because it would commit the offsets of the skipped records. Instead, it stops at the first
  // record whose timestamp is at or after `until`.
  const byTime = group === undefined && isTime(until) ? until : undefined
  const end = byTime === undefined ? until : 'end'
  if (end === 'end' && typeof from === 'number' && group === undefined) {
    await checkStart(weir, topics, partition, from, note)
  }
  return {
    topics,
    includes: byTime === undefined ? undefined : within(isTime(from) ? from.timestamp : 0, byTime.timestamp),
    consumer: {
      ...(partition === undefined ? { topics } : { partitions: topics.map((topic) => ({ topic, partition })) }),
      from: from ?? (until === undefined && group === undefined ? 'end' : 'start'),
      ...(end === undefined ? {} : { until: end }),
      ...(group === undefined ? {} : { group })
    }
  }
}

function isTime(position: Position | undefined): position is { readonly timestamp: number } {
  return typeof position === 'object' && 'timestamp' in position
}

function within(fromMs: number, untilMs: number): (record: ConsumedRecord) => boolean {
  return ({ timestamp }) => timestamp >= fromMs && timestamp < untilMs
}

/**
 * Returns the topics that match any of the patterns. An internal topic is included only if a pattern is its exact name.
 */
async function findMatchingTopics(weir: Weir, patterns: readonly string[]): Promise<readonly string[]> {
  const expressions = patterns.map(compileAnchored)
  const known = await weir.admin.listTopics()
  const topics = known
    .filter(({ internal, name }) =>
      internal ? patterns.includes(name) : expressions.some((expression) => expression.test(name))
    )
    .map(({ name }) => name)
  if (topics.length > 0) return topics
  throw weirError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `no topic matches ${patterns.join(' or ')}`,
    'a pattern must match the whole name; list topics with `weir topic list`'
  )
}

function compileAnchored(pattern: string): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`, 'u')
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    throw new UsageError(`invalid regular expression ${quoted(pattern)}: ${error.message}`)
  }
}

async function checkTopic(weir: Weir, topic: string, partition: number | undefined): Promise<void> {
  const { partitions } = await weir.admin.describeTopic(topic)
  if (partition === undefined || partition < partitions.length) return
  throw weirError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${topic} has partitions 0 to ${partitions.length - 1}, not ${partition}`
  )
}

/**
 * Warns if the `from` offset is beyond the end of some partitions, and throws if it is beyond the end of all of them.
 * Without this check, a consumer with `--until end` would silently print nothing.
 */
async function checkStart(
  weir: Weir,
  topics: readonly string[],
  partition: number | undefined,
  from: number,
  note: (text: string) => void
): Promise<void> {
  const partitionFilter = partition === undefined ? undefined : [partition]
  const ends = (
    await Promise.all(
      topics.map(async (topic) =>
        (await weir.admin.offsets(topic, 'end', partitionFilter)).map((end) => ({ ...end, topic }))
      )
    )
  ).flat()
  const short = ends.filter(({ offset }) => offset < from)
  if (short.length === 0) return
  const text =
    `offset ${from} is beyond the end of ` +
    short.map((end) => `${end.topic}-${end.partition} (${end.offset})`).join(', ')
  if (short.length < ends.length) note(text)
  else
    throw weirError(
      'OFFSET_OUT_OF_RANGE',
      text,
      'use --from start to read all records, or --from -N to read the last N records'
    )
}
