// Checks every committed tier against the history of its partition, and every local deletion against the tier.

import {
  changedHeads,
  finalHead,
  isTieringEnabled,
  NO_REMOTE,
  recoveredSequence,
  type TierHead
} from '../../../../../src/lib/metadata/remote.ts'
import { baseOffset, isControl, lastOffset, producerId, recordCount } from '../../../../../src/lib/records/batch.ts'
import { trimBatches } from '../../../../../src/lib/records/filter-batch.ts'
import { recordsOf } from '../../../../../src/lib/records/record.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import type { SimNode } from '../../sim-node.ts'
import { contentOf } from '../records.ts'
import type { Swarm } from '../swarm.ts'
import { BucketContents, type RemoteSegment } from './bucket-contents.ts'

export class TierObserver {
  readonly #swarm: Swarm
  /** The objects that the latest head of each partition reaches, and the highest end of any of its final heads. */
  readonly #tiers = new Map<CommittedLog, { readonly keys: ReadonlySet<string>; readonly endOffset: number }>()
  readonly #checkedSegments = new Set<string>()
  #remote = NO_REMOTE

  constructor(swarm: Swarm) {
    this.#swarm = swarm
  }

  keysOf(log: CommittedLog): readonly string[] {
    return [...(this.#tiers.get(log)?.keys ?? [])]
  }

  needs(key: string): boolean {
    const { deletedTopics, topics } = this.#swarm.cluster.image!
    return [...this.#tiers].some(
      ([{ identity }, { keys }]) =>
        keys.has(key) && (topics.has(identity.topicId) || deletedTopics.has(identity.topicId))
    )
  }

  /** Must be called after every event on `node`, after the recorder. */
  observe(node: SimNode): void {
    if (node.kind === 'controller') return this.#followMetadata()
    for (const { index, log: replica, topicId } of node.broker?.replicas.partitions() ?? []) {
      const { localLogStartOffset: localStart, logStartOffset, offline } = replica
      const log =
        localStart > logStartOffset && !offline ? this.#swarm.recorder.logOf({ topicId, partition: index }) : undefined
      if (log === undefined || localStart <= (this.#tiers.get(log)?.endOffset ?? 0)) continue
      this.#fail(
        `O3: ${node.name} has deleted ${log.name} up to ${localStart}, but no committed tier reaches that offset`
      )
    }
  }

  #followMetadata(): void {
    const { cluster, recorder } = this.#swarm
    const { image } = cluster
    if (image === undefined) return
    for (const { head, ...id } of changedHeads(this.#remote, image.remote)) {
      const log = recorder.logOf(id)
      // After a rollback of the metadata, the leader replaces the outdated head, whose objects may have been swept.
      if (log !== undefined && head.sequence >= recoveredSequence(image)) this.#checkHead(log, head)
    }
    this.#remote = image.remote
    // Turning tiering off deletes what was uploaded.
    for (const [log, { endOffset }] of this.#tiers) {
      if (!log.isDeleted && !isTieringEnabled(image.configs.topics.get(log.identity.topicId)))
        recorder.logStarts.allowTrim(log.name, endOffset)
    }
  }

  #checkHead(log: CommittedLog, head: TierHead): void {
    const { endOffset, isBackupOnly, root, sequence, startOffset } = head
    const { cluster, world } = this.#swarm
    world.trace.keep(
      world.nowMs,
      'quorum',
      log.name,
      `${isBackupOnly ? 'backup head' : 'tier'} ${sequence}: ${root ? `${startOffset} to ${endOffset}` : 'empty'}`
    )
    const contents = new BucketContents(cluster.network.objectStore)
    const finalEnd = Math.max(finalHead(head).endOffset, this.#tiers.get(log)?.endOffset ?? 0)
    this.#tiers.set(log, { keys: contents.keys, endOffset: finalEnd })
    if (isBackupOnly && root !== undefined) world.coverage.reached('bucket: a topic that is not tiered has segments')
    try {
      const segments = contents.segments(root)
      if (root !== undefined && Math.max(startOffset, segments[0]!.startOffset) > log.startOffset) {
        throw new Error(`it starts after the log start offset ${log.startOffset}`)
      }
      for (const segment of segments) if (!this.#checkedSegments.has(segment.key)) this.#checkSegment(log, segment)
    } catch (error) {
      this.#fail(`O2: head ${sequence} of ${log.name} is invalid: ${String(error)}`)
    }
  }

  #checkSegment(log: CommittedLog, { aborted, batches, key, startOffset }: RemoteSegment): void {
    this.#checkedSegments.add(key)
    for (const batch of batches.filter((one) => lastOffset(one) >= log.startOffset)) {
      const offset = baseOffset(batch)
      // A mirror's history can begin within its first batch.
      const committed = this.#swarm.recorder.batchAt(log, lastOffset(batch))
      const isSame =
        committed !== undefined &&
        Buffer.compare(
          trimBatches(committed, startOffset, () => undefined),
          batch
        ) === 0
      if (!isSame && !isCompactedCopy(log, batch)) throw new Error(`the batch at ${offset} was not committed`)
      if (!isSame && recordCount(batch) === 0) continue
      const outcome = log.records.get(offset)?.transaction?.outcome ?? 'COMMIT'
      const isListed = aborted.some(
        (one) => one.producerId === producerId(batch) && one.firstOffset <= lastOffset(batch) && offset < one.lastOffset
      )
      if (outcome !== (isListed ? 'ABORT' : 'COMMIT')) {
        throw new Error(`the transaction at ${offset} is ${outcome}, but is ${isListed ? '' : 'not '}listed as aborted`)
      }
    }
  }

  #fail(what: string): void {
    this.#swarm.world.fail('bucket', what)
  }
}

/** A topic can be uploaded once its policy no longer compacts it. Its batches may then have lost records. */
function isCompactedCopy(log: CommittedLog, batch: Uint8Array): boolean {
  if (!log.identity.mayBeCompacted || lastOffset(batch) >= log.endOffset) return false
  const kept = new Set<number>()
  for (const record of recordsOf(batch, 0)) {
    const original = log.records.get(record.offset)
    kept.add(record.offset)
    if (isControl(batch)) return original === undefined
    const { id, key, value } = contentOf(record)
    if (original?.id !== id || original.key !== key || original.value !== value) return false
  }
  const spanned = [...log.records.values()].filter(
    ({ offset }) => offset >= baseOffset(batch) && offset <= lastOffset(batch)
  )
  return spanned.every((record) => kept.has(record.offset) || !log.isRequired(record))
}
