// The delivery states that the coordinator stores for one share group, and the rules by which they may be overwritten.

import { err, errFrom, ok, type Result } from '../../../src/base/error-code.ts'
import { topicByName, type MetadataImage } from '../../../src/metadata/image.ts'
import { decodeDeliveryState, encodeDeliveryState, stateStartingAt, type DeliveryState } from './delivery-state.ts'
import type { ShareRecord, ShareStateRecord } from './share-records.ts'
import type { SharePartitionState, SharePosition, ShareStateUpdate } from './share-requests.ts'

const FORMER_OWNERS_MAX = 4
const NO_OWNER = 0
export const NO_STATE = new Uint8Array(0)
const UNOPENED: ShareStateRecord = { leaderEpoch: 0, owner: NO_OWNER, formerOwners: [], sequence: 0, state: NO_STATE }
const AT_START: ShareStateRecord = { ...UNOPENED, state: encodeDeliveryState(stateStartingAt(0)) }

export interface StoredPartition extends Pick<SharePartitionState, 'topic' | 'topicId' | 'partition' | 'isAdded'> {
  readonly record: ShareStateRecord | undefined
}

export class StoredStates {
  readonly #groupId: string
  readonly #byTopic = new Map<string, Map<number, ShareStateRecord>>()

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  get topicIds(): readonly string[] {
    return [...this.#byTopic.keys()]
  }

  has(topicId: string): boolean {
    return this.#byTopic.has(topicId)
  }

  get(topicId: string, partition: number): ShareStateRecord | undefined {
    return this.#byTopic.get(topicId)?.get(partition)
  }

  replay({ partition, topicId, value }: Extract<ShareRecord, { readonly kind: 'shareState' }>): void {
    const ofTopic = this.#byTopic.get(topicId) ?? new Map<number, ShareStateRecord>()
    if (value === null) ofTopic.delete(partition)
    else ofTopic.set(partition, value)
    if (ofTopic.size === 0) this.#byTopic.delete(topicId)
    else this.#byTopic.set(topicId, ofTopic)
  }

  record(topicId: string, partition: number, value: ShareStateRecord | null): ShareRecord {
    return { kind: 'shareState', group: this.#groupId, topicId, partition, value }
  }

  /**
   * Returns the records to write before a state in the topic is opened or reset. The topic's last partition always gets
   * one, so that partitions that are added later can be recognized. Those start at offset 0, because starting at the
   * latest offset would skip the records that were written before the members found the new partition.
   */
  missing(topicId: string, partitionCount: number): readonly (readonly [partition: number, ShareStateRecord])[] {
    const ofTopic = this.#byTopic.get(topicId)
    if (ofTopic === undefined) return [[partitionCount - 1, UNOPENED]]
    const added: [number, ShareStateRecord][] = []
    for (let partition = partitionCount - 1; partition >= 0 && !ofTopic.has(partition); partition--) {
      added.push([partition, AT_START])
    }
    return added
  }

  /** Yields the records that set `positions`. Each is computed from the states at the time that it is taken. */
  *resets(positions: readonly SharePosition[], image: MetadataImage): Generator<ShareRecord> {
    for (const name of new Set(positions.map(({ topic }) => topic))) {
      const { id, partitions } = topicByName(image, name)!
      for (const [partition, value] of this.missing(id, partitions.length).toReversed()) {
        if (this.get(id, partition) === undefined) yield this.record(id, partition, value)
      }
    }
    for (const { offset, partition, topic } of positions) {
      const topicId = image.topicIdByName.get(topic)!
      yield this.record(topicId, partition, afterReset(this.get(topicId, partition), offset))
    }
  }

  /** The iteration includes states that are added while it is paused. */
  *tombstones(isSelected: (topicId: string) => boolean): Generator<ShareRecord> {
    for (const [topicId, ofTopic] of this.#byTopic) {
      if (isSelected(topicId)) for (const partition of ofTopic.keys()) yield this.record(topicId, partition, null)
    }
  }
}

/** Returns the record after a leader's update. It is `stored` itself if there is nothing to write. */
export function afterUpdate(stored: ShareStateRecord | undefined, update: ShareStateUpdate): Result<ShareStateRecord> {
  const { leaderEpoch, owner, sequence, state } = update
  const current = stored ?? UNOPENED
  if (![owner, sequence].every(Number.isSafeInteger) || owner <= NO_OWNER || sequence < 0) {
    return err('INVALID_REQUEST', `invalid owner ${owner} or sequence number ${sequence}`)
  }
  if (leaderEpoch < current.leaderEpoch) {
    return err('FENCED_LEADER_EPOCH', `leader epoch ${leaderEpoch} is older than ${current.leaderEpoch}`)
  }
  if (owner !== current.owner) {
    return sequence === 0 && !current.formerOwners.includes(owner)
      ? ok({ ...ownedBy(current, owner), leaderEpoch })
      : err('FENCED_STATE_EPOCH', 'the delivery state has been reset, deleted or opened again')
  }
  if (sequence <= current.sequence || state.length === 0) return ok(current)
  const decoded = decodeDeliveryState(state)
  // The bytes are copied, because a view would keep the whole request in memory.
  return decoded.ok ? ok({ ...current, sequence, state: new Uint8Array(state) }) : errFrom(decoded.fault)
}

/** Returns the record after an administrator has set the position. The leader's copy can no longer be written. */
function afterReset(stored: ShareStateRecord | undefined, offset: number): ShareStateRecord {
  const state = offset < 0 ? NO_STATE : encodeDeliveryState(stateStartingAt(offset, stateOf(stored)?.deadLetters))
  return { ...ownedBy(stored ?? UNOPENED, NO_OWNER), state }
}

export function decodePartition({ record, ...partition }: StoredPartition): SharePartitionState {
  return { ...partition, leaderEpoch: record?.leaderEpoch ?? 0, state: stateOf(record) }
}

function stateOf(stored: ShareStateRecord | undefined): DeliveryState | undefined {
  if (stored === undefined || stored.state.length === 0) return undefined
  const decoded = decodeDeliveryState(stored.state)
  return decoded.ok ? decoded.value : undefined
}

function ownedBy(current: ShareStateRecord, owner: number): ShareStateRecord {
  const formerOwners = [current.owner, ...current.formerOwners].filter((one) => one !== NO_OWNER)
  return { ...current, owner, formerOwners: formerOwners.slice(0, FORMER_OWNERS_MAX), sequence: 0 }
}
