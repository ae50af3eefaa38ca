// One broker's part in a restore that has not finished. The unfenced broker with the lowest id also sends the metadata to
// the controller, and declares the restore done. Two brokers may do so at once, because every change can be repeated.

import { listPoints } from '../../../../src/lib/archive/backup/point.ts'
import { damageCodeOf } from '../../../../src/lib/archive/object-checks.ts'
import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { countText } from '../../../../src/lib/base/quantities.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { RestoreSource } from '../../../../src/lib/metadata/restore.ts'
import { isRollbackPending } from '../../../../src/lib/metadata/rollback.ts'
import { ObjectStoreError, type Timer } from '../../../../src/lib/ports.ts'
import type { BackupProblem, InspectRestoreResponse } from '../../../../src/lib/rpc/messages.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { GroupInstaller } from '../rollback/group-installer.ts'
import type { PointSource } from './log-restorer.ts'
import { metadataSteps } from './metadata-steps.ts'
import { salvagePoint, type SalvagedPoint } from './point-reader.ts'
import {
  alterRestore,
  DAMAGE_REMEDY,
  firstProblems,
  measureProgress,
  restoreIdOf,
  WHOLE_CLUSTER,
  type RestoreDependencies
} from './restore-calls.ts'
import { asTiered } from './tiered-point.ts'

const CHECK_MS = 500

export class RunningRestore implements PointSource {
  readonly #deps: RestoreDependencies
  readonly #replicas: ReplicaManager
  readonly #id: string
  readonly #source: Pick<RestoreSource, 'archiveId' | 'pointSequence'>
  readonly #boundary: ErrorBoundary
  readonly #installer: GroupInstaller
  #point: Promise<SalvagedPoint> | undefined
  #problem: BackupProblem | undefined
  /** Undefined after `close`. */
  #timer: Timer | undefined

  /** See `restoreIdOf` for `id`. */
  constructor(deps: RestoreDependencies, replicas: ReplicaManager, id: string) {
    this.#replicas = replicas
    this.#deps = deps
    this.#id = id
    this.#source = deps.image().topics.get(id)?.source ?? deps.image().restore!
    this.#boundary = new ErrorBoundary(deps, { task: 'restore' })
    this.#installer = new GroupInstaller(deps, this, id)
    this.#schedule(0)
  }

  /** The reason for which this broker last failed to advance the restore. */
  get problem(): string | undefined {
    return this.#problem?.message
  }

