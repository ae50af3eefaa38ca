// Starts the cluster's archive, checks that this broker's bucket still holds it, and notices other clusters there.

import { listPoints } from '../../../src/lib/archive/backup/point.ts'
import type { Bucket } from '../../../src/lib/archive/bucket.ts'
import { encodeObject } from '../../../src/lib/archive/envelope.ts'
import { ARCHIVE_IDENTITY, identityKey, readIdentity, type ArchiveIdentity } from '../../../src/lib/archive/identity.ts'
import { archiveIdOf } from '../../../src/lib/archive/keys.ts'
import { BackgroundTask } from '../../../src/lib/base/background-task.ts'
import { byNumber } from '../../../src/lib/base/compare.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { archiveGeneration, currentArchive, needsArchive, type Archive } from '../../../src/lib/metadata/remote.ts'
import { ObjectStoreError, type Ports } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { BrokerIdentity } from '../../cluster/admin-calls.ts'
import type { ControllerLink } from '../../cluster/controller-link.ts'
import { findRolledBack, type Archives } from './archives.ts'
import { TaskFault } from './task-fault.ts'

const FIRST_PAUSE_MS = 50
const RETRY_MS_MAX = 2_000
const CALL_TIMEOUT_MS = 5_000
/** How long each broker leaves it to the previous one to start the archive. */
const TURN_MS = 3_000
const CHECKS_PER_SURVEY = 10
const SURVEYED_ARCHIVES_MAX = 32
/** Another cluster counts as active for this many upload intervals after its newest restore point. */
const ACTIVE_INTERVALS = 60

export interface ArchiveKeeperDependencies
  extends BrokerIdentity,
    Pick<Ports, 'clock' | 'logger' | 'onInternalError' | 'random' | 'timers'> {
  readonly archives: Archives
  readonly config: BrokerConfig
  readonly link: Pick<ControllerLink, 'call'>
  image(): MetadataImage
}

/** Returns the unfenced brokers that have a bucket, in order. The first one does the work that only one needs to do. */
export function brokersWithBucket({ brokers, configs }: MetadataImage): number[] {
  const hasBucket = (id: number) =>
    !brokers.get(id)!.fenced && configs.files.get(id)?.has('remote.storage.url') === true
  return [...brokers.keys()].filter(hasBucket).sort(byNumber)
}

/** Needs remote.storage.url. */
export class ArchiveKeeper {
  readonly fault: TaskFault
  readonly #deps: ArchiveKeeperDependencies
  readonly #task: BackgroundTask
  /** The earlier archives that this broker has searched for in its own bucket. */
  readonly #searched = new Set<string>()
  /** The archive that this broker has offered to the controller. */
  #offer: ArchiveIdentity | undefined
  #neededSinceMs: number | undefined
  #checks = 0
  /** The sequence of the newest restore point of each other active cluster, by archive id. */
  #neighbors = new Map<string, number>()

  constructor(deps: ArchiveKeeperDependencies) {
    this.#deps = deps
    this.fault = new TaskFault(deps, 'use the bucket')
    this.#task = new BackgroundTask(
      deps.timers,
      () => this.#pauseMs,
      () => this.fault.attempt(() => this.#check())
    ).start()
  }

  /** Must be called after each metadata change. */
  refresh(): void {
    this.#task.reschedule()
  }

  close(): void {
    this.#task.stop()
  }

  /** The cluster that this one was restored from counts only if it has a later point than the restored one. */
  get warnings(): readonly string[] {
    const { url } = this.#deps.archives
    for (const [id, sequence] of this.#neighbors) {
      const { restore } = this.#deps.image()
      if (id === restore?.archiveId && sequence <= restore.pointSequence) continue
      return [`another cluster also writes to ${url}, in archive ${id}; give each cluster its own prefix`]
    }
    return []
  }

