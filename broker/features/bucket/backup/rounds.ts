// Runs the rounds of one archive: cut, upload, commit, and publish.

import {
  newBackupKey,
  newMarkerKey,
  parseMarkerKey,
  sequenceOfBackupKey,
  type IndexSuffix,
  type PointTimes,
  type RoundTarget
} from '../../../../src/lib/archive/backup/keys.ts'
import { INDEX_FORMAT, partitionKey, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import {
  backedUpMetadata,
  encodeMetadata,
  listPoints,
  readPoint,
  readRound,
  ROUND_FORMAT,
  type Round
} from '../../../../src/lib/archive/backup/point.ts'
import { encodeSliced, readSliced } from '../../../../src/lib/archive/backup/slices.ts'
import { putWithDuplicate } from '../../../../src/lib/archive/duplicates.ts'
import { encodeObject } from '../../../../src/lib/archive/envelope.ts'
import { putObject, type ObjectRef } from '../../../../src/lib/archive/object-ref.ts'
import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { assert } from '../../../../src/lib/base/assert.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { currentBackup, type RoundRef } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { isRestoring } from '../../../../src/lib/metadata/restore.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { BackupProblem, UploadBackupResponse } from '../../../../src/lib/rpc/messages.ts'
import type { WritableArchive } from '../archives.ts'
import { duplicatesMarkers } from '../duplicate-repair.ts'
import { withEarlierHeads } from '../backup-segments.ts'
import { Attempt } from './attempt.ts'
import { unlessLost, type BackupDependencies } from './dependencies.ts'
import { MirrorCuts } from './mirror-cuts.ts'
import { planPartialPoint, type IncompleteRound, type PartialPoint } from './partial-point.ts'
import { CATCHING_UP, PROBLEMS_MAX, STALE_TOPICS_MAX } from './problems.ts'
import { leadersOf, selectPartitions } from './selection.ts'

export const RESTORING: BackupProblem = { code: 'restoring', topic: '', message: 'the cluster is being restored' }

export interface Repairs {
  readonly sparsePacks: readonly string[]
  readonly damage: readonly Damage[]
}

const NO_REPAIRS: Repairs = { sparsePacks: [], damage: [] }

/** An index that the coordinator wrote. It has the same entries for as long as it covers the same `partitions`. */
interface OwnIndex {
  readonly partitions: string
  readonly ref: ObjectRef
}

interface CommittedRound {
  readonly key: string
  readonly round: Round
  /** The metadata at the cut, and as it is stored. They differ in the tier heads of stale partitions. */
  readonly image: MetadataImage
  readonly storedImage: MetadataImage
  /** The progress of the partitions whose leader wrote no index. */
  readonly carried: OwnIndex | undefined
  /** The stale partitions. */
  readonly overriding: OwnIndex | undefined
}

interface UploadedRound {
  readonly target: RoundTarget & PointTimes
  readonly previousKey: string
  readonly image: MetadataImage
  readonly uploads: readonly UploadBackupResponse[]
  /** The keys of the partitions whose leader wrote no index. */
  readonly absent: readonly string[]
  readonly isPoint: boolean
  readonly partial: PartialPoint | undefined
}

export class Rounds {
  /** The newest point that is known to have a marker. */
  published: RoundRef | undefined
  /** What the next round repairs. The round empties it, unless it has been replaced meanwhile. */
  repairs = NO_REPAIRS
  readonly mirrors: MirrorCuts
  readonly #deps: BackupDependencies
  /** The last round that this broker committed, unless one of its objects is damaged. */
  #last: CommittedRound | undefined
  #hasBucketFailed = false
  /** The last committed round that began all chains again. They have no earlier object. */
  #restartSequence = 0

  /** `isUrgent` is true while a round should not wait long for a mirror. */
  constructor(deps: BackupDependencies, isUrgent = () => false) {
    this.mirrors = new MirrorCuts(deps, isUrgent)
    this.#deps = deps
  }

  /**
   * Resolves without problems if a published point has everything that was committed before the call. Rejects with
   * WeirError, or with ObjectStoreError if this broker cannot use the bucket.
   */
  async run(archive: WritableArchive, mayBePartial = false): Promise<readonly BackupProblem[]> {
    try {
      return await this.#run(archive, mayBePartial && supports(this.#deps.image(), 'partialPoints'))
    } catch (error) {
      this.#hasBucketFailed ||= error instanceof ObjectStoreError
      throw error
    }
  }

  async #run(archive: WritableArchive, mayBePartial: boolean): Promise<readonly BackupProblem[]> {
    const { archives, clock, currentImage } = this.#deps
    const before = await currentImage()
    const state = currentBackup(before)
    const next = { archiveId: archive.id, sequence: (state?.latest.sequence ?? 0) + 1 }
    if (state?.newest !== undefined) await this.#ensurePublished(archive, state.newest)
    if (this.#hasBucketFailed) await this.#checkBucket(archive, next)
    // An idle round sends no request. It must fail too, so that another broker takes over the maintenance.
    if (archives.isReadable(archive.id) === false) await archives.verify(archive.id)
    const { leaders, problems: leaderless } = leadersOf(before)
    if (isRestoring(before)) return [RESTORING]
    if (leaderless.length > 0 && !mayBePartial) return leaderless
    const { repairs } = this
    const previousKey = this.#forgetDamaged(before, repairs.damage)
    const attempt = new Attempt(this.#deps, leaders, before.offset, mayBePartial)
    try {
      const timeMs = Math.floor(clock.wallMs())
      const image = withEarlierHeads(await attempt.cut(), before)
      const readProgress = (keys: readonly string[]) => this.#readProgress(archive, previousKey, keys)
      const { bounded, cuts: copyCuts } = await this.mirrors.find({ attempt, image, readProgress })
      const target = { ...next, timeMs, endTimeMs: Math.floor(clock.wallMs()) + 1 }
      if (isRestoring(image)) return [RESTORING]
      const damage = repairs.damage.map((one) => ({ ...one, topic: '' }))
      const byBroker = await attempt.upload(image, { ...next, ...repairs, previousKey, damage }, copyCuts)
      const uploads = [...byBroker.values()]
      const { isHeld, problems } = attempt
      const isComplete = problems.length === 0
      const absent = isComplete
        ? []
        : selectPartitions(image).flatMap((one) => (byBroker.has(one.leader) ? [] : one.key))
      const failed = new Set([...absent, ...uploads.flatMap((one) => one.failed)])
      this.mirrors.noteFailures(copyCuts, failed)
      const isPartial =
        mayBePartial && !isComplete && uploads.length > 0 && !problems.some(({ code }) => code === CATCHING_UP)
      const partial = isPartial ? await this.#planPartial(archive, { bounded, failed, image, isHeld }) : undefined
      const isPoint = isComplete || partial !== undefined
      assert(!isComplete || isHeld, 'a complete point must be cut while commits are held')
      if (isPoint || uploads.some(({ uploadedBytes }) => uploadedBytes > 0)) {
        await this.#save(archive, { absent, image, isPoint, partial, previousKey, target, uploads })
        if (previousKey === '') this.#restartSequence = next.sequence
        if (this.repairs === repairs) this.repairs = NO_REPAIRS
      }
      return [...problems.slice(0, PROBLEMS_MAX), ...(partial?.problems.slice(0, STALE_TOPICS_MAX) ?? [])]
    } finally {
      attempt.end()
    }
  }

  /** Keeps the brokers from uploading again and again what this one cannot commit. The sweeper deletes the object. */
  async #checkBucket(archive: WritableArchive, target: RoundTarget): Promise<void> {
    await this.#deps.archives.verify(archive.id)
    await this.#putIndex(archive, target, 'index', [])
    this.#hasBucketFailed = false
  }

  /** Makes the round write new objects in place of damaged ones. Returns the key of the round to continue. */
  #forgetDamaged(image: MetadataImage, damage: readonly Damage[]): string {
    const keys = new Set(damage.map(({ key }) => key))
    const last = this.#last
    const own = last ? [last, last.round.metadata, ...last.round.indexes] : []
    const hasBadMarker = damage.some(({ key }) => parseMarkerKey(key)?.sequence === last?.round.sequence)
    if (hasBadMarker || own.some(({ key }) => keys.has(key))) this.#last = undefined
    // Brokers of release 0.4 ignore the list of damaged objects, so they must upload everything. That can take many
    // rounds, during which the newest point still has the damage.
    const isLost = ({ key }: Damage) =>
      (sequenceOfBackupKey(key) ?? -1) >= this.#restartSequence && /\.(pack|index)$/.test(key)
    if (!supports(image, 'partialPoints') && damage.some(isLost)) return ''
    return currentBackup(image)?.latest.key ?? ''
  }

  async #planPartial({ bucket, id }: WritableArchive, round: IncompleteRound): Promise<PartialPoint | undefined> {
    const deps = this.#deps
    const newest = currentBackup(round.image)?.newest
    const previous = newest && (await unlessLost(deps, id, () => readPoint(bucket, newest.key, deps.pause)))
    // Empty partitions must not supersede the records in an older point or archive.
    if (previous === undefined && (newest !== undefined || round.image.remote.archives.size > 1)) return undefined
    return await planPartialPoint(deps, round, previous)
  }

  /** Commits the round and publishes a point, unless the previous round has the same content. */
  async #save(archive: WritableArchive, uploaded: UploadedRound): Promise<void> {
    const { pause, random } = this.#deps
    const { absent, image, isPoint, partial, previousKey, target, uploads } = uploaded
    const last = this.#last?.key === previousKey ? this.#last : undefined
    assert(!last || last.round.sequence + 1 === target.sequence, 'a round must continue the latest committed round')
    const ownIndex = async (
      suffix: IndexSuffix,
      old: OwnIndex | undefined,
      keys: readonly string[],
      load: () => Promise<readonly PartitionBackup[]>
    ) => {
      const partitions = keys.join()
      if (keys.length === 0) return undefined
      return old?.partitions === partitions
        ? old
        : { partitions, ref: await this.#putIndex(archive, target, suffix, await load()) }
    }
    const stale = partial?.entries ?? []
    const carried = await ownIndex('index', last?.carried, absent, () =>
      this.#readProgress(archive, previousKey, absent)
    )
    const overriding = await ownIndex('overriding.index', last?.overriding, stale.map(partitionKey), () =>
      Promise.resolve(stale)
    )
    // A restore uses the last entry of a partition, and the next round continues the first.
    const indexes = [
      ...uploads.map((one) => ({ key: one.indexKey, bytes: one.indexBytes, crc: one.indexCrc })),
      ...[carried, overriding].flatMap((index) => index?.ref ?? [])
    ]
    const same = last && last.overriding === overriding && isSameMetadata(last.image, image) ? last.round : undefined
    const isIdle =
      same?.indexes.length === indexes.length && indexes.every(({ key }, at) => key === same.indexes[at]!.key)
    if (isIdle && previousKey === this.published?.key) return
    const storedImage = partial?.image ?? image
    const metadata =
      same?.metadata ??
      (await putObject(
        archive.bucket,
        newBackupKey(target, random, 'metadata'),
        await encodeMetadata(storedImage, pause)
      ))
    const round = { ...target, clusterId: image.clusterId, metadataOffset: image.offset, metadata, indexes }
    const key = await this.#commit(archive, round, isPoint ? 'point' : 'progress')
    this.#last = { key, round, image, storedImage, carried, overriding }
    if (isPoint) await this.#publish(archive, key, round)
  }

  async #putIndex(
    { bucket }: WritableArchive,
    target: RoundTarget,
    suffix: IndexSuffix,
    entries: readonly PartitionBackup[]
  ): Promise<ObjectRef> {
    const { pause, random } = this.#deps
    return await putObject(
      bucket,
      newBackupKey(target, random, suffix),
      await encodeSliced(INDEX_FORMAT, entries, pause)
    )
  }

  /** Resolves with the first entry of each of `partitions` in a round. */
  async #readProgress(
    { bucket, id }: WritableArchive,
    key: string,
    partitions: readonly string[]
  ): Promise<PartitionBackup[]> {
    const deps = this.#deps
    const missing = new Set(partitions)
    const entries: PartitionBackup[] = []
    const round = key === '' ? undefined : await unlessLost(deps, id, () => readRound(bucket, key))
    for (const ref of round?.indexes ?? []) {
      await unlessLost(deps, id, async () => {
        for await (const slice of readSliced(bucket, INDEX_FORMAT, ref, deps.pause))
          entries.push(...slice.filter((entry) => missing.delete(partitionKey(entry))))
      })
    }
    return entries
  }

  /** Returns the metadata of a round without reading it, if this broker has just committed the round. */
  imageOf({ key }: RoundRef): MetadataImage | undefined {
    return this.#last?.key === key ? this.#last.storedImage : undefined
  }

  async #commit({ bucket }: WritableArchive, round: Round, role: string): Promise<string> {
    const { archives, commit, random } = this.#deps
    const { archiveId, sequence, timeMs } = round
    const key = newBackupKey(round, random, 'round')
    await bucket.put(key, encodeObject(ROUND_FORMAT, round))
    await archives.verify(archiveId)
    await commit({ archiveId, role, sequence, key, timeMs })
    return key
  }

  /** A coordinator may have failed between committing a point and publishing it. */
  async #ensurePublished(archive: WritableArchive, newest: RoundRef): Promise<void> {
    if (this.published?.key === newest.key) return
    const { bucket, id } = archive
    if ((await listPoints(bucket, id)).some(({ sequence }) => sequence === newest.sequence)) {
      this.published = newest
      return
    }
    const round = await unlessLost(this.#deps, id, () => readRound(bucket, newest.key))
    if (round !== undefined) await this.#publish(archive, newest.key, round)
  }

  async #publish({ bucket }: WritableArchive, key: string, round: Round): Promise<void> {
    const markerKey = newMarkerKey(round, this.#deps.random)
    const marker = encodeObject(ROUND_FORMAT, round)
    await (duplicatesMarkers(this.#deps.image())
      ? putWithDuplicate(bucket, markerKey, marker)
      : bucket.put(markerKey, marker))
    this.published = { key, sequence: round.sequence, timeMs: round.timeMs }
    this.#deps.metrics.count('weir_backup_points_total')
  }
}

/** The parts of an image keep their identity until they change. */
function isSameMetadata(...images: [MetadataImage, MetadataImage]): boolean {
  const [one, other] = images.map(backedUpMetadata)
  return (Object.keys({ ...one, ...other }) as (keyof MetadataImage)[]).every((part) => one![part] === other![part])
}
