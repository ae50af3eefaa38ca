// Keeps the offsets of a deleted topic while another topic has its name. Offsets are stored by name, so the successor's
// commits would overwrite them. They are therefore copied to the name `NAME:ID`, which no topic can have, and copied
// back after an undelete.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import type { GroupRecord } from '../group-records.ts'
import type { CommittedOffsets } from './committed-offsets.ts'
import type { OffsetRecord, PendingOffsets } from './pending-offsets.ts'

const BATCH_RECORDS_MAX = 1_000
/** The bytes of a record apart from its group id and metadata. */
const RECORD_BYTES_MAX = 400
const UNSETTLED = fault('COORDINATOR_NOT_AVAILABLE', 'the offsets of a deleted topic could not be saved yet', 'retry')

export class DisplacedOffsets {
  readonly #context: ShardContext<GroupRecord>
  readonly #offsets: CommittedOffsets
  readonly #pending: PendingOffsets
  /** The topics for which no copy is outstanding. */
  #settled: Pick<MetadataImage, 'deletedTopics' | 'topicIdByName'> | undefined

  constructor(context: ShardContext<GroupRecord>, offsets: CommittedOffsets, pending: PendingOffsets) {
    this.#context = context
    this.#offsets = offsets
    this.#pending = pending
  }

  /** Call it when a transaction has committed an offset, which may belong to a topic that was deleted meanwhile. */
  committed({ value }: OffsetRecord): void {
    if (this.#settled?.deletedTopics.has(value?.topicId ?? '') === true) this.#settled = undefined
  }

  /** Appends the outstanding copies. It must succeed in the same tick before offsets are read or written. */
  settle(): Fault | undefined {
    const image = this.#context.image()
    const { deletedTopics, topicIdByName } = image
    const before = this.#settled?.deletedTopics === deletedTopics ? this.#settled.topicIdByName : undefined
    if (before === topicIdByName) return undefined
    const isAffected =
      before === undefined ||
      [...deletedTopics.values()].some(({ topic: { name } }) => before.get(name) !== topicIdByName.get(name))
    if (isAffected && !this.#append(displacementRecords(image, this.#offsets, this.#pending))) return UNSETTLED
    this.#settled = { deletedTopics, topicIdByName }
    return undefined
  }

  #append(records: readonly OffsetRecord[]): boolean {
    const largest = records.reduce(
      (max, { group, value }) => Math.max(max, Buffer.byteLength(group) + Buffer.byteLength(value?.metadata ?? '')),
      0
    )
    const fitting = Math.floor(this.#context.batchBytesMax() / (RECORD_BYTES_MAX + largest))
    const count = Math.max(1, Math.min(fitting, BATCH_RECORDS_MAX))
    for (let at = 0; at < records.length; at += count) {
      const { isAppended, replication } = this.#context.write(records.slice(at, at + count))
      this.#context.spawn(replication)
      if (!isAppended) return false
    }
    return true
  }
}

function displacementRecords(image: MetadataImage, offsets: CommittedOffsets, pending: PendingOffsets): OffsetRecord[] {
  const displaced = offsets.find(
    ({ topicId }, topic) => image.deletedTopics.has(topicId) && image.topicIdByName.has(topic)
  )
  const undeleted = offsets.find(({ topicId }, topic) => topic.includes(':') && image.topics.has(topicId))
  const copyBack = (copy: OffsetRecord): OffsetRecord[] => {
    const { group, partition } = copy
    const { id, name: topic } = image.topics.get(copy.value!.topicId)!
    const stored = offsets.get(group, topic, partition)
    // A record supersedes pending offsets, which is right only for those of the successor.
    const isCurrent =
      stored?.topicId === id && pending.get(group, topic, partition).some(({ value }) => value?.topicId === id)
    const value = stored?.topicId === id ? stored : copy.value
    return [...(isCurrent ? [] : [{ ...copy, topic, value }]), { ...copy, value: null }]
  }
  return [
    ...displaced
      .map((record) => ({ ...record, topic: `${record.topic}:${record.value!.topicId}` }))
      .filter(({ group, partition, topic, value }) => offsets.get(group, topic, partition) !== value),
    ...undeleted.flatMap(copyBack)
  ]
}
