// One broker's part in a restore that has not finished. The unfenced broker with the lowest id also sends the metadata to
// the controller, and declares the restore done. Two brokers may do so at once, because every change can be repeated.

import { listPoints, readPoint, type RestorePoint } from '../../../src/archive/backup/point.ts'
import { yieldToEventLoop } from '../../../src/base/async.ts'
import { WeirError } from '../../../src/base/error-code.ts'
import { groupByKey } from '../../../src/base/maps.ts'
import { ErrorBoundary } from '../../../src/error-boundary.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { RestoreSource } from '../../../src/metadata/restore.ts'
import { ObjectStoreError, type Timer } from '../../../src/ports.ts'
import type { InspectRestoreResponse } from '../../../src/rpc/messages.ts'
import type { Partition } from '../../replica/partition.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import { LogRestorer } from './log-restorer.ts'
import { metadataSteps } from './metadata-steps.ts'
import { alterRestore, measureProgress, PROBLEMS_MAX, type RestoreDependencies } from './restore-calls.ts'

const CHECK_MS = 500

export class RunningRestore {
  readonly logs: LogRestorer
  readonly #deps: RestoreDependencies
  readonly #source: RestoreSource
  readonly #boundary: ErrorBoundary
  #point: Promise<RestorePoint> | undefined
  #problem: string | undefined
  /** Undefined after `close`. */
  #timer: Timer | undefined

  constructor(deps: RestoreDependencies, source: RestoreSource) {
    this.#deps = deps
    this.#source = source
    this.#boundary = new ErrorBoundary(deps, { task: 'restore' })
    this.logs = new LogRestorer(deps, () => this.#loadPoint())
    this.#schedule(0)
  }

  /** The reason for which this broker last failed to advance the restore. */
  get problem(): string | undefined {
    return this.#problem
  }

  inspect(replicas: ReplicaManager): InspectRestoreResponse {
    const image = this.#deps.image()
    const complete = replicas.partitions().filter((partition) => isComplete(image, partition))
    const problems = [...replicas.preparations.failures].slice(0, PROBLEMS_MAX).map(([{ index, topic }, reason]) => ({
      code: 'partition',
      message: `cannot restore ${topic}-${index}: ${reason}`,
      topic
    }))
    if (this.#problem !== undefined) problems.unshift({ code: 'metadata', message: this.#problem, topic: '' })
    const byTopic = [...groupByKey(complete, ({ topicId }) => topicId)]
    return {
      problems,
      restored: byTopic.map(([topicId, all]) => ({ topicId, partitions: all.map(({ index }) => index) }))
    }
  }

  close(): void {
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
    this.#timer = undefined
  }

  #schedule(delayMs: number): void {
    this.#timer = this.#boundary.after(delayMs, () => this.#boundary.spawn(this.#check()))
  }

  async #check(): Promise<void> {
    try {
      await this.#advance()
      this.#problem = undefined
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof ObjectStoreError)) throw error
      const reason = error.message
      if (reason !== this.#problem) this.#deps.logger.warn('failed to advance the restore, retrying', { reason })
      this.#problem = reason
    } finally {
      if (this.#timer !== undefined) this.#schedule(CHECK_MS)
    }
  }

  async #advance(): Promise<void> {
    const deps = this.#deps
    const image = deps.image()
    if ([...image.brokers.values()].some(({ fenced, id }) => !fenced && id < deps.brokerId)) return
    if (image.restore?.state === 'metadata') {
      for (const step of metadataSteps(await this.#loadPoint(), this.#source.topics, this.#deps.image().featureLevel)) {
        if (step.step >= image.restore.steps && this.#timer !== undefined) await alterRestore(deps, { step })
      }
      return
    }
    const { partitions, restoredPartitions } = await measureProgress(deps, image)
    if (restoredPartitions < partitions) return
    await alterRestore(deps, { finish: true })
    deps.logger.info('restored the cluster', { url: this.#source.url, archive: this.#source.archiveId, partitions })
  }

  #loadPoint(): Promise<RestorePoint> {
    this.#point ??= this.#readPoint().catch((error: unknown) => {
      this.#point = undefined
      throw error
    })
    return this.#point
  }

  async #readPoint(): Promise<RestorePoint> {
    const { archives, timers } = this.#deps
    const { archiveId, pointSequence, url } = this.#source
    const listed = await listPoints(archives.bucketOf(archiveId), archiveId)
    const key = listed.findLast(({ sequence }) => sequence === pointSequence)?.key
    if (key !== undefined) return readPoint(archives, key, () => yieldToEventLoop(timers))
    throw new ObjectStoreError(
      'missing',
      `broker ${this.#deps.brokerId} finds no restore point ${pointSequence} in ${url}/${archiveId}`
    )
  }
}

/** Returns undefined if the partition is not part of a restore. */
export function restoredEnd(image: MetadataImage, { index, topicId }: Partition): number | undefined {
  return image.topics.get(topicId)?.restored?.endOffsets[index]
}

/** True once the restored records and their abort markers are committed. A mirror ends its transactions later. */
function isComplete(image: MetadataImage, partition: Partition): boolean {
  const { leader, log } = partition
  const end = restoredEnd(image, partition)
  if (end === undefined || leader?.knowsCommittedEnd !== true) return false
  return (leader.copies?.isMirrored === true ? log.highWatermark : log.lastStableOffset) >= end
}
