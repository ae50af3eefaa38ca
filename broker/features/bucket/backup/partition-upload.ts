// Continues the backup of one partition in one round.

import { chainEnd, type Chain, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { OnUntrimmed } from '../../../../src/lib/records/filter-batch.ts'
import type { CopyCut } from '../../../../src/lib/rpc/messages.ts'
import {
  canExtend,
  mayLackKeys,
  needsRewrite,
  nextPage,
  SMALL_BYTES,
  validPart,
  withoutSmallTail,
  type ChainSource
} from './chains.ts'
import { CutReader } from './cut-reader.ts'
import { planErasure, type ErasureRound, type ErasureState } from './erasure.ts'
import { ExtentMover, type Move, type UploadPass } from './extent-mover.ts'
import type { JobFilter } from './job-filter.ts'
import type { PartitionCut } from './local-cut.ts'

const LACKS_LETTERS = 'the dead letters of a topic that is backed up again are still being uploaded'

export interface UploadPlan {
  readonly isExcluded: boolean
  readonly copyCut: CopyCut | null
  /** False below feature level 4, where an entry of release 0.4 may split a transaction without saying so. */
  readonly hasBoundaries: boolean
  readonly wallMs: number
  readonly tierEnd: number
  readonly previous: PartitionBackup | undefined
  /** See `withoutSmallTail`. */
  readonly smallMax: number
  readonly round: ErasureRound
  readonly erasure: ErasureState | undefined
  /** Set for the topics that can have the content of jobs. */
  readonly filter: JobFilter | undefined
  readonly onUntrimmed: OnUntrimmed
}

export class PartitionUpload {
  readonly cut: PartitionCut
  /** Why the log could not be read. */
  failure: string | undefined
  erasure: ErasureState
  readonly #maySplit: boolean
  readonly #log: CutReader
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
    const merged = withoutSmallTail(chain, chainEnd(chain) < endOffset ? plan.smallMax : Infinity)
    this.cut = cut
    this.#plan = plan
    this.#maySplit = maySplitTransaction(cut, plan)
    this.#source = source
    this.#chain = chain
    this.#merged = chainEnd(merged) >= pin.firstOffset && canExtend(merged, source) ? merged : chain
    const { filter, round } = plan
    const refreshes = filter?.hasChanged === true && chain.extents.length > 0
    const unfinished = chain.extents.length > 0 && !refreshes ? plan.previous?.rewrite : undefined
    this.#log = new CutReader(cut, filter, plan.onUntrimmed)
    this.erasure = { ...planErasure(plan.erasure, chain, round, refreshes), jobSources: filter?.sources }
    const isOld = round.nowMs - this.erasure.rewrittenMs >= round.retentionMs
    if (unfinished !== undefined || needsRewrite(chain, source, sizeBytes, isOld))
      this.#rewrite = validPart(unfinished, source)
    pin.keptOffset = Math.max(pin.keptOffset, chainEnd(this.#merged))
  }

  get isComplete(): boolean {
    return chainEnd(this.#chain) === this.cut.endOffset
  }

  /** Why a point must not have this upload, which still counts as progress. It is empty if it may. */
  get obstacle(): string {
    return this.#omittedSources?.some((source) => this.#plan.filter!.keeps(source)) ? LACKS_LETTERS : this.#copyObstacle
  }

  get #copyObstacle(): string {
    // The local writes to a promoted topic must not wait for a mirror.
    return this.#maySplit && this.cut.leader.copies?.isMirrored === true ? (this.#plan.copyCut?.obstacle ?? '') : ''
  }

  get #withheldSinceMs(): number | undefined {
    if (!this.#maySplit) return undefined
    return this.#plan.previous?.withheldSinceMs ?? (this.#copyObstacle === '' ? undefined : this.#plan.wallMs)
  }

  /** It is the previous list itself if nothing has changed. Queue state marks its omitted errors, so it needs none. */
  get #omittedSources(): readonly string[] | undefined {
    const { filter, hasBoundaries, previous } = this.#plan
    if (filter === undefined || !hasBoundaries || this.cut.partition.topic === OFFSETS_TOPIC) return undefined
    const before = previous?.omittedSources ?? []
    const isRefreshing = this.#rewrite !== undefined || this.erasure.moves.some(({ kind }) => kind === 'refresh')
    const sources = new Set([...(isRefreshing ? before : []), ...filter.omitted])
    if (sources.size === 0) return undefined
    return sources.size === before.length && before.every((source) => sources.has(source)) ? before : [...sources]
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
      maySplitTransaction: this.#maySplit || undefined,
      withheldSinceMs: this.#withheldSinceMs,
      omittedSources: this.#omittedSources,
      ...this.#chain,
      extents: isSame ? previous.extents : extents,
      rewrite: this.#rewrite
    }
    const fields = Object.keys(entry) as (keyof PartitionBackup)[]
    return previous !== undefined && !previous.isStale && fields.every((field) => entry[field] === previous[field])
      ? previous
      : entry
  }

  /** Uploads the batches that the restore point needs. */
  async run(pass: UploadPass): Promise<void> {
    const chain = await this.#extend(this.#merged, pass)
    if (chainEnd(chain) >= chainEnd(this.#chain)) this.#chain = chain
    // Corrupt batches that the bucket already has must not stop the backup.
    else this.#chain = await this.#extend(this.#chain, pass)
    this.cut.pin.keptOffset = Infinity
  }

  /** Replaces damaged extents. If the time does not suffice, the next verification reports the rest again. */
  async repair(move: Move, pass: UploadPass): Promise<void> {
    await this.#move(move, pass)
    await this.#continueRewrite(pass)
  }

  /** Frees the packs that have deleted data. A restore point waits only for a refresh that adds dead letters. */
  async erase(pass: UploadPass): Promise<void> {
    await this.#continueRewrite(pass)
    const moves: Move[] = []
    for (const move of this.erasure.moves) {
      const fromOffset = await this.#move(move, pass)
      if (fromOffset < Infinity) moves.push({ ...move, fromOffset })
    }
    this.erasure = { ...this.erasure, moves }
    if (this.obstacle === LACKS_LETTERS) await this.#continueRewrite(pass)
  }

  /** Resolves with the offset at which to continue, or with Infinity. */
  async #move(move: Move, pass: UploadPass): Promise<number> {
    if (!(await pass.mayRead())) return move.fromOffset
    const mover = new ExtentMover(this.#chain, move, this.#log, pass)
    this.#chain = await mover.run()
    if (mover.rewriteOffset < Infinity) {
      const extents = this.#chain.extents.filter(({ endOffset }) => endOffset <= mover.rewriteOffset)
      this.#rewrite ??= validPart({ ...this.#chain, extents }, this.#source)
    }
    // A finished refresh vouches that the chain lacks only the letters that it has omitted itself.
    const mayLackLetters = move.kind === 'refresh' && this.#plan.previous?.omittedSources !== undefined
    return Math.min(mover.resumeOffset, mayLackLetters ? mover.unreadOffset : Infinity)
  }

  async #continueRewrite(pass: UploadPass): Promise<void> {
    if (this.#rewrite === undefined || !this.isComplete) return
    this.#rewrite = await this.#extend(this.#rewrite, pass)
    if (chainEnd(this.#rewrite) < this.cut.endOffset) return
    this.#chain = this.#rewrite
    this.#rewrite = undefined
    // The log start may have moved since the rewrite began.
    this.erasure = { ...this.erasure, trimmedOffset: 0, rewrittenMs: this.#plan.round.nowMs }
  }

  async #extend(start: Chain, pass: UploadPass): Promise<Chain> {
    const { packs } = pass
    const chain = { ...start }
    let isLarge: boolean | undefined
    while (chainEnd(chain) < this.cut.endOffset && (await pass.mayRead())) {
      const batches = await this.#readAfter(chain)
      this.failure = typeof batches === 'string' ? batches : undefined
      if (typeof batches === 'string') break
      isLarge ??=
        Math.max(batches.length, this.cut.partition.log.segments.estimateBytesFrom(chainEnd(chain))) >= SMALL_BYTES
      chain.extents = await packs.append(chain.extents, batches, isLarge ? 'own' : 'shared')
      chain.appliedOffset = Math.min(chain.appliedOffset, this.#source.compaction.appliedOffset)
    }
    if (isLarge) await packs.closeOwn()
    for (let page = nextPage(chain.extents); page !== undefined; page = nextPage(chain.extents)) {
      const listed = chain.extents.slice(page.from, page.to)
      chain.extents = chain.extents.toSpliced(page.from, listed.length, await packs.addPage(listed))
    }
    return chain
  }

  /** Resolves with the next batches, or with the reason why there are none. */
  async #readAfter(chain: Chain): Promise<Uint8Array | string> {
    const read = await this.#log.read(chainEnd(chain), this.cut.endOffset)
    if (typeof read === 'string' || (read.length > 0 && canExtend(chain, this.#source))) return read
    return `records from offset ${chainEnd(chain)} on were deleted during the upload`
  }
}

/** Without a new boundary, a mirrored partition is safe only if it can have no marker after the previous one. */
function maySplitTransaction({ endOffset, leader, partition }: PartitionCut, plan: UploadPlan): boolean {
  const { copyCut, hasBoundaries, isExcluded, previous } = plan
  if (isExcluded) return false
  if (copyCut?.obstacle === '') return copyCut.ends.length === 0
  // A promoted topic has a `copyCut` only while its source's other copies may lack one of its commits.
  if (leader.copies?.isMirrored !== true) return Boolean(copyCut)
  const { mayHaveMarkers } = partition.log.producers
  if (mayHaveMarkers && !hasBoundaries) return true
  // A new copy may lack its part of any transaction that the others have.
  if (previous === undefined || previous.isExcluded) return mayHaveMarkers || Boolean(copyCut)
  return previous.maySplitTransaction === true || (mayHaveMarkers && endOffset !== previous.endOffset)
}
