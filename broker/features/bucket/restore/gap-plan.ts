// Decides how a gap ends the transactions that are open at its start. The restore and its forecast share this rule.

import type { PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../../src/lib/archive/backup/point.ts'
import { readNode } from '../../../../src/lib/archive/manifest-node.ts'
import { segmentAt } from '../../../../src/lib/archive/manifest.ts'
import { corruptObject, type ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { readSegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { inheritedHead } from './restored-topics.ts'

/** A tier has only stable records, so it knows the outcome of every transaction that begins in it. */
export class GapPlan {
  readonly #source: ObjectSource
  readonly #head: ReturnType<typeof inheritedHead>
  readonly #tierEnd: number

  constructor(source: ObjectSource, point: RestorePoint, backup: PartitionBackup | undefined) {
    this.#source = source
    this.#head = inheritedHead(point, backup)
    this.#tierEnd = this.#head?.root === undefined ? 0 : Math.min(this.#head.endOffset, backup!.baseOffset)
  }

  isTiered(offset: number): boolean {
    return offset < this.#tierEnd
  }

  /** `openOffsets` has the transactions' first offsets in order. Those beyond `markersMax` are aborted after the restore. */
  firstLostOffset(openOffsets: readonly number[], fromOffset: number, markersMax: number): number {
    return openOffsets.find((offset, index) => index >= markersMax || !this.isTiered(offset)) ?? fromOffset
  }

  /** Rejects with ObjectStoreError instead of guessing, because every leader must write the same marker. */
  async outcomeOf(producerId: number, offset: number): Promise<'ABORT' | 'COMMIT'> {
    // The transaction may have been aborted in the gap. If it stayed open, its producer's next commit would expose its
    // records.
    if (!this.isTiered(offset)) return 'ABORT'
    const { root, startOffset } = this.#head!
    const retained = Math.max(offset, startOffset)
    const segment = await segmentAt((ref) => readNode(this.#source, ref), root!, retained)
    if (segment === undefined) throw corruptObject(`the tier has no segment with offset ${retained}`)
    const { aborted } = await readSegmentIndex(this.#source, segment.ref)
    const isAborted = aborted.some(
      (one) => one.producerId === producerId && one.firstOffset <= retained && retained <= one.lastOffset
    )
    return isAborted ? 'ABORT' : 'COMMIT'
  }
}
