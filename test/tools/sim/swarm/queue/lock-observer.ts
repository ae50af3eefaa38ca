// Reports the record locks of one consumer on a broker to the checkers. It observes the calls that a listener makes, and
// derives from them when each lock ends. It neither reads the broker's own locks nor changes any call.

import { coordinatorPartition } from '../../../../../broker/coordinator/coordinator-location.ts'
import type { OffsetRange, PartitionId, ShareConsumer } from '../../../../../broker/features/queue/share-types.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../../src/lib/base/maps.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { isControl } from '../../../../../src/lib/records/batch.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { CLOCK_RATE_MAX } from '../../checkers/due-times.ts'
import type { RecordLock } from '../../checkers/job-histories.ts'
import type { Deliverable, Overtaking } from '../../checkers/overtaking.ts'
import type { BrokerInternals, SimNode } from '../../sim-node.ts'
import { GROUP, type SwarmQueue } from './swarm-queue.ts'
import type { Swarm } from '../swarm.ts'
import { queuesOf } from '../../features/queue/queues-of.ts'

export interface ObservedLock extends RecordLock {
  readonly log: CommittedLog
  readonly offset: number
  readonly stored: { readonly id: number; readonly durationMs: number } | undefined
}

export interface ObservedBroker {
  readonly swarm: Swarm
  readonly queue: SwarmQueue
  readonly node: SimNode
  readonly broker: BrokerInternals
  /** The stored locks on all brokers, keyed by member id. */
  readonly storedLocks: Map<string, Set<ObservedLock>>
}

export class LockObserver implements ShareConsumer {
  readonly #on: ObservedBroker
  readonly #consumer: ShareConsumer
  readonly #member: string
  /** The locks that this consumer has acquired or reclaimed. */
  readonly #locks = new Map<string, ObservedLock>()
  readonly #storedLocks: Set<ObservedLock>
  #isClosed = false

  constructor(on: ObservedBroker, consumer: ShareConsumer, memberId: string) {
    this.#on = on
    this.#consumer = consumer
    this.#member = `${memberId} on ${on.node.name}`
    this.#storedLocks = getOrCreate(on.storedLocks, memberId, () => new Set<ObservedLock>())
  }

