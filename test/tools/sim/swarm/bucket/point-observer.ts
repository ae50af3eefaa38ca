// Reads every restore point as soon as it is published, and checks it against the histories of the partitions.

import { parseMarkerKey } from '../../../../../src/archive/backup/keys.ts'
import {
  chainsOf,
  partitionKey,
  readBatches,
  type PartitionBackup
} from '../../../../../src/archive/backup/partition-index.ts'
import { readPoint, type RestorePoint } from '../../../../../src/archive/backup/point.ts'
import { archiveIdOf } from '../../../../../src/archive/keys.ts'
import { tierHeadOf } from '../../../../../src/metadata/remote.ts'
import { isControl, isTransactional, lastOffset, producerId, recordCount } from '../../../../../src/records/batch.ts'
import { markerAt, recordsOf } from '../../../../../src/records/record.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import {
  findCutDifference,
  findSplitTransaction,
  type LogCut,
  type LogCuts,
  type RestoredRecord
} from '../../checkers/log-cuts.ts'
import { contentOf } from '../records.ts'
import type { Swarm } from '../swarm.ts'
import { BucketContents, splitBatches } from './bucket-contents.ts'

export interface CheckedPoint extends RestorePoint {
  readonly markerKey: string
  readonly publishedMs: number
  /** The objects that the point reaches. */
  readonly keys: ReadonlySet<string>
  /** The partitions of the swarm's topics that are not excluded. */
  readonly cuts: LogCuts
  /** Their log start offsets when the point was published. */
  readonly startOffsets: ReadonlyMap<CommittedLog, number>
}

export class PointObserver {
  readonly #swarm: Swarm
  readonly #points: CheckedPoint[] = []
  /** The sequence of the oldest retained point, keyed by archive id. */
  readonly #floors = new Map<string, number>()

  constructor(swarm: Swarm) {
    this.#swarm = swarm
  }

  /** The points that have not expired, in the order of their publication. */
  get retained(): readonly CheckedPoint[] {
    return this.#points.filter(({ archiveId, sequence }) => sequence >= (this.#floors.get(archiveId) ?? 0))
  }

  followMetadata(): void {
    const backup = this.#swarm.cluster.image?.backup
    if (backup?.floor !== undefined)
      this.#floors.set(backup.archiveId, Math.max(backup.floor.sequence, this.#floors.get(backup.archiveId) ?? 0))
  }

  /** Must be called when an object is stored. The check finishes within the current event. */
  async stored(key: string): Promise<void> {
    const marker = parseMarkerKey(key)
    // A delayed request can publish a point after it has expired.
    if (marker === undefined || marker.sequence < (this.#floors.get(archiveIdOf(key)) ?? 0)) return
    await Promise.resolve()
    await this.#check(key).catch((error: unknown) => {
      this.#swarm.world.fail('bucket', `O6: restore point ${marker.sequence} is invalid: ${String(error)}`, error)
    })
  }

  async #check(markerKey: string): Promise<void> {
    const { cluster, recorder, world, writes } = this.#swarm
    const contents = new BucketContents(cluster.network.objectStore)
    const point = await readPoint(contents, markerKey)
    const cuts = new Map<CommittedLog, LogCut>()
    for (const backup of point.partitions.values()) {
      const [batches, log] = [await batchesOf(contents, point, backup), recorder.logOf(backup)]
      if (log === undefined || backup.isExcluded) continue
      cuts.set(log, backup)
      const difference = findCutDifference(
        log,
        backup,
        committedRecords(batches).filter(({ offset }) => offset >= backup.logStartOffset)
      )
      if (difference !== undefined)
        throw new Error(`${difference} (${rangeOf(backup)}, tiered before ${backup.baseOffset})`)
    }
    for (const log of recorder.logs) {
      const { partition, topicId } = log.identity
      const isExcluded = point.image.configs.topics.get(topicId)?.get('remote.backup.enable') === 'false'
      if (cuts.has(log) || isExcluded || point.image.topics.get(topicId)?.partitions[partition] === undefined) continue
      throw new Error(`it ${point.partitions.has(partitionKey(log.identity)) ? 'excludes' : 'lacks'} ${log.name}`)
    }
    world.trace.keep(
      world.nowMs,
      'bucket',
      `point ${point.sequence}`,
      [...cuts].map(([{ name }, cut]) => `${name} ${rangeOf(cut)}`).join(', ')
    )
    const split = findSplitTransaction(cuts, (id) => writes.originOf(id)?.attempt)
    if (split !== undefined) world.fail('bucket', `O7: restore point ${point.sequence} splits a transaction: ${split}`)
    world.coverage.reached('bucket: a restore point is checked')
    const startOffsets = new Map(Array.from(cuts.keys(), (log) => [log, log.startOffset]))
    this.#points.push({ ...point, markerKey, publishedMs: world.nowMs, keys: contents.keys, cuts, startOffsets })
  }
}

function rangeOf({ endOffset, logStartOffset }: LogCut): string {
  return `${logStartOffset} to ${endOffset}`
}

/** Also reads an unfinished rewrite, whose packs later points need. */
async function batchesOf(
  contents: BucketContents,
  { image }: RestorePoint,
  backup: PartitionBackup
): Promise<Uint8Array[]> {
  const { baseOffset, logStartOffset, partition, topicId } = backup
  const segments = contents.segments(
    baseOffset > logStartOffset ? tierHeadOf(image, topicId, partition).root : undefined
  )
  const batches = segments.flatMap((one) => one.batches).filter((batch) => lastOffset(batch) < baseOffset)
  for (const chain of chainsOf(backup)) {
    for await (const bytes of readBatches(contents, chain)) if (chain === backup) batches.push(...splitBatches(bytes))
  }
  return batches
}

/** Treats a transaction without a marker as aborted. */
function committedRecords(batches: readonly Uint8Array[]): RestoredRecord[] {
  const nextMarkers = new Map<number, string | undefined>()
  const committed = batches.toReversed().filter((batch) => {
    if (!isControl(batch)) return !isTransactional(batch) || nextMarkers.get(producerId(batch)) === 'COMMIT'
    if (recordCount(batch) > 0) nextMarkers.set(producerId(batch), markerAt(batch, 0)?.type)
    return false
  })
  return committed
    .toReversed()
    .flatMap((batch) => Array.from(recordsOf(batch, 0), (one) => ({ ...contentOf(one), offset: one.offset })))
}
