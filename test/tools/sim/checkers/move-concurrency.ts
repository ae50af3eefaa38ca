// Checks that the queue of moves starts a move only while its brokers have a free slot (B2).

import type { MetadataImage, PartitionImage } from '../../../../src/lib/metadata/image.ts'
import type { ObservedCluster } from './observed-cluster.ts'

export class MoveConcurrency {
  readonly #cluster: ObservedCluster
  readonly #limit: number
  /** The brokers whose disk has ever been faulty. A move to a full broker is stalled, and occupies no slot. */
  readonly #maybeFull = new Set<number>()
  #image: MetadataImage | undefined

  /** `limit` is the highest value that move.max.concurrent ever has. */
  constructor(cluster: ObservedCluster, limit: number) {
    this.#cluster = cluster
    this.#limit = limit
  }

  /** Call this method after each event on a controller. */
  check(): void {
    const { brokers, image } = this.#cluster
    for (const { disk, id } of brokers) if (disk.isFaulty) this.#maybeFull.add(id)
    const before = this.#image
    this.#image = image
    if (before === undefined || image?.offset !== before.offset + 1) return
    // An admin request can start a move without the queue, and the limit does not apply to it.
    if ([...image.requests.keys()].at(-1) !== [...before.requests.keys()].at(-1)) return
    for (const [key, { partition, topicId }] of before.moveQueue) {
      const state = image.topics.get(topicId)?.partitions[partition]
      if (state !== undefined && !image.moveQueue.has(key) && state.adding.length > 0) this.#checkStart(image, state)
    }
  }

  #checkStart({ brokers, topics }: MetadataImage, started: PartitionImage): void {
    const targetsOf = ({ adding, isr }: PartitionImage) =>
      adding.filter((id) => !isr.includes(id) && brokers.get(id)?.fenced === false && !brokers.get(id)!.draining)
    const running = [...topics.values()].flatMap(({ partitions }) => partitions.filter(({ leader }) => leader !== -1))
    const sent = running.filter(
      (one) => one.leader === started.leader && targetsOf(one).some((id) => !this.#maybeFull.has(id))
    )
    this.#checkCount(`broker ${started.leader} sends`, sent.length)
    for (const id of started.adding) {
      this.#checkCount(`broker ${id} receives`, running.filter((one) => targetsOf(one).includes(id)).length)
    }
  }

  #checkCount(what: string, count: number): void {
    if (count <= this.#limit) return
    this.#cluster.world.fail(
      'moves',
      `B2: the queue starts too many moves: ${what} ${count} partitions, but move.max.concurrent is ${this.#limit}`
    )
  }
}
