// Finds a record that its topic would refuse before it is sent. Brokers refuse whole batches, which says nothing about
// the line that a record came from.

import { ErrorCode, WeirError, weirError } from '../../base/error-code.ts'
import type { ConfigValue, Weir } from '../../client/types.ts'
import { BATCH_HEADER_BYTES } from '../../records/batch.ts'
import { buildBatch, recordSizeUpperBound, type RecordParts } from '../../records/builder.ts'
import { UsageError } from '../parse.ts'
import type { RecordSink } from './record-input.ts'
import type { RecordLine } from './record-json.ts'

export interface TopicRules {
  readonly topic: string
  readonly partitions: number
  /** Largest batch, which may have one record. */
  readonly maxMessageBytes: number
  readonly isCompacted: boolean
  /** How far timestamps may be in the past and in the future; Infinity where brokers set them. */
  readonly beforeMaxMs: number
  readonly afterMaxMs: number
}

/** Rejects with UNKNOWN_TOPIC_OR_PARTITION when the topic, or `partition` of it, does not exist. */
export async function topicRules(weir: Weir, topic: string, partition: number | undefined): Promise<TopicRules> {
  const [{ partitions }, configs] = await Promise.all([weir.admin.describeTopic(topic), configsOf(weir, topic)])
  if (partition !== undefined && partition >= partitions.length) {
    throw weirError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic} has partitions 0 to ${partitions.length - 1}, not ${partition}`,
      '`weir topic add-partitions` adds some'
    )
  }
  const value = (name: string) => configs.find(({ key }) => key === name)?.value
  const limit = (name: string) => Number(value(name) ?? Infinity)
  const isAppendTime = value('message.timestamp.type') === 'LogAppendTime'
  return {
    topic,
    partitions: partitions.length,
    maxMessageBytes: limit('max.message.bytes'),
    isCompacted: value('cleanup.policy')?.includes('compact') === true,
    beforeMaxMs: isAppendTime ? Infinity : limit('message.timestamp.before.max.ms'),
    afterMaxMs: isAppendTime ? Infinity : limit('message.timestamp.after.max.ms')
  }
}

/** None for a user who may not see them: then only brokers check the records. */
async function configsOf({ admin }: Weir, topic: string): Promise<readonly ConfigValue[]> {
  try {
    return await admin.describeConfigs({ scope: 'topic', name: topic })
  } catch (error) {
    if (error instanceof WeirError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return []
    throw error
  }
}

/** What the options of `produce` give to each record. */
export interface Additions {
  /** For records that bring none. */
  readonly key?: Uint8Array
  readonly headers: RecordLine['headers']
  readonly partition?: number
}

/** Completes records and gives them to `next`, unless the topic would refuse them: then it throws UsageError. */
export class RecordChecker implements RecordSink {
  readonly #rules: TopicRules
  readonly #additions: Additions
  readonly #next: RecordSink
  /** Size of key and value from which on a record is measured exactly. */
  readonly #largeBytes: number

  /** The size of records is checked unless they are `compressed`, since they may turn out smaller. */
  constructor(rules: TopicRules, additions: Additions, compressed: boolean, next: RecordSink) {
    this.#rules = rules
    this.#additions = additions
    this.#next = next
    this.#largeBytes = compressed
      ? Infinity
      : rules.maxMessageBytes - BATCH_HEADER_BYTES - recordSizeUpperBound(null, null, additions.headers)
  }

  /** Lines up to this size need no check. */
  get surelyFineBytes(): number {
    const { isCompacted, maxMessageBytes } = this.#rules
    return isCompacted && this.#additions.key === undefined ? 0 : Math.min(this.#largeBytes, maxMessageBytes)
  }

  parts(parts: RecordParts, line: number): void {
    const { bytes, keyEnd, keyStart, valueEnd, valueStart } = parts
    const isPlain =
      (keyEnd >= 0 || this.#additions.key === undefined) &&
      (keyStart >= 0 || !this.#rules.isCompacted) &&
      keyEnd - keyStart + valueEnd - valueStart <= this.#largeBytes
    if (isPlain) return this.#next.parts(parts, line)
    this.record(
      {
        key: keyStart >= 0 ? bytes.subarray(keyStart, keyEnd) : keyEnd >= 0 ? null : (this.#additions.key ?? null),
        value: valueStart < 0 ? null : bytes.subarray(valueStart, valueEnd),
        headers: []
      },
      line
    )
  }

  record(given: RecordLine, line: number): void {
    const { headers, key, partition } = this.#additions
    const record = {
      ...given,
      key: given.key ?? key ?? null,
      headers: headers.length === 0 ? given.headers : [...given.headers, ...headers],
      ...(partition === undefined ? {} : { partition })
    }
    this.#check(record)
    this.#next.record(record, line)
  }

  #check(record: RecordLine): void {
    const { isCompacted, partitions, topic } = this.#rules
    const { headers, key, partition, timestamp, value } = record
    if (partition !== undefined && partition >= partitions) {
      throw new UsageError(
        `topic ${topic} has partitions 0 to ${partitions - 1}, not ${partition}`,
        '--partition sends everything to one'
      )
    }
    if (key === null && isCompacted) {
      throw new UsageError(
        `a record without a key, and topic ${topic} is compacted (cleanup.policy)`,
        'give it one, for example with --key-separator or --key'
      )
    }
    if (recordSizeUpperBound(key, value, headers) > this.#largeBytes) this.#checkSize(record)
    if (timestamp !== undefined) this.#checkTime(timestamp)
  }

  #checkSize(record: RecordLine): void {
    const { maxMessageBytes, topic } = this.#rules
    const bytes = buildBatch([{ ...record, timestamp: 0 }]).length
    if (bytes <= maxMessageBytes) return
    throw new UsageError(
      `a record of ${bytes} bytes, max.message.bytes of topic ${topic} is ${maxMessageBytes}`,
      `\`weir topic alter ${topic} --set max.message.bytes=N\` raises it`
    )
  }

  #checkTime(timestamp: number): void {
    const { afterMaxMs, beforeMaxMs, topic } = this.#rules
    const aheadMs = timestamp - Date.now()
    const [side, limit] = aheadMs > 0 ? (['after', afterMaxMs] as const) : (['before', beforeMaxMs] as const)
    if (Math.abs(aheadMs) <= limit) return
    throw new UsageError(
      `timestamp ${timestamp} is ${Math.abs(aheadMs)} ms in the ${aheadMs > 0 ? 'future' : 'past'}, ` +
        `message.timestamp.${side}.max.ms of topic ${topic} is ${limit}`,
      'timestamps are milliseconds since 1970'
    )
  }
}
