// Checks one restore point of any cluster, and searches for an earlier one that is intact. The functions reject with
// WeirError or ObjectStoreError.

import type { ListedPoint } from '../../../src/lib/archive/backup/keys.ts'
import { listPoints, readMetadata, readRound } from '../../../src/lib/archive/backup/point.ts'
import type { Bucket } from '../../../src/lib/archive/bucket.ts'
import { archiveIdOf } from '../../../src/lib/archive/keys.ts'
import { damageCodeOf } from '../../../src/lib/archive/object-checks.ts'
import { walkPoint, type Damage, type Needed, type Walk } from '../../../src/lib/archive/walk.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { BackupDamage } from '../../../src/lib/rpc/messages.ts'
import { selectTopics } from './restore/restored-topics.ts'

/** The number of entries in a response. */
export const DAMAGE_MAX = 1_000
const EARLIER_POINTS_MAX = 16

export interface PointCheck
  extends Pick<Walk, 'duplicates' | 'depth' | 'downloads' | 'pace' | 'pause' | 'skipsBackupOnly' | 'verified'> {
  /** The bucket that has the point. */
  readonly bucket: Bucket
  /** `image` is the point's metadata, which has the URLs of the other archives. */
  bucketOf(archiveId: string, image: MetadataImage): Bucket
  /** The names of the topics that a restore would select. Empty for all. */
  readonly topics: readonly string[]
  /** Leaves out the internal topics, which only a restore of the cluster needs. */
  readonly omitsInternal?: boolean
  /** Gets the key of each damaged object and of the point, because a tier object's key does not say who needs it. */
  readonly onDamage?: (key: string) => void
}

export function withTopicName(image: MetadataImage | undefined, damage: Damage): BackupDamage {
  const topic = image?.topics.get(damage.topicId) ?? image?.deletedTopics.get(damage.topicId)?.topic
  return { ...damage, topic: topic?.name ?? '' }
}

export interface OpenedPoint {
  /** Undefined if it is damaged, which `objects` then reports. */
  readonly image: MetadataImage | undefined
  /** A selected topic that the point lacks. */
  readonly unknownTopic: string | undefined
  readonly walk: Walk
  readonly objects: AsyncGenerator<Needed>
}

/** `known` is the point's metadata, if the caller has already read it. */
export async function openPoint(check: PointCheck, key: string, known?: MetadataImage): Promise<OpenedPoint> {
  const { bucket, pause, topics } = check
  const image =
    known ??
    (await readRound(bucket, key)
      .then((round) => readMetadata(bucket, round, pause))
      .catch((error: unknown): undefined => {
        if (damageCodeOf(error) === undefined) throw error
      }))
  const selected =
    image &&
    selectTopics({ image, partitions: new Map() }, topics).filter(
      ({ name }) => !check.omitsInternal || topics.includes(name)
    )
  const walk: Walk = {
    ...check,
    bucketOf: (id) => (image === undefined || id === archiveIdOf(key) ? bucket : check.bucketOf(id, image)),
    ...(selected && { topicIds: new Set(selected.map(({ id }) => id)) })
  }
  const unknownTopic = image && topics.find((name) => !image.topicIdByName.has(name))
  async function* objects(): AsyncGenerator<Needed> {
    for await (const needed of walkPoint(walk, key)) {
      if (needed.damage !== undefined) for (const one of [key, needed.key]) check.onDamage?.(one)
      yield needed
    }
  }
  return { image, unknownTopic, walk, objects: objects() }
}

/** Tries points at doubling distances, and then bisects, because consecutive points share a damaged object. */
export async function findEarlierPoint(
  check: PointCheck,
  damaged: Pick<ListedPoint, 'key' | 'sequence'>
): Promise<ListedPoint | undefined> {
  const listed = await listPoints(check.bucket, archiveIdOf(damaged.key))
  const points = listed.filter(({ sequence }) => sequence < damaged.sequence)
  let good = -1
  let bad = points.length
  let found: ListedPoint | undefined
  for (let tried = 0; tried < EARLIER_POINTS_MAX && bad - good > 1; tried++) {
    const at = good < 0 ? Math.max(points.length - 2 ** tried, 0) : (good + bad) >> 1
    const { objects, unknownTopic } = await openPoint(check, points[at]!.key)
    if (unknownTopic === undefined && (await hasDamage(objects))) bad = at
    else good = at
    if (good === at && unknownTopic === undefined) found = points[at]
  }
  return found
}

async function hasDamage(objects: AsyncIterable<Needed>): Promise<boolean> {
  for await (const { damage } of objects) if (damage !== undefined) return true
  return false
}