  readonly acquire: ShareConsumer['acquire'] = async (principal, id, limits) => {
    const { node, queue, swarm } = this.#on
    const acquiredMs = swarm.world.nowMs
    const leaderEpoch = this.#leaderEpochOf(id)
    const isHolding = queue.hasJobFeatures()
    const checkLimits = this.#watchLimits()
    const result = await this.#consumer.acquire(principal, id, limits)
    if (!result.ok || result.value.count === 0) return result
    const { confirmed, count, lock: stored, parts, ranges } = result.value
    const log = swarm.recorder.logOf(id)!
    const expiresMs = this.#isClosed ? 0 : this.#expiry({ stored })
    const shared = { member: this.#member, leaderEpoch, acquiredMs, expiresMs, isStored: stored !== undefined }
    queue.checkers.dueTimes.leaderShows(log, node.time.wallMs)
    const added = offsetsIn(ranges).map((offset) => {
      const lock = { ...shared, log, offset, stored }
      this.#locks.set(keyOf(id, offset), lock)
      if (lock.isStored) this.#storedLocks.add(lock)
      return { lock, confirm: queue.checkers.acquired(log, offset, lock) }
    })
    const checkOrder = this.#overtakingIn(id)?.acquired(offsetsIn(ranges), this.#deliverable(id))
    this.#trace(`acquires ${log.name} ${JSON.stringify(ranges)} in epoch ${leaderEpoch}`)
    void confirmed.then((isConfirmed) => {
      if (isConfirmed && isHolding) queue.checkers.jobs.holdTopic(id.topicId)
      if (isConfirmed) checkOrder?.()
      if (isConfirmed) checkLimits(count - parts.filter((batch) => isControl(batch)).length)
      else this.#trace(`loses ${log.name} ${JSON.stringify(ranges)}`)
      for (const { confirm, lock } of added) {
        // The lock's duration is read at the confirmation, and may have been reduced since the acquisition.
        lock.expiresMs = isConfirmed ? Math.min(lock.expiresMs, this.#expiry(lock)) : 0
        if (isConfirmed) confirm()
      }
    })
    return result
  }

  readonly acknowledge: ShareConsumer['acknowledge'] = async (principal, id, acks) => {
    const { recorder, world } = this.#on.swarm
    const { dueTimes, history, jobs } = this.#on.queue.checkers
    const log = recorder.logOf(id)!
    const receivedMs = world.nowMs
    const epoch = this.#leaderEpochOf(id)
    const held = acks.flatMap(({ delayMs, type, ...range }) =>
      offsetsIn([range]).flatMap((offset) => {
        const lock = this.#locks.get(keyOf(id, offset))
        if (lock === undefined || lock.expiresMs <= receivedMs) return []
        return [{ delayMs, lock, type, untilMs: type === 'renew' ? this.#expiry(lock) : 0 }]
      })
    )
    // A renewal shortens the lock if the group's lock duration has been reduced.
    for (const { lock, untilMs } of held) lock.expiresMs = Math.min(lock.expiresMs, untilMs)
    const accepted = offsetsIn(acks.filter(({ type }) => type === 'accept'))
    const refusals = accepted.map((offset) => history.acceptRepeated(log, offset))
    const overtaking = this.#overtakingIn(id)
    const fault = await this.#consumer.acknowledge(principal, id, acks)
    this.#trace(`acknowledges ${log.name} ${JSON.stringify(acks)}: ${fault?.message ?? 'ok'}`)
    if (fault?.code === ErrorCode.INVALID_RECORD_STATE) for (const refuse of refusals) refuse()
    for (const { delayMs, lock, type, untilMs } of fault === undefined ? held : []) {
      if (type === 'reject' && (lock.isStored || lock.leaderEpoch === epoch)) history.rejected(log, lock.offset, lock)
      if (type === 'renew' && lock.expiresMs > world.nowMs) lock.expiresMs = Math.min(untilMs, this.#expiry(lock))
      if (delayMs !== undefined) dueTimes.postponed(log, lock.offset, receivedMs, delayMs)
      const isDeferred = type === 'return' && jobs.of(log, lock.offset).locks.at(-1) === lock
      if (isDeferred && delayMs !== undefined) overtaking?.deferred(lock.offset, receivedMs, delayMs)
    }
    return fault
  }

  readonly reclaim: ShareConsumer['reclaim'] = (principal, id, epoch, claims) => {
    const result = this.#consumer.reclaim(principal, id, epoch, claims)
    if (!result.ok || result.value === undefined) return result
    const log = this.#on.swarm.recorder.logOf(id)!
    this.#trace(`reclaims ${log.name} [${claims.map(({ offset }) => offset).join()}] with ${JSON.stringify(epoch)}`)
    for (const lock of this.#storedLocks) {
      if (lock.log !== log) continue
      const isClaimed = claims.some(({ lockId, offset }) => lockId === lock.stored!.id && offset === lock.offset)
      if (isClaimed) this.#locks.set(keyOf(id, lock.offset), lock)
      else lock.expiresMs = 0
      if (lock.expiresMs === 0) this.#storedLocks.delete(lock)
    }
    return result
  }

  readonly forget: ShareConsumer['forget'] = (id) => this.#consumer.forget(id)

  readonly close: ShareConsumer['close'] = (end) => {
    const kind = end?.kind ?? 'left'
    const { isOrdered } = this.#on.queue.plan
    this.#isClosed = true
    for (const lock of this.#locks.values()) {
      const isKept = isOrdered ? kind !== 'left' : kind === 'detached' && lock.isStored
      if (!isKept) lock.expiresMs = 0
    }
    this.#trace(`closes: ${kind}`)
    this.#consumer.close(end)
  }

  #overtakingIn(id: PartitionId): Overtaking | undefined {
    const { broker, queue, swarm } = this.#on
    if (!supports(broker.metadata.image, 'lineage') || !queue.hasJobFeatures()) return undefined
    const leader = broker.replicas.partition(id.topicId, id.partition)?.leader
    return leader && queue.checkers.overtakingOn(swarm.recorder.logOf(id)!, leader)
  }

  /** Jobs in the bucket or on a damaged disk may be set aside, and a low limit on waiting records stops the scan. */
  #deliverable({ partition, topicId }: PartitionId): Deliverable {
    const { broker, node, queue } = this.#on
    const { log } = broker.replicas.partition(topicId, partition)!
    const end = queue.plan.isolation === 'read_committed' ? log.lastStableOffset : log.highWatermark
    const mayWait =
      node.disk.damagedPaths.size > 0 || settingsOn(broker)?.has('share.partition.max.waiting.records') === true
    return { start: mayWait ? end : Math.max(log.logStartOffset, log.localLogStartOffset), end }
  }

  /** Returns a function that checks a delivery against the limits that have not changed since this call. */
  #watchLimits(): (count: number) => void {
    const { broker, queue, swarm } = this.#on
    const settings = settingsOn(broker)
    const rate = rateOn(broker)
    const isAgreed = () =>
      rate !== undefined &&
      swarm.cluster.brokers.every(
        (node) => !node.broker || JSON.stringify(rateOn(node.broker)) === JSON.stringify(rate)
      )
    const wasAgreed = isAgreed()
    return (count) => {
      if (settingsOn(broker) !== settings) return
      const limits = {
        isPaused: settings?.get('share.paused') === 'true',
        rate: wasAgreed && isAgreed() ? rate : undefined
      }
      const violation = queue.checkers.limits.delivered(count, swarm.world.nowMs, limits)
      if (violation !== undefined) swarm.fail(violation)
    }
  }

  /** Returns the earliest end of a lock that is granted or renewed now. */
  #expiry({ stored }: Pick<ObservedLock, 'stored'>): number {
    const { broker, swarm } = this.#on
    return swarm.world.nowMs + (stored?.durationMs ?? queuesOf(broker).shares.lockDurationMs(GROUP)) / CLOCK_RATE_MAX
  }

  #leaderEpochOf({ partition, topicId }: PartitionId): number {
    return this.#on.broker.replicas.partition(topicId, partition)?.leaderEpoch ?? -1
  }

  #trace(what: string): void {
    this.#on.swarm.plan.script.trace(`${this.#on.node.name} share`, `${this.#member} ${what}`)
  }
}

function settingsOn({ metadata }: BrokerInternals) {
  return metadata.image.configs.groups.get(GROUP)
}

function rateOn(broker: BrokerInternals) {
  const { image } = broker.metadata
  const max = settingsOn(broker)?.get('share.rate.limit.max')
  const location = max === undefined ? undefined : coordinatorPartition(image, OFFSETS_TOPIC, GROUP)
  const state = location && topicByName(image, OFFSETS_TOPIC)!.partitions[location.partition]
  return state && { perSecond: Number(max), coordinatorEpoch: state.leaderEpoch }
}

function keyOf({ partition, topicId }: PartitionId, offset: number): string {
  return `${topicId} ${partition} ${offset}`
}

export function offsetsIn(ranges: readonly OffsetRange[]): readonly number[] {
  return ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, index) => first + index))
}
