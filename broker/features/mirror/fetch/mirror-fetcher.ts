// Copies the partitions of one mirror that this broker leads. It assigns each to the fetch loop of its source leader,
// and asks the controller to stop a topic whose problem is confirmed.

import { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { LogThrottle } from '../../../../src/lib/base/log-throttle.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { NO_UUID } from '../../../../src/lib/kafka/schema.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import type { TopicStop } from '../../../../src/lib/metadata/mirror-changes.ts'
import { checkFeatureLevel } from '../../../../src/lib/metadata/feature-level.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { MirrorCalls } from '../mirror-calls.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { CopyThrottle } from './copy-throttle.ts'
import { FetchLoop, type FetchLoopDependencies } from './fetch-loop.ts'
import { PartitionCopy, type CopyDependencies } from './partition-copy.ts'
import type { PartitionProgress } from './progress.ts'
import { PurgeChecker } from './purge-checker.ts'
import { isSameLeader, SourceLeaders, type SourceLeader } from './source-leaders.ts'
import { SourceLink, type LinkDependencies } from './source-link.ts'
import { failureReason } from './source-requests.ts'

const LINK_INTERVAL_MS = 100
const CHECK_INTERVAL_MS = 1_000
/** How often the leaders of working partitions are looked up. A replaced leader may never return an error. */
const REFRESH_MS = 5_000
const CONTROLLER_TIMEOUT_MS = 10_000
const LOG_INTERVAL_MS = 10_000

export interface MirrorFetcherDependencies {
  readonly brokerId: number
  readonly ports: Pick<Ports, 'clock' | 'timers' | 'random' | 'logger' | 'metrics' | 'onInternalError'>
  readonly replicas: Pick<ReplicaManager, 'partition'>
  readonly memory: MemoryBudget
  readonly calls: Pick<MirrorCalls, 'markPartition' | 'stopTopics'>
  /** Returns a new client, which the fetcher closes. */
  openSource(mirror: MirrorImage): KafkaSource
}

export class MirrorFetcher {
  copiedBytes = 0
  featureLevel = 0
  readonly #deps: MirrorFetcherDependencies
  readonly #parts: FetchLoopDependencies & CopyDependencies & LinkDependencies
  readonly #boundary: ErrorBoundary
  readonly #leaders: SourceLeaders
  readonly #loops = new Map<string, FetchLoop>()
  readonly #tasks: BackgroundTask[] = []
  #copies = new Map<PartitionLeader, PartitionCopy>()
  #mirror: MirrorImage
  #topics: readonly TopicImage[] = []
  #refreshedMs = -Infinity

  constructor(deps: MirrorFetcherDependencies, mirror: MirrorImage) {
    const { clock, logger, random, timers } = deps.ports
    this.#deps = deps
    this.#mirror = mirror
    this.#boundary = new ErrorBoundary(deps.ports, { task: 'mirror fetcher', mirror: mirror.name }, () => {
      for (const loop of this.#loops.values()) loop.close('an internal error occurred')
    })
    const shared = { clock, random, timers, source: deps.openSource(mirror), throttle: new CopyThrottle(clock) }
    const purges = new PurgeChecker(shared)
    const logs = new LogThrottle<'retry'>(LOG_INTERVAL_MS)
    this.#parts = {
      ...shared,
      memory: deps.memory,
      checkPurges: (link) => this.#boundary.spawn(purges.add(link)),
      checkCopied: (link, endOffset, onPassed) => this.#boundary.spawn(purges.addCopied(link, endOffset, onPassed)),
      canMark: () => supports(this, 'purgeMarks'),
      checkWideTimestamps: () =>
        checkFeatureLevel(this, FEATURE_LEVELS.wideTimestamps, 'copying a timestamp beyond 2^53'),
      storeMark: (change) => deps.calls.markPartition(mirror.name, change, { timeoutMs: CONTROLLER_TIMEOUT_MS }),
      spawn: (task) => this.#boundary.spawn(task),
      onCopied: (bytes) => {
        this.copiedBytes += bytes
      },
      onRetry: ({ partition: { index: partition, topic } }, reason) => {
        if (!logs.allows('retry', clock.monotonicMs())) return
        logger.warn('failed to copy a mirrored partition, retrying', { mirror: mirror.name, topic, partition, reason })
      }
    }
    this.#leaders = new SourceLeaders(timers, shared.source, mirror.source.addresses)
    this.#repeat(LINK_INTERVAL_MS, () => this.#linkCopies())
    this.#repeat(CHECK_INTERVAL_MS, () => this.#stopTopics())
    // A replica that has recovered from a disk error can become leader without a metadata change.
    this.#repeat(CHECK_INTERVAL_MS, () => this.apply(this.#mirror, this.#topics))
  }

  /** False if the mirror was removed, or its connection settings have changed. */
  canServe(mirror: MirrorImage | undefined): boolean {
    return mirror?.id === this.#mirror.id && mirror.sourceVersion === this.#mirror.sourceVersion
  }

  /** `topics` are the mirror's unpromoted topics. */
  apply(mirror: MirrorImage, topics: readonly TopicImage[]): void {
    this.#mirror = mirror
    this.#topics = topics
    const copies = new Map<PartitionLeader, PartitionCopy>()
    const copyingBrokers = new Set<number>()
    for (const topic of topics) {
      const origin = topic.mirror!
      const halt = origin.state === 'stopped' ? 'stopped' : mirror.state === 'active' ? undefined : 'paused'
      for (const [index, { leader, leaderEpoch }] of topic.partitions.entries()) {
        if (leader >= 0 && halt === undefined) copyingBrokers.add(leader)
        const partition = this.#deps.replicas.partition(topic.id, index)
        // A later epoch may be that of the promotion.
        if (partition?.leader === undefined || partition.leaderEpoch !== leaderEpoch) continue
        const copy =
          this.#copies.get(partition.leader) ?? new PartitionCopy(this.#parts, partition, partition.leader, origin)
        copy.update(origin, halt)
        copies.set(partition.leader, copy)
      }
    }
    for (const [leader, copy] of this.#copies) if (!copies.has(leader)) copy.update(copy.origin, 'stopped')
    this.#copies = copies
    this.#parts.throttle.setRate((mirror.settings.bytesPerSecond || Infinity) / Math.max(copyingBrokers.size, 1))
  }

  async advanceLogStarts(): Promise<void> {
    await Promise.all([...this.#copies.keys()].flatMap(({ copies }) => copies?.advanceLogStart() ?? []))
  }

  progress(): PartitionProgress[] {
    return [...this.#copies.values()]
      .filter(({ leader, partition }) => partition.leader === leader)
      .map((copy) => copy.progress())
  }

  close(): void {
    this.apply(this.#mirror, [])
    for (const loop of this.#loops.values()) loop.close('the mirror is closed')
    for (const task of this.#tasks) task.stop()
    this.#parts.source.close()
  }

  #repeat(intervalMs: number, act: () => Promise<void> | void): void {
    this.#tasks.push(new BackgroundTask(this.#boundary, () => intervalMs, act).start())
  }

  async #linkCopies(): Promise<void> {
    const nowMs = this.#deps.ports.clock.monotonicMs()
    const isRefresh = nowMs - this.#refreshedMs >= REFRESH_MS
    if (isRefresh) this.#refreshedMs = nowMs
    const due: PartitionCopy[] = []
    for (const copy of this.#copies.values()) {
      if ((copy.link === undefined ? copy.retryAtMs <= nowMs : isRefresh) && copy.isActive) due.push(copy)
    }
    if (due.length === 0) return
    const lookup = await this.#leaders.find(due.map(({ partition }) => partition))
    for (const copy of due) {
      if (!copy.isActive) continue
      const found = lookup(copy.partition)
      const linked = copy.link?.source
      if (!found.ok) {
        if (linked === undefined) copy.retry(found.fault.message)
      } else if (linked === undefined || replaces(found.value, linked)) this.#link(copy, found.value)
    }
  }

  #link(copy: PartitionCopy, leader: SourceLeader): void {
    const { sourceTopicId } = copy.origin
    const hasId = leader.topicId !== NO_UUID
    if (hasId && sourceTopicId !== '' && leader.topicId !== sourceTopicId) {
      return copy.suspect('recreated', leader, 'the topic was deleted and re-created at the source')
    }
    const key = `${leader.address} ${hasId}`
    let loop = this.#loops.get(key)
    if (loop?.isClosed !== false) {
      for (const [other, { isClosed }] of this.#loops) if (isClosed) this.#loops.delete(other)
      loop = new FetchLoop(this.#parts, leader)
      this.#loops.set(key, loop)
      this.#boundary.spawn(loop.run())
    }
    const link = new SourceLink(this.#parts, copy, leader)
    copy.link = link
    loop.add(link)
  }

  async #stopTopics(): Promise<void> {
    const suspects = [...this.#copies.values()].flatMap((copy) =>
      copy.isActive && copy.suspicion?.isPersistent === true ? [{ copy, suspicion: copy.suspicion }] : []
    )
    if (suspects.length === 0) return
    const isCurrent = await this.#leaders.confirm(suspects.map(({ copy }) => copy.partition))
    const { logger } = this.#deps.ports
    const mirror = this.#mirror.name
    const stops = new Map<string, TopicStop>()
    for (const { copy, suspicion } of suspects) {
      const { index: partition, leaderEpoch, topic, topicId } = copy.partition
      const { code, leader, reason } = suspicion
      if (copy.suspicion !== suspicion || stops.has(topicId) || !isCurrent(copy.partition, leader)) continue
      stops.set(topicId, { topicId, partition, leaderEpoch, generation: copy.origin.generation, code, reason })
      logger.warn('stopping a mirrored topic', { mirror, topic, code, reason })
    }
    if (stops.size === 0) return
    try {
      const change = { managerEpoch: -1, topics: [...stops.values()] }
      await this.#deps.calls.stopTopics(mirror, change, { timeoutMs: CONTROLLER_TIMEOUT_MS })
    } catch (error) {
      logger.warn('failed to stop mirrored topics, retrying', { mirror, reason: failureReason(error) })
    }
  }
}

function replaces(found: SourceLeader, linked: SourceLeader): boolean {
  return !isSameLeader(found, linked) && (found.epoch >= linked.epoch || found.topicId !== linked.topicId)
}
