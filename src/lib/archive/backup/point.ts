// Rounds and restore points. A round whose partitions all reach the cut or are marked as stale is a restore point, and
// is published by a copy of its object, the marker. Any other round only saves its progress.
// The reading functions throw ObjectStoreError.

import { byText } from '../../base/compare.ts'
import { decodeRecord, encodeRecords, MetadataCodecError } from '../../metadata/codec.ts'
import { MetadataDelta } from '../../metadata/delta.ts'
import { EMPTY_IMAGE, recordsOf, type MetadataImage } from '../../metadata/image.ts'
import { withoutMirrorSecrets } from '../../metadata/mirror-records.ts'
import type { MetadataRecord } from '../../metadata/records.ts'
import type { Bucket } from '../bucket.ts'
import { getOrDuplicate, originalKey } from '../duplicates.ts'
import { decodeObject, readBlob, readList, writeBlob, writeList, type ObjectFormat } from '../envelope.ts'
import { readRef, writeRef, type ObjectRef, type ObjectSource } from '../object-ref.ts'
import { markerPrefix, parseMarkerKey, type ListedPoint, type PointTimes, type RoundTarget } from './keys.ts'
import { encodeSliced, readSliced, type Pause } from './slices.ts'
import { INDEX_FORMAT, partitionKey, type PartitionBackup } from './partition-index.ts'

export interface Round extends RoundTarget, PointTimes {
  readonly clusterId: string
  readonly metadataOffset: number
  readonly metadata: ObjectRef
  readonly indexes: readonly ObjectRef[]
}

export interface RestorePoint extends Round {
  /** The metadata at the cut, with the tier heads, and without the secrets of mirrors. */
  readonly image: MetadataImage
  /**
   * Keyed by `partitionKey`. It has every partition of `image.topics`, except for excluded ones whose leader was
   * unavailable. Those of __transaction_state are absent or excluded.
   */
  readonly partitions: ReadonlyMap<string, PartitionBackup>
}

export const ROUND_FORMAT: ObjectFormat<Round> = {
  kind: 'backup-round',
  version: 1,
  write: (writer, round) => {
    writer.string(round.archiveId)
    writer.string(round.clusterId)
    writer.int64(round.sequence)
    writer.int64(round.timeMs)
    writer.int64(round.endTimeMs)
    writer.int64(round.metadataOffset)
    writeRef(writer, round.metadata)
    writeList(writer, round.indexes, (index) => writeRef(writer, index))
  },
  read: (reader) => ({
    archiveId: reader.string(),
    clusterId: reader.string(),
    sequence: reader.int64(),
    timeMs: reader.int64(),
    endTimeMs: reader.int64(),
    metadataOffset: reader.int64(),
    metadata: readRef(reader),
    indexes: readList(reader, () => readRef(reader))
  })
}

export const METADATA_FORMAT: ObjectFormat<readonly MetadataRecord[]> = {
  kind: 'backup-metadata',
  version: 1,
  write: (writer, records) => writeList(writer, encodeRecords(records), (record) => writeBlob(writer, record)),
  read: (reader) => {
    try {
      return readList(reader, () => decodeRecord(readBlob(reader)))
    } catch (error) {
      if (!(error instanceof MetadataCodecError)) throw error
      reader.fail(error.message)
      return []
    }
  }
}

/** Returns the part of the metadata that a restore point has. */
export function backedUpMetadata(image: MetadataImage): MetadataImage {
  return { ...image, offset: -1, backup: undefined, requests: EMPTY_IMAGE.requests }
}

export function encodeMetadata(image: MetadataImage, pause?: Pause): Promise<Uint8Array> {
  return encodeSliced(METADATA_FORMAT, recordsOf(backedUpMetadata(image)).map(withoutMirrorSecrets), pause)
}

/** Returns the markers that exist or have a duplicate, oldest first. A point that was published twice has two. */
export async function listPoints(bucket: Pick<Bucket, 'list'>, archiveId: string): Promise<ListedPoint[]> {
  const markers = new Set<string>()
  for await (const keys of bucket.list(markerPrefix(archiveId))) for (const key of keys) markers.add(originalKey(key))
  return [...markers].sort(byText).flatMap((key) => parseMarkerKey(key) ?? [])
}

/** Returns the point whose time is exactly `atMs`, or else the newest one that has nothing from a later time. */
export function pointAt(points: readonly ListedPoint[], atMs = Infinity): ListedPoint | undefined {
  return points.findLast(({ timeMs }) => timeMs === atMs) ?? points.findLast(({ endTimeMs }) => endTimeMs <= atMs)
}

/** `key` is that of a round or a marker. */
export function readRound(source: ObjectSource, key: string): Promise<Round> {
  return getOrDuplicate(source, key, (bytes) => decodeObject(ROUND_FORMAT, bytes))
}

export async function readMetadata(source: ObjectSource, round: Round, pause?: Pause): Promise<MetadataImage> {
  const delta = new MetadataDelta(EMPTY_IMAGE)
  for await (const records of readSliced(source, METADATA_FORMAT, round.metadata, pause)) {
    for (const record of records) delta.replay(record)
  }
  return delta.apply(round.metadataOffset)
}

export async function readPoint(source: ObjectSource, key: string, pause?: Pause): Promise<RestorePoint> {
  const round = await readRound(source, key)
  const partitions = new Map<string, PartitionBackup>()
  for (const index of round.indexes) {
    for await (const slice of readSliced(source, INDEX_FORMAT, index, pause)) {
      for (const partition of slice) partitions.set(partitionKey(partition), partition)
    }
  }
  return { ...round, image: await readMetadata(source, round, pause), partitions }
}
