// Validates the options of a consumer and fills in the defaults.

import { weirError } from '../../lib/base/error-code.ts'
import type { Isolation as WireIsolation, JoinGroup } from '../../lib/rpc/messages.ts'
import { checkBatchOptions, savedOffset } from '../arguments/arguments.ts'
import { checkPosition } from './offset-lookup.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { BatchOptions, ConsumerOptions, GroupConsumerOptions, Isolation, Position } from './consumer-types.ts'

const ISOLATIONS: Readonly<Record<Isolation, WireIsolation>> = { read_uncommitted: 0, read_committed: 1 }

/** Limits the records that are delivered at once. */
export interface TakeLimits {
  readonly maxRecords: number
  /** If true, only consecutive records of one partition are delivered together. */
  readonly isSinglePartition: boolean
}

export const POLL_LIMITS: TakeLimits = { maxRecords: 10_000, isSinglePartition: false }

/** Returns the limits of one batch. Throws INVALID_REQUEST if an option is invalid. */
export function batchLimits(options: BatchOptions): TakeLimits {
  checkBatchOptions(options)
  const max = POLL_LIMITS.maxRecords
  return {
    maxRecords: integerOption(options.maxRecords, { name: 'maxRecords', min: 1, max, defaultValue: max }),
    isSinglePartition: true
  }
}

export interface PartitionAssignment {
  readonly topic: string
  readonly partition: number
  readonly from: Position
  /** The position to reset to if the offset is out of range. If undefined, fail with OFFSET_OUT_OF_RANGE. */
  readonly resetTo: Position | 'nearest' | undefined
}

export interface ConsumerSettings {
  readonly topics: readonly string[]
  readonly partitions: readonly PartitionAssignment[]
  readonly from: Position
  readonly resetTo: Position | 'nearest' | undefined
  readonly until: Position | undefined
  readonly maxBufferedBytes: number
  readonly raw: boolean
  /** The isolation level as encoded in fetch requests. */
  readonly isolation: WireIsolation
}

/** Returns the settings of a standalone consumer. Throws INVALID_REQUEST if an option is invalid. */
export function consumerSettings(options: ConsumerOptions): ConsumerSettings {
  const topics = [...new Set(options.topics ?? [])]
  const partitions = (options.partitions ?? []).map((entry): PartitionAssignment => {
    const from = entry.from ?? options.from ?? savedOffset(entry)
    return { topic: entry.topic, partition: entry.partition, from: from ?? 'end', resetTo: resetPositionFor(from) }
  })
  if (topics.length + partitions.length === 0) {
    throw weirError('INVALID_REQUEST', 'the consumer has neither topics nor partitions', 'set `topics` or `partitions`')
  }
  const seen = new Set<string>()
  for (const { topic, partition, from } of partitions) {
    checkPosition(from)
    const name = `${topic}-${partition}`
    if (topics.includes(topic) || seen.has(name)) {
      throw weirError(
        'INVALID_REQUEST',
        `partition ${name} is specified twice`,
        'specify it once, in either `topics` or `partitions`'
      )
    }
    seen.add(name)
  }
  if (options.from !== undefined) checkPosition(options.from)
  if (options.until !== undefined) checkPosition(options.until)
  return {
    topics,
    partitions,
    from: options.from ?? 'end',
    resetTo: resetPositionFor(options.from),
    until: options.until,
    raw: options.raw ?? false,
    isolation: isolationOf(options.isolation ?? 'read_uncommitted'),
    maxBufferedBytes: bufferedBytes(options)
  }
}

function isolationOf(isolation: Isolation): WireIsolation {
  if (Object.hasOwn(ISOLATIONS, isolation)) return ISOLATIONS[isolation]
  throw weirError(
    'INVALID_REQUEST',
    `isolation=${isolation as string}: expected ${Object.keys(ISOLATIONS).join(' or ')}`
  )
}

function bufferedBytes({ maxBufferedBytes }: Pick<ConsumerOptions, 'maxBufferedBytes'>): number {
  return integerOption(maxBufferedBytes, {
    name: 'maxBufferedBytes',
    min: 64 * 1024,
    max: 2 ** 30,
    defaultValue: 16 * 2 ** 20
  })
}

export interface GroupConsumerSettings
  extends Omit<ConsumerSettings, 'partitions' | 'resetTo'>,
    Pick<GroupConsumerOptions, 'onAssigned' | 'onCommitError' | 'onCoordinatorTimeout' | 'onRevoked'> {
  readonly atMostOnce: boolean
  readonly autoCommit: boolean
  readonly commitIntervalMs: number
  /** The fields of the join request that are the same for every attempt. */
  readonly join: Omit<JoinGroup, 'memberId' | 'partitions'>
}

/** Returns the settings of a group consumer. Throws INVALID_REQUEST if an option is invalid. */
export function groupSettings(
  options: GroupConsumerOptions & Pick<ConsumerOptions, 'partitions'>
): GroupConsumerSettings {
  const { autoCommit = true, delivery = 'at-least-once', from = 'start', group, until } = options
  const topics = [...new Set(options.topics ?? [])]
  if (topics.length === 0 || (options.partitions ?? []).length > 0) {
    throw weirError(
      'INVALID_REQUEST',
      `a member of group ${group} must subscribe to whole topics`,
      'set `topics` and omit `partitions`'
    )
  }
  if (delivery !== 'at-least-once' && delivery !== 'at-most-once') {
    throw weirError('INVALID_REQUEST', `delivery=${String(delivery)}: expected 'at-least-once' or 'at-most-once'`)
  }
  checkPosition(from)
  if (until !== undefined) checkPosition(until)
  return {
    topics,
    from,
    until,
    raw: false,
    isolation: isolationOf(options.isolation ?? 'read_committed'),
    maxBufferedBytes: bufferedBytes(options),
    autoCommit,
    atMostOnce: delivery === 'at-most-once',
    commitIntervalMs: integerOption(options.commitIntervalMs, {
      name: 'commitIntervalMs',
      min: 10,
      max: 3_600_000,
      defaultValue: 1_000
    }),
    ...(options.onAssigned === undefined ? {} : { onAssigned: options.onAssigned }),
    ...(options.onRevoked === undefined ? {} : { onRevoked: options.onRevoked }),
    ...(options.onCommitError === undefined ? {} : { onCommitError: options.onCommitError }),
    ...(options.onCoordinatorTimeout === undefined ? {} : { onCoordinatorTimeout: options.onCoordinatorTimeout }),
    join: {
      group,
      topics,
      topicRegex: '',
      instanceId: options.instanceId ?? '',
      rack: '',
      clientId: options.clientId ?? 'weir',
      rebalanceTimeoutMs: integerOption(options.rebalanceTimeoutMs, {
        name: 'rebalanceTimeoutMs',
        min: 1,
        max: 86_400_000,
        defaultValue: 60_000
      }),
      sessionTimeoutMs: integerOption(options.sessionTimeoutMs, {
        name: 'sessionTimeoutMs',
        min: 6_000,
        max: 1_800_000,
        defaultValue: 60_000
      })
    }
  }
}

/** Returns the position to reset to after OFFSET_OUT_OF_RANGE, or undefined if `from` is a fixed offset. */
function resetPositionFor(from: Position | undefined): Position | undefined {
  return typeof from === 'number' ? undefined : from
}
