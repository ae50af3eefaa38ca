// The coordinators on this broker: one shard for each partition of an internal topic that this broker leads. An id,
// such as that of a consumer group, belongs to one partition, and so to one broker.

import { sleep } from '../../src/base/async.ts'
import { ok, refuse, refuseWith, type Result } from '../../src/base/error-code.ts'
import type { MetadataDelta } from '../../src/metadata/delta.ts'
import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { partitionOfId } from './partition-of-id.ts'
import { LOADING, RunningShard, type CoordinatorNeeds } from './running-shard.ts'
import type { LedPartition, Shard } from './shard.ts'
import { Turns } from './turns.ts'

/** Longest wait for a shard that loads, ms. Clients that are sent away ask again after 100 ms at the soonest. */
const LOADED_WITHIN_MS = 500
const POLL_MS = 5

export class CoordinatorRuntime<R, S extends Shard<R>> {
  readonly #needs: CoordinatorNeeds<R, S>
  readonly #turns: Turns
  readonly #running = new Map<number, RunningShard<R, S>>()
  /** One timer for all who wait for a shard. */
  #nextLook: Promise<void> | undefined

  constructor(needs: CoordinatorNeeds<R, S>) {
    this.#needs = needs
    this.#turns = new Turns(needs.timers)
  }

  /** This broker has begun to lead `partition` of the internal topic. */
  lead(partition: LedPartition): void {
    const running = new RunningShard(this.#needs, this.#turns, partition)
    this.#running.get(partition.index)?.stop()
    this.#running.set(partition.index, running)
    partition.onLost(() => {
      running.stop()
      if (this.#running.get(partition.index) === running) this.#running.delete(partition.index)
    })
    void running.load()
  }

  /** A marker was appended to partition `index` of the internal topic. */
  endTransaction(index: number, producerId: number, isCommitted: boolean): void {
    this.#running.get(index)?.endTransaction(producerId, isCommitted)
  }

  /** The shard that has `id`, or why it is not here. */
  find(id: string): Result<S> {
    const { topic: name } = this.#needs
    const topic = coordinatorTopic(this.#needs.image(), name)
    if (topic === undefined) return refuse('COORDINATOR_NOT_AVAILABLE', `there is no topic ${name} yet`, 'retry')
    const index = partitionOfId(id, topic.partitions.length)
    const running = this.#running.get(index)
    if (running !== undefined) return running.shard
    // This broker has been elected, and opens the log.
    if (topic.partitions[index]!.leader === this.#needs.brokerId) return refuseWith(LOADING)
    return refuse('NOT_COORDINATOR', `this broker does not lead ${name}-${index}`, 'look for the coordinator again')
  }

  /** As `find`, but waits a moment while the shard loads, as it does after the death of the coordinator before. */
  async findLoaded(id: string): Promise<Result<S>> {
    const { clock, timers } = this.#needs
    const deadlineMs = clock.monotonicMs() + LOADED_WITHIN_MS
    for (;;) {
      const found = this.find(id)
      const isLoading = !found.ok && found.fault.code === LOADING.code
      if (!isLoading || clock.monotonicMs() >= deadlineMs) return found
      this.#nextLook ??= sleep(timers, POLL_MS).finally(() => { this.#nextLook = undefined })
      await this.#nextLook
    }
  }

  /** The shards of all partitions that this broker leads, by partition. An error while any log is opened or read. */
  allShards(): Result<readonly S[]> {
    const { brokerId, topic } = this.#needs
    const partitions = coordinatorTopic(this.#needs.image(), topic)?.partitions ?? []
    const opening = partitions.filter(({ leader }, index) => leader === brokerId && !this.#running.has(index)).length
    const serving = this.#serving()
    const missing = opening + this.#running.size - serving.length
    return missing === 0 ? ok(serving)
      : refuse('COORDINATOR_LOAD_IN_PROGRESS', `${missing} coordinators still read their logs`)
  }

  #serving(): S[] {
    return [...this.#running].sort(([a], [b]) => a - b).flatMap(([, { shard }]) => (shard.ok ? [shard.value] : []))
  }

  /** Metadata subscriber. */
  metadataChanged(delta: MetadataDelta, previous: MetadataImage, next: MetadataImage): void {
    for (const shard of this.#serving()) shard.metadataChanged(delta, previous, next)
  }

  close(): void {
    for (const running of this.#running.values()) running.stop()
    this.#running.clear()
  }
}
