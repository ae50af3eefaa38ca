// Which records `consume` reads: resolves names and patterns of topics, positions, and the times of --from and --until.

import { weirError } from '../../base/error-code.ts'
import type { ConsumedRecord, ConsumerOptions, Position, Weir } from '../../client/types.ts'
import { quoted, timeText, UsageError } from '../parse.ts'

export interface SelectionOptions {
  readonly regex?: boolean
  readonly partition?: number
  readonly from?: Position
  readonly until?: Position
  readonly group?: string
}

export interface Selection {
  readonly topics: readonly string[]
  readonly consumer: ConsumerOptions
  /** Tells which of the records read are meant; undefined: all. */
  readonly includes: ((record: ConsumedRecord) => boolean) | undefined
}

/**
 * Rejects at once when a topic or partition is missing, instead of waiting until it is created, and when no partition
 * has as many records as `from` says. `note` gets what people should know about the selection.
 */
export async function selectRecords(
  weir: Weir,
  names: readonly string[],
  options: SelectionOptions,
  note: (text: string) => void
): Promise<Selection> {
  const { from, group, partition, until } = options
  if (group !== undefined && partition !== undefined) {
    throw new UsageError('a group shares out whole topics', 'leave out --group or --partition')
  }
  const topics = options.regex === true ? await matching(weir, names) : [...new Set(names)]
  for (const topic of topics) await checkTopic(weir, topic, partition)
  for (const [name, position] of [
    ['from', from],
    ['until', until]
  ] as const) {
    if (isTime(position)) note(`${name} ${timeText(position.timestamp)}`)
  }
  // Times need not ascend with the offsets, so a record before `until` may be anywhere. A group would commit the ones
  // behind it, too, and stops at the first.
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

/** Topics that the cluster made for itself match only their own name. */
async function matching(weir: Weir, patterns: readonly string[]): Promise<readonly string[]> {
  const expressions = patterns.map(wholeName)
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
    '`weir topic list` shows them; a pattern must match the whole name'
  )
}

function wholeName(pattern: string): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`, 'u')
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw new UsageError(`${quoted(pattern)} is no regular expression: ${error.message}`)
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

/** Without an end, the leaders refuse to read from beyond it. With one there would be just nothing to print. */
async function checkStart(
  weir: Weir,
  topics: readonly string[],
  partition: number | undefined,
  from: number,
  note: (text: string) => void
): Promise<void> {
  const wanted = partition === undefined ? undefined : [partition]
  const ends = (
    await Promise.all(
      topics.map(async (topic) => (await weir.admin.offsets(topic, 'end', wanted)).map((end) => ({ ...end, topic })))
    )
  ).flat()
  const short = ends.filter(({ offset }) => offset < from)
  if (short.length === 0) return
  const text =
    `offset ${from} is beyond the end of ` +
    short.map((end) => `${end.topic}-${end.partition} (${end.offset})`).join(', ')
  if (short.length < ends.length) note(text)
  else throw weirError('OFFSET_OUT_OF_RANGE', text, 'start from `start`, or -N records before the end')
}
