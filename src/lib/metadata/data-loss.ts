// The losses of committed records that the metadata remembers, and their encoding.
//
// A loss must be recorded at every feature level and survive a rollback, so it has no record kind of its own. Each one
// is stored as a setting of a reserved broker id. Every release keeps such settings in its image and its snapshots, but
// none applies them, and no admin request can describe or alter them.

import { getOrCreate } from '../base/maps.ts'
import { NO_CONFIGS, partitionOf, type ConfigEntries, type MetadataImage } from './image.ts'
import { partitionConflicts } from './log-conflict.ts'
import type { ConfigRecord } from './records.ts'

/** The broker id whose settings are the losses. -1 already stands for "no broker". */
export const DATA_LOSS_OWNER = -2

export type DataLossCause = 'unclean-election' | 'disk-fault'

/** Committed records that a partition has lost, or may have lost if an offset is unknown. */
export interface DataLoss {
  /** The name is stored too, because a loss outlives its topic. */
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The epoch of the election that caused the loss. It identifies the loss within the partition. */
  readonly leaderEpoch: number
  /** The first lost offset, or -1 if it is unknown. */
  readonly fromOffset: number
  /** The offset after the last lost one, or -1 if it is unknown. */
  readonly toOffset: number
  /** The broker whose log showed these offsets. */
  readonly brokerId: number
  readonly cause: DataLossCause
  /** Refines `cause`, because earlier releases present any other cause as an unclean election. */
  readonly detail?: string
  /**
   * True if producers that predate the loss may not commit. Earlier releases never set it, because their coordinators do
   * not record which producers those are.
   */
  readonly fencesProducers?: boolean
  readonly acknowledged: boolean
}

interface LossIndex {
  readonly all: readonly DataLoss[]
  readonly byPartition: ReadonlyMap<string, readonly DataLoss[]>
}

/** One command can look up thousands of partitions, so each version of the entries is decoded only once. */
const indexes = new WeakMap<ConfigEntries, LossIndex>()

/** Selects the losses that match every field that is set. */
export interface LossFilter {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly leaderEpoch?: number | undefined
}

export function isSelected(loss: DataLoss, filter: LossFilter): boolean {
  const { topic = loss.topic, partition = loss.partition, leaderEpoch = loss.leaderEpoch } = filter
  return topic === loss.topic && partition === loss.partition && leaderEpoch === loss.leaderEpoch
}

/** Returns all losses, including acknowledged ones, ordered by topic, partition and leader epoch. */
export function dataLosses(image: MetadataImage): readonly DataLoss[] {
  return indexOf(image).all
}

/** Returns the losses of one partition, oldest first. */
export function partitionLosses(image: MetadataImage, topicId: string, partition: number): readonly DataLoss[] {
  return indexOf(image).byPartition.get(`${topicId}:${partition}`) ?? []
}

/**
 * Returns the leader epochs in which a partition has lost records, or may have, oldest first. A log conflict counts. So
 * does an unverified election, because an absent replica cannot report missing records.
 */
export function lossEpochs(image: MetadataImage, topicId: string, partition: number): readonly number[] {
  const epochs = new Set(partitionLosses(image, topicId, partition).map(({ leaderEpoch }) => leaderEpoch))
  const state = partitionOf(image, topicId, partition)
  if (state?.unverified !== undefined && state.unverified.uncompared.length > 0)
    epochs.add(state.unverified.leaderEpoch)
  for (const { leaderEpoch = state?.leaderEpoch ?? -1 } of partitionConflicts(image, topicId, partition))
    epochs.add(leaderEpoch)
  return [...epochs].sort((a, b) => a - b)
}

/** Returns the last leader epoch with a log conflict or a loss that fences producers, or -1. */
export function fencingLossEpoch(image: MetadataImage, topicId: string, partition: number): number {
  const loss = partitionLosses(image, topicId, partition).findLast(({ fencesProducers }) => fencesProducers)
  const conflicts = partitionConflicts(image, topicId, partition)
  return Math.max(loss?.leaderEpoch ?? -1, ...conflicts.map(({ leaderEpoch = -1 }) => leaderEpoch))
}

function indexOf(image: MetadataImage): LossIndex {
  const entries = image.configs.brokers.get(DATA_LOSS_OWNER) ?? NO_CONFIGS
  const known = indexes.get(entries)
  if (known !== undefined) return known
  const all = [...entries].map(([key, value]) => decodeLoss(key, value)).sort(compareLosses)
  const byPartition = new Map<string, DataLoss[]>()
  for (const loss of all) getOrCreate(byPartition, `${loss.topicId}:${loss.partition}`, () => []).push(loss)
  const index = { all, byPartition }
  indexes.set(entries, index)
  return index
}

function compareLosses(a: DataLoss, b: DataLoss): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1
  return a.partition - b.partition || a.leaderEpoch - b.leaderEpoch || (a.topicId < b.topicId ? -1 : 1)
}

// ---- encoding -------------------------------------------------------------------------------------------

/** Returns the record that stores a loss. It is readable text, because the history of release 0.3 shows it as it is. */
export function storeLossRecord(loss: DataLoss): ConfigRecord {
  const { fromOffset, toOffset, brokerId, cause, detail, fencesProducers, acknowledged } = loss
  const fields = [`from=${fromOffset}`, `to=${toOffset}`, `broker=${brokerId}`, `cause=${cause}`]
  if (detail) fields.push(`detail=${detail}`)
  if (fencesProducers === true) fields.push('fences-producers')
  if (acknowledged) fields.push('acknowledged')
  return { ...removeLossRecord(loss), value: fields.join(' ') }
}

export function removeLossRecord({ topic, partition, leaderEpoch, topicId }: DataLoss): ConfigRecord {
  const key = `data-loss:${topic}:${partition}:${leaderEpoch}:${topicId}`
  return { kind: 'config', scope: 'broker', name: String(DATA_LOSS_OWNER), key, value: null }
}

export function isLossRecord({ scope, name }: ConfigRecord): boolean {
  return scope === 'broker' && name === String(DATA_LOSS_OWNER)
}

/** Reverses `storeLossRecord`. Unknown fields of the value are ignored, and absent numbers are -1. */
export function decodeLoss(key: string, value: string): DataLoss {
  const [, topic = '', partition, leaderEpoch, topicId = ''] = key.split(':')
  const fields = new Map(value.split(' ').map((field) => field.split('=') as [string, string | undefined]))
  const detail = fields.get('detail')
  return {
    topic,
    topicId,
    partition: Number(partition),
    leaderEpoch: Number(leaderEpoch),
    fromOffset: Number(fields.get('from') ?? -1),
    toOffset: Number(fields.get('to') ?? -1),
    brokerId: Number(fields.get('broker') ?? -1),
    cause: fields.get('cause') === 'disk-fault' ? 'disk-fault' : 'unclean-election',
    ...(detail !== undefined && { detail }),
    ...(fields.has('fences-producers') && { fencesProducers: true }),
    acknowledged: fields.has('acknowledged')
  }
}
