// The keys of tier objects. Every key is relative to the bucket's URL and starts with the id of its archive:
//
//   ARCHIVE/tier/TOPIC_ID/PARTITION/SEQUENCE-START_OFFSET-RANDOM.node | .index | .N.part

import type { Random } from '../ports.ts'

const TIER_KEY = /^(([^/]+)\/tier\/([^/]+)\/(\d+)\/(\d{16})-(\d{16})-[0-9a-f]{32})\.(node|index|\d+\.part)$/

/** Identifies the partition and the head that objects are written for. */
export interface TierTarget {
  readonly archiveId: string
  readonly topicId: string
  readonly partition: number
  /** The sequence of the first head that may reach the objects. */
  readonly sequence: number
}

export interface TierKey extends TierTarget {
  readonly startOffset: number
  /** The key that a manifest has for the object. For a part, this is the key of its segment's index. */
  readonly ownerKey: string
}

export function archiveIdOf(key: string): string {
  return key.split('/', 1)[0]!
}

/** Pads a non-negative safe integer, so that keys sort in numeric order. */
export function sortableNumber(value: number): string {
  return String(value).padStart(16, '0')
}

export function probePrefix(archiveId: string): string {
  return `${archiveId}/probe/`
}

export function tiersPrefix(archiveId: string): string {
  return `${archiveId}/tier/`
}

/** Returns the prefix of a topic's or a partition's tier objects, with a trailing slash. */
export function tierPrefix(archiveId: string, topicId: string, partition?: number): string {
  return `${tiersPrefix(archiveId)}${topicId}/${partition === undefined ? '' : `${partition}/`}`
}

export function newTierKey(target: TierTarget, random: Random, startOffset: number, kind: 'node' | 'index'): string {
  const prefix = tierPrefix(target.archiveId, target.topicId, target.partition)
  return `${prefix}${sortableNumber(target.sequence)}-${sortableNumber(startOffset)}-${random.id()}.${kind}`
}

export function partKey(indexKey: string, part: number): string {
  return `${indexKey.slice(0, -'index'.length)}${part}.part`
}

/** Returns undefined unless `key` names a manifest node, a segment index or a part. */
export function parseTierKey(key: string): TierKey | undefined {
  const match = TIER_KEY.exec(key)
  if (match === null) return undefined
  const [, stem, archiveId = '', topicId = '', partition, sequence, startOffset, suffix] = match
  return {
    archiveId,
    topicId,
    partition: Number(partition),
    sequence: Number(sequence),
    startOffset: Number(startOffset),
    ownerKey: suffix === 'node' ? key : `${stem}.index`
  }
}
