// Records the history of the topics in a swarm simulation, by copying each batch from the leader's disk into a
// `CommittedLog`. A batch is copied as soon as the high watermark passes it, before compaction or retention can remove
// it.

import type { Partition } from '../../../broker/replica/partition.ts'
import type { MetadataImage, TopicImage } from '../../../src/metadata/image.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  codecOf,
  isControl,
  isTransactional,
  producerId
} from '../../../src/records/batch.ts'
import { markerAt, recordsOf } from '../../../src/records/record.ts'
import { CommittedLog } from '../checkers/committed-log.ts'
import { mayBeCompacted } from '../checkers/keyed-history.ts'
import { logDir } from '../checkers/partition-history.ts'
import type { SimCluster } from '../cluster.ts'
import type { SimNode } from '../sim-node.ts'
import type { Feature } from './features.ts'
import { contentOf, OUTSIDER, UNCOMPRESSED_WRITER } from './records.ts'
import type { SwarmPlan } from './swarm-plan.ts'

export class LogRecorder {
  /** The logs of all partitions, including those of deleted topics. */
  readonly logs: CommittedLog[] = []
  /** All topics, including deleted topics, keyed by topic id. */
  readonly topics = new Map<string, TopicImage>()
  /** The highest offset that any trim has requested, keyed by `topic-partition`. */
  readonly trimmed = new Map<string, number>()
  /** Called whenever the topics in the metadata change. */
  onTopicsChanged: (() => void) | undefined
  readonly #byTopicId = new Map<string, CommittedLog[]>()
  readonly #cluster: SimCluster
  readonly #plan: SwarmPlan
  readonly #used: (feature: Feature, topic: string) => void
  #image: MetadataImage | undefined

  constructor(cluster: SimCluster, plan: SwarmPlan, used: (feature: Feature, topic: string) => void) {
    this.#cluster = cluster
    this.#plan = plan
    this.#used = used
  }

  get liveLogs(): readonly CommittedLog[] {
    return this.logs.filter(({ isDeleted }) => !isDeleted)
  }

  /** Records the changes that have occurred on `node`. Must be called after every event on that node. */
  observe(node: SimNode): void {
    if (node.kind === 'controller') return this.#followMetadata()
    for (const replica of node.broker?.replicas.partitions() ?? []) {
      const log = this.#byTopicId.get(replica.topicId)?.[replica.index]
      if (log === undefined) continue
      const { highWatermark, logStartOffset, offline } = replica.log
      // A leader's log can fail in the same event in which its high watermark advanced and a write was acknowledged.
      const mayHaveLed = replica.role === 'leader' || offline
      if (mayHaveLed && highWatermark > log.endOffset) this.#readNewBatches(node, replica, log)
      if (!offline && logStartOffset > log.startOffset) this.#moveStart(log, logStartOffset)
    }
  }

  #followMetadata(): void {
    const { image } = this.#cluster
    if (image === undefined || image.topics === this.#image?.topics) return
    this.#image = image
    for (const log of this.logs) log.isDeleted = !image.topics.has(log.identity.topicId)
    for (const topic of image.topics.values()) {
      if (!this.#plan.topics.some(({ name }) => name === topic.name)) continue
      const logs = this.#byTopicId.get(topic.id) ?? []
      this.#byTopicId.set(topic.id, logs)
      this.topics.set(topic.id, topic)
      while (logs.length < topic.partitions.length) {
        logs.push(
          new CommittedLog({
            topic: topic.name,
            topicId: topic.id,
            partition: logs.length,
            mayBeCompacted: mayBeCompacted(topic.name)
          })
        )
        this.logs.push(logs.at(-1)!)
      }
    }
    this.onTopicsChanged?.()
  }

  #moveStart(log: CommittedLog, offset: number): void {
    log.startOffset = offset
    if (offset <= (this.trimmed.get(log.name) ?? 0)) return
    if (this.#plan.features.has('retention')) return this.#used('retention', log.identity.topic)
    this.#cluster.world.fail('swarm', `W4: records are deleted without retention or a trim: ${log.name}@${offset}`)
  }

  #readNewBatches(node: SimNode, replica: Partition, log: CommittedLog): void {
    const { highWatermark } = replica.log
    const dir = logDir(node, replica)
    const segments = node.files.names(dir).filter((name) => name.endsWith('.log'))
    const first = segments.findLastIndex((name) => Number.parseInt(name, 10) <= log.endOffset)
    for (const name of segments.slice(Math.max(first, 0))) {
      const file = node.files.peek(`${dir}/${name}`)!
      const header = new Uint8Array(BATCH_HEADER_BYTES)
      for (let at = 0; at + header.length <= file.size && log.endOffset < highWatermark; at += batchBytes(header)) {
        file.read(header, at)
        if (batchBytes(header) < header.length) break
        if (baseOffset(header) !== log.endOffset) continue
        const batch = new Uint8Array(batchBytes(header))
        file.read(batch, at)
        this.#append(log, batch)
      }
    }
    if (log.endOffset >= highWatermark || replica.log.offline) return
    this.#cluster.world.fail(
      'swarm',
      `W1: a leader is missing a batch below its high watermark: ${node.name} ${log.name}@` + String(log.endOffset)
    )
  }

  #append(log: CommittedLog, batch: Uint8Array): void {
    if (isControl(batch)) return log.appendMarker(producerId(batch), markerAt(batch, 0)!.type)
    for (const record of recordsOf(batch, 0)) {
      const content = contentOf(record)
      log.append(content, isTransactional(batch) ? producerId(batch) : undefined)
      if (content.id.startsWith(OUTSIDER)) {
        this.#cluster.world.fail('swarm', `W7: a client that an ACL denies has written to ${log.name}`)
      }
      const isRecompressed = codecOf(batch) !== 0 && content.id.startsWith(UNCOMPRESSED_WRITER)
      if (isRecompressed) this.#used('recompression', log.identity.topic)
    }
  }
}
