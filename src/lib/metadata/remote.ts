// The metadata that describes the bucket: the archives, and the head of each partition's remote tier.
// See docs/internals/remote-storage.md.

/**
 * A cluster writes and deletes only in its `current` archive. A `retired` one was current before the operator started
 * another. A `rolled-back` one may hold newer heads than the metadata, which was recovered from an older copy. A
 * `foreign` one belongs to the cluster that this one was restored from.
 */
export type ArchiveState = 'current' | 'retired' | 'rolled-back' | 'foreign'

/** The objects that one cluster writes under `<url>/<id>/`. */
export interface Archive {
  readonly id: string
  readonly url: string
  readonly state: ArchiveState
  /** The value of remote.storage.generation when the archive was started. */
  readonly generation: number
  /** Set by a rollback. It exceeds the sequence of every head that was committed before. */
  readonly nextSequence?: number
}

/** The metadata's form of an `ObjectRef`. `key` starts with the id of an archive. */
export interface StoredRef {
  readonly key: string
  readonly bytes: number
  readonly crc: number
}

/** The committed state of one partition's remote tier, which holds the offsets from `startOffset` to `endOffset`. */
export interface TierHead {
  /** Increases with every commit. The keys of the objects that a commit adds contain its sequence. */
  readonly sequence: number
  /** The root of the manifest. Without one, the tier is empty, and the head says nothing about the log's offsets. */
  readonly root: StoredRef | undefined
  /** The log start offset at the time of the commit. The first segment may begin before it. */
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** The leader epoch of the offset before `endOffset`. */
  readonly lastEpoch: number
  /** The total size of the segments' batches. */
  readonly bytes: number
  /** The largest record timestamp, or -1 if there is none. */
  readonly maxTimestamp: number
  /** The highest end of a tier that was emptied. A replica may have lost the records before it for that reason. */
  readonly discardedOffset: number
  /** Set if only restore points use the segments. The head is not final then, and says nothing about any replica. */
  readonly isBackupOnly?: true | undefined
  /** The committed end of the log that backup-only segments came from. It covers the markers of their transactions. */
  readonly basis?: { readonly endOffset: number; readonly lastEpoch: number } | undefined
}

/** The state of a partition that has no committed head. */
export const NO_TIER: TierHead = {
  sequence: 0,
  root: undefined,
  startOffset: 0,
  endOffset: 0,
  lastEpoch: -1,
  bytes: 0,
  maxTimestamp: -1,
  discardedOffset: 0
}

/** A leader's request to replace the head that has `baseSequence`. */
export interface HeadProposal {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly baseSequence: number
  /** True if the head repeats one that a rollback of the metadata has lost. */
  readonly isRecovered: boolean
  readonly head: TierHead
}

export interface RemoteImage {
  /** Keyed by archive id. At most one is current. */
  readonly archives: ReadonlyMap<string, Archive>
  /** Keyed by topic id and partition. The heads of a deleted topic stay here until it is purged. */
  readonly heads: ReadonlyMap<string, ReadonlyMap<number, TierHead>>
  /** The purged topics whose objects have not been swept yet, with the metadata offset of the purge. */
  readonly purgedTiers: ReadonlyMap<string, number>
}

export const NO_REMOTE: RemoteImage = { archives: new Map(), heads: new Map(), purgedTiers: new Map() }

/** A change to the `RemoteImage`. Needs feature level 3. */
export type RemoteRecord =
  | ({ readonly kind: 'archive' } & Archive)
  | { readonly kind: 'tierHead'; readonly topicId: string; readonly partition: number; readonly head: TierHead }
  /** Sets a head with `isBackupOnly`. Needs feature level 4. */
  | ({
      readonly kind: 'backupHead'
      readonly topicId: string
      readonly partition: number
      readonly head: TierHead
    } & Pick<TierHead, 'basis'>)
  | { readonly kind: 'purgeTier'; readonly topicId: string; readonly metadataOffset: number }
  | { readonly kind: 'removeTier'; readonly topicId: string }

interface HasRemote {
  readonly remote: RemoteImage
}

interface HasClusterSettings {
  readonly configs: { readonly cluster: ReadonlyMap<string, string> }
}

export function archiveGeneration({ configs }: HasClusterSettings): number {
  return Number(configs.cluster.get('remote.storage.generation') ?? 0)
}

export function needsArchive(image: HasRemote & HasClusterSettings): boolean {
  return (currentArchive(image)?.generation ?? -1) < archiveGeneration(image)
}

/** A head with a lower sequence predates a rollback of the metadata, so a newer one may exist. */
export function recoveredSequence({ remote }: HasRemote): number {
  return Math.max(0, ...Array.from(remote.archives.values(), ({ nextSequence = 0 }) => nextSequence))
}

export function isTieringEnabled(topicSettings: ReadonlyMap<string, string> | undefined): boolean {
  return topicSettings?.get('remote.storage.enable') === 'true'
}

export function currentArchive({ remote }: HasRemote): Archive | undefined {
  return [...remote.archives.values()].find(({ state }) => state === 'current')
}

/** The result is the same object until the head changes. */
export function tierHeadOf({ remote }: HasRemote, topicId: string, partition: number): TierHead {
  return remote.heads.get(topicId)?.get(partition) ?? NO_TIER
}

/** Returns the head that replicas may rely on, which is empty in place of a backup-only one. */
export function finalHead(head: TierHead): TierHead {
  const { discardedOffset, isBackupOnly, root, sequence } = head
  return isBackupOnly && root !== undefined ? { ...NO_TIER, sequence, discardedOffset, isBackupOnly } : head
}

export function hasRemoteRecords({ remote }: HasRemote, topicId: string): boolean {
  return [...(remote.heads.get(topicId)?.values() ?? [])].some((head) => finalHead(head).root !== undefined)
}

/** Yields the heads of `next` that are new or different. */
export function* changedHeads(
  previous: RemoteImage,
  next: RemoteImage
): Generator<{ readonly topicId: string; readonly partition: number; readonly head: TierHead }> {
  if (previous.heads === next.heads) return
  for (const [topicId, heads] of next.heads) {
    const old = previous.heads.get(topicId)
    if (old === heads) continue
    for (const [partition, head] of heads) if (old?.get(partition) !== head) yield { topicId, partition, head }
  }
}
