// Continues the backup of one partition in one round.

import { chainEnd, type Chain, type PartitionBackup } from '../../../src/archive/backup/partition-index.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import {
  canExtend,
  mayLackKeys,
  needsRewrite,
  nextPage,
  validPart,
  withoutSmallTail,
  type ChainSource
} from './chains.ts'
import type { PartitionCut } from './local-cut.ts'
import type { PackWriter } from './pack-writer.ts'

const READ_BYTES = 1024 * 1024

export interface UploadPass {
  readonly packs: PackWriter
  /** Called before each read. Resolves with false once the time is up. */
  mayRead(): Promise<boolean>
}

export interface UploadPlan {
  readonly isExcluded: boolean
  readonly tierEnd: number
  readonly previous: PartitionBackup | undefined
  /** See `withoutSmallTail`. */
  readonly smallMax: number
  readonly sparsePacks: ReadonlySet<string>
}

export class PartitionUpload {
  readonly cut: PartitionCut
  /** Why the log could not be read. */
  failure: string | undefined
  readonly #plan: UploadPlan
  readonly #source: ChainSource
  #chain: Chain
  #rewrite: Chain | undefined
  /** The chain without the small extents that are merged with the new batches. */
  readonly #merged: Chain

  /** The leader of `cut` must still lead. */
  constructor(cut: PartitionCut, plan: UploadPlan) {
    const { endOffset, partition, pin } = cut
    const { compaction, epochs, sizeBytes } = partition.log
    const baseOffset = plan.isExcluded ? endOffset : Math.max(cut.logStartOffset, plan.tierEnd)
    const source = { baseOffset, endOffset, compaction, epochs }
    const chain = validPart(mayLackKeys(plan.previous, source) ? undefined : plan.previous, source)
    const merged = withoutSmallTail(chain, chainEnd(chain) < endOffset ? plan.smallMax : Infinity, plan.sparsePacks)
    this.cut = cut
    this.#plan = plan
    this.#source = source
    this.#chain = chain
    this.#merged = chainEnd(merged) >= pin.firstOffset && canExtend(merged, source) ? merged : chain
    const unfinished = chain.extents.length > 0 ? plan.previous?.rewrite : undefined
    if (unfinished !== undefined || needsRewrite(chain, source, sizeBytes))
      this.#rewrite = validPart(unfinished, source)
    pin.keptOffset = Math.max(pin.keptOffset, chainEnd(this.#merged))
  }

  get isComplete(): boolean {
    return chainEnd(this.#chain) === this.cut.endOffset
  }

  get remainingBytes(): number {
    return this.isComplete ? 0 : this.cut.partition.log.segments.estimateBytesFrom(chainEnd(this.#chain))
  }

  /** It is the previous entry itself if nothing has changed. */
  get entry(): PartitionBackup {
    const { endOffset, lastEpoch, logStartOffset, partition } = this.cut
    const { isExcluded, previous } = this.#plan
    const { extents } = this.#chain
    const isSame =
      previous?.extents.length === extents.length && extents.every((one, at) => one === previous.extents[at])
    const entry: PartitionBackup = {
      topicId: partition.topicId,
      partition: partition.index,
      logStartOffset: isExcluded ? endOffset : logStartOffset,
      endOffset,
      lastEpoch: extents.at(-1)?.endOffset === endOffset ? extents.at(-1)!.lastEpoch : lastEpoch,
      // The chain may include what another replica had purged.
      purgedOffset: Math.min(Math.max(this.#source.compaction.purgedOffset, previous?.purgedOffset ?? -1), endOffset),
      isExcluded,
      ...this.#chain,
      extents: isSame ? previous.extents : extents,
      rewrite: this.#rewrite
    }
    const fields = Object.keys(entry) as (keyof PartitionBackup)[]
    return previous !== undefined && fields.every((field) => entry[field] === previous[field]) ? previous : entry
  }

  /** Uploads the batches that the restore point needs. */
  async run(pass: UploadPass): Promise<void> {
    const chain = await this.#extend(this.#merged, pass)
    if (chainEnd(chain) >= chainEnd(this.#chain)) this.#chain = chain
    // Corrupt batches that the bucket already has must not stop the backup.
    else this.#chain = await this.#extend(this.#chain, pass)
    this.cut.pin.keptOffset = Infinity
  }

  /** Continues the new copy of a compacted log. No restore point waits for it. */
  async rewrite(pass: UploadPass): Promise<void> {
    if (this.#rewrite === undefined || !this.isComplete) return
    this.#rewrite = await this.#extend(this.#rewrite, pass)
    if (chainEnd(this.#rewrite) < this.cut.endOffset) return
    this.#chain = this.#rewrite
    this.#rewrite = undefined
  }

  async #extend(start: Chain, pass: UploadPass): Promise<Chain> {
    const { packs } = pass
    const chain = { ...start }
    while (chainEnd(chain) < this.cut.endOffset && (await pass.mayRead())) {
      const batches = await this.#readAfter(chain)
      this.failure = typeof batches === 'string' ? batches : undefined
      if (typeof batches === 'string') break
      chain.extents = await packs.append(chain.extents, batches)
      chain.appliedOffset = Math.min(chain.appliedOffset, this.#source.compaction.appliedOffset)
    }
    for (let page = nextPage(chain.extents); page !== undefined; page = nextPage(chain.extents)) {
      const listed = chain.extents.slice(page.from, page.to)
      chain.extents = chain.extents.toSpliced(page.from, listed.length, await packs.addPage(listed))
    }
    return chain
  }

  /** Resolves with the next batches, or with the reason why there are none. */
  async #readAfter(chain: Chain): Promise<Uint8Array | string> {
    const { endOffset, leader, partition, pin } = this.cut
    const hasLeft = () => partition.leader !== leader
    try {
      const read = hasLeft() ? undefined : await pin.read(chainEnd(chain), endOffset, READ_BYTES)
      // A follower may have truncated its log and appended other batches.
      if (read === undefined || hasLeft()) return 'the leader changed during the upload'
      if (read.bytes.length > 0 && canExtend(chain, this.#source)) return read.bytes
      return `records from offset ${chainEnd(chain)} on were deleted during the upload`
    } catch (error) {
      if (error instanceof CorruptRangeError) return error.message
      throw error
    }
  }
}
