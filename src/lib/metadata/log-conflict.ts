// The open log conflicts, and their encoding. Like losses (see data-loss.ts), they are stored as settings of a reserved
// broker id, so that they are valid at every feature level.

import { getOrCreate } from '../base/maps.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from './image.ts'
import type { ConfigRecord } from './records.ts'

const LOG_CONFLICT_OWNER = -3

/** Broker `brokerId` keeps the committed records in [fromOffset, toOffset), which the leader lacks. */
export interface StoredConflict {
  readonly topicId: string
  readonly partition: number
  readonly brokerId: number
  readonly fromOffset: number
  readonly toOffset: number
  /** The leader has lacked the records since this epoch at the latest. Undefined if an earlier release stored them. */
  readonly leaderEpoch?: number | undefined
}

type ConflictIndex = ReadonlyMap<string, readonly StoredConflict[]>

const indexes = new WeakMap<ConfigEntries, ConflictIndex>()

/** Returns one non-empty list for each partition that has conflicts. */
export function conflictsByPartition(image: MetadataImage): readonly (readonly StoredConflict[])[] {
  return [...indexOf(image).values()]
}

export function partitionConflicts(
  image: MetadataImage,
  topicId: string,
  partition: number
): readonly StoredConflict[] {
  return indexOf(image).get(`${topicId}:${partition}`) ?? []
}

function indexOf(image: MetadataImage): ConflictIndex {
  const entries = image.configs.brokers.get(LOG_CONFLICT_OWNER) ?? NO_CONFIGS
  const known = indexes.get(entries)
  if (known !== undefined) return known
  const index = new Map<string, StoredConflict[]>()
  for (const key of [...entries.keys()].sort()) {
    const conflict = decodeConflict(key, entries.get(key)!)
    getOrCreate(index, `${conflict.topicId}:${conflict.partition}`, () => []).push(conflict)
  }
  indexes.set(entries, index)
  return index
}

export function storeConflictRecord(conflict: StoredConflict): ConfigRecord {
  const numbers = [conflict.fromOffset, conflict.toOffset, conflict.leaderEpoch]
  return { ...removeConflictRecord(conflict), value: numbers.filter((one) => one !== undefined).join('..') }
}

export function removeConflictRecord({ topicId, partition, brokerId }: StoredConflict): ConfigRecord {
  const key = `log-conflict:${topicId}:${partition}:${brokerId}`
  return { kind: 'config', scope: 'broker', name: String(LOG_CONFLICT_OWNER), key, value: null }
}

export function isConflictRecord({ scope, name }: ConfigRecord): boolean {
  return scope === 'broker' && name === String(LOG_CONFLICT_OWNER)
}

function decodeConflict(key: string, value: string): StoredConflict {
  const [, topicId = '', partition, brokerId] = key.split(':')
  const [fromOffset = -1, toOffset = -1, leaderEpoch] = value.split('..').map(Number)
  return { topicId, partition: Number(partition), brokerId: Number(brokerId), fromOffset, toOffset, leaderEpoch }
}