  get #pauseMs(): number {
    const { archives, config } = this.#deps
    const isSettled = archives.writable !== undefined && this.fault.count === 0 && !needsArchive(this.#deps.image())
    if (isSettled || this.#rank < 0) return config['remote.upload.interval.ms']
    // The pause quadruples with each failure.
    return backoffMs({ firstMs: FIRST_PAUSE_MS, maxMs: RETRY_MS_MAX }, 2 * this.fault.count)
  }

  /** The position among `brokersWithBucket`, or -1 if this broker cannot use its bucket yet. */
  get #rank(): number {
    const image = this.#deps.image()
    return !supports(image, 'remoteStorage') ? -1 : brokersWithBucket(image).indexOf(this.#deps.brokerId)
  }

  async #check(): Promise<void> {
    if (this.#rank < 0) return
    const image = this.#deps.image()
    const bucket = this.#deps.archives.own!
    if (this.#offer !== undefined && image.remote.archives.has(this.#offer.archiveId)) this.#offer = undefined
    if (needsArchive(image)) return this.#start(bucket)
    this.#neededSinceMs = undefined
    const current = currentArchive(image)!
    for (const archive of image.remote.archives.values()) await this.#search(archive)
    for (const id of image.remote.archives.keys()) if (id !== current.id) await this.#deps.archives.probe(id)
    const lost = this.#offer
    this.#offer = undefined
    // A delayed request may have made the offer the current archive during the probes.
    if (lost !== undefined && !this.#deps.image().remote.archives.has(lost.archiveId))
      await bucket.delete([identityKey(lost.archiveId)])
    if (this.#rank > 0) this.#neighbors.clear()
    else if (++this.#checks % CHECKS_PER_SURVEY === 2) this.#neighbors = await this.#survey(bucket, current)
  }

  async #start(bucket: Bucket): Promise<void> {
    const { brokerId, clock, link, random } = this.#deps
    this.#neededSinceMs ??= clock.monotonicMs()
    if (clock.monotonicMs() - this.#neededSinceMs < this.#rank * TURN_MS) return
    const image = this.#deps.image()
    const continued = [...image.remote.archives.values()].filter((one) => one.generation >= archiveGeneration(image))
    await findRolledBack(continued, (id) => this.#deps.archives.verify(id))
    this.#offer ??= {
      archiveId: random.id(),
      clusterId: image.clusterId,
      createdMs: Math.floor(clock.wallMs())
    }
    const { archiveId } = this.#offer
    await bucket.put(identityKey(archiveId), encodeObject(ARCHIVE_IDENTITY, this.#offer))
    const request = { brokerId, brokerEpoch: this.#deps.brokerEpoch(), archiveId, url: bucket.url }
    await link.call(methods.brokerLink.startArchive, request, CALL_TIMEOUT_MS, { isIdempotent: true })
  }

  async #search({ id, state, url }: Archive): Promise<void> {
    const { archives } = this.#deps
    if (state !== 'current' && (url === archives.url || this.#searched.has(id))) return
    await archives.verify(id).catch((error: unknown) => {
      if (state !== 'current' && error instanceof ObjectStoreError && error.code === 'missing') return
      throw error
    })
    this.#searched.add(id)
  }

  async #survey(bucket: Bucket, current: Archive): Promise<Map<string, number>> {
    const { clock, config } = this.#deps
    const isOther = (id: string) =>
      /^[0-9a-f]{32}$/.test(id) && (this.#deps.image().remote.archives.get(id)?.state ?? 'foreign') === 'foreign'
    const others: string[] = []
    for await (const keys of bucket.list('', { isShallow: true })) {
      if (others.push(...keys.map(archiveIdOf).filter(isOther)) >= SURVEYED_ARCHIVES_MAX) break
    }
    const active = new Map<string, number>()
    if (others.length === 0) return active
    const { createdMs } = await readIdentity(bucket, current.id)
    const sinceMs = Math.max(createdMs, clock.wallMs() - ACTIVE_INTERVALS * config['remote.upload.interval.ms'])
    for (const id of others.slice(0, SURVEYED_ARCHIVES_MAX)) {
      const newest = (await listPoints(bucket, id)).at(-1)
      if (newest !== undefined && newest.timeMs > sinceMs) active.set(id, newest.sequence)
    }
    return active
  }
}