  get acceptsLoss(): boolean {
    const { restore, topics } = this.#deps.image()
    return (this.#id === WHOLE_CLUSTER ? restore?.options : topics.get(this.#id)?.source)?.acceptsLoss === true
  }

  inspect(): InspectRestoreResponse {
    const replicas = this.#replicas
    const image = this.#deps.image()
    const { failures, obstacles } = replicas.preparations
    const own = replicas.partitions().filter(({ topicId }) => restoreIdOf(image.topics.get(topicId)) === this.#id)
    const complete = own.filter((partition) => isComplete(image, partition))
    const problems = own
      .filter((partition) => failures.has(partition))
      .map((partition) => ({
        code: damageCodeOf(obstacles.get(partition)) === undefined ? 'partition' : 'damaged',
        message:
          `cannot restore ${partition.topic}-${partition.index}: ${failures.get(partition)}` +
          (this.#hasDamagedTier(partition) ? `; ${DAMAGE_REMEDY}` : ''),
        topic: partition.topic
      }))
    if (this.#problem !== undefined) problems.unshift(this.#problem)
    const { staleMembers } = this.#installer
    if (staleMembers > 0 && isRollbackPending(image.topics.get(this.#id))) {
      const message =
        `the rollback is waiting for ${countText(staleMembers, 'group member')} to revoke the topic's partitions or time out; ` +
        'for the groups, search the broker logs for "rollback is waiting"'
      problems.push({ code: 'members', message, topic: '' })
    }
    const byTopic = [...groupByKey(complete, ({ topicId }) => topicId)]
    return {
      problems: firstProblems(problems),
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
      if (this.#id === WHOLE_CLUSTER && this.acceptsLoss) await this.#dropDamagedTiers()
      await this.#advance()
      this.#problem = undefined
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof ObjectStoreError)) throw error
      const reason = error.message
      if (reason !== this.problem) this.#deps.logger.warn('failed to advance the restore, retrying', { reason })
      this.#problem = { code: damageCodeOf(error) === undefined ? 'metadata' : 'damaged', message: reason, topic: '' }
    } finally {
      if (this.#timer !== undefined) this.#schedule(CHECK_MS)
    }
  }

  #hasDamagedTier(partition: Partition): boolean {
    const obstacle = this.#replicas.preparations.obstacles.get(partition)
    return damageCodeOf(obstacle) !== undefined && partition.log.tier.needsRestart
  }

  async #dropDamagedTiers(): Promise<void> {
    const stopped = [...this.#replicas.preparations.failures.keys()].filter((one) => this.#hasDamagedTier(one))
    // In a bucket that is not mounted, every object is missing.
    if (stopped.length > 0) await this.findPoint()
    for (const partition of stopped) {
      const { index, leaderEpoch, topicId } = partition
      if (this.#hasDamagedTier(partition))
        await alterRestore(this.#deps, { droppedTier: { topicId, partition: index, leaderEpoch } })
    }
  }

  async #advance(): Promise<void> {
    const deps = this.#deps
    const image = deps.image()
    if ([...image.brokers.values()].some(({ fenced, id }) => !fenced && id < deps.brokerId)) return
    if (image.restore?.state === 'metadata') {
      const { isTiered, options, topics } = image.restore
      const point = isTiered ? asTiered(await this.loadPoint()) : await this.loadPoint()
      for (const step of metadataSteps(point, topics, image.featureLevel, options?.downloadedTopics)) {
        if (step.step >= image.restore.steps && this.#timer !== undefined) await alterRestore(deps, { step })
      }
      return
    }
    if (isRollbackPending(image.topics.get(this.#id))) return await this.#installer.advance()
    const { partitions, restoredPartitions } = await measureProgress(deps, image, this.#id)
    if (restoredPartitions < partitions) return
    const fields = { archive: this.#source.archiveId, partitions }
    if (this.#id === WHOLE_CLUSTER) {
      await alterRestore(deps, { finish: true })
      deps.logger.info('restored the cluster', { url: image.restore?.url, ...fields })
    } else if (partitions > 0) {
      await alterRestore(deps, { finishedTopicId: this.#id })
      deps.logger.info('restored a topic', { topic: image.topics.get(this.#id)!.name, ...fields })
    }
  }

  loadPoint(): Promise<SalvagedPoint> {
    this.#point ??= this.#readPoint().catch((error: unknown) => {
      this.#point = undefined
      throw error
    })
    return this.#point
  }

  async findPoint(): Promise<string> {
    const { archiveId, pointSequence } = this.#source
    const bucket = this.#deps.archives.bucketOf(archiveId)
    const key = (await listPoints(bucket, archiveId)).findLast(({ sequence }) => sequence === pointSequence)?.key
    if (key !== undefined) return key
    throw new ObjectStoreError(
      'missing',
      `broker ${this.#deps.brokerId} finds no restore point ${pointSequence} in ${bucket.url}/${archiveId}`
    )
  }

  async #readPoint(): Promise<SalvagedPoint> {
    const { archives, timers } = this.#deps
    const point = await salvagePoint(archives, await this.findPoint(), () => yieldToEventLoop(timers))
    if (point.indexError === undefined || this.acceptsLoss) return point
    throw new ObjectStoreError(point.indexError.code, `${point.indexError.message}; ${DAMAGE_REMEDY}`)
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
