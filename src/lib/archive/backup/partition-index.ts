// The index that one broker writes in a round. It locates the batches of each partition that the broker leads.

import { readList, writeList, type ObjectFormat } from '../envelope.ts'
import { extentReader, extentWriter, type Extent } from './extent.ts'

/** A copy of a log, from `baseOffset` to the end of the last extent. */
export interface Chain {
  /** The first extent may have earlier batches, and may list packs that have been swept. */
  readonly baseOffset: number
  /** The chain has none of the records that the tombstones and abort markers before this offset apply to. */
  readonly appliedOffset: number
  readonly extents: readonly Extent[]
}

/**
 * One partition of a round. The records from `logStartOffset` to `baseOffset` are in the remote tier, whose head is in
 * the round's metadata. In a restore point, the chain has the others, up to `endOffset`.
 */
export interface PartitionBackup extends Chain {
  readonly topicId: string
  readonly partition: number
  readonly logStartOffset: number
  /** The high watermark at the cut. Transactions that are open at this offset must be aborted. */
  readonly endOffset: number
  /** The leader epoch of the offset before `endOffset`, or -1 if the log was empty. */
  readonly lastEpoch: number
  /** Tombstones and markers before this offset may be missing. It is -1 if the log was never compacted. */
  readonly purgedOffset: number
  /** True with remote.backup.enable=false. The log then starts at `endOffset`, and its tier is not part of the point. */
  readonly isExcluded: boolean
  /** An unfinished copy of a compacted log, which later rounds continue until it can replace the chain. */
  readonly rewrite: Chain | undefined
  /** True if a partial point repeats this entry from an earlier point. It is empty at offset 0 if there was none. */
  readonly isStale?: boolean
  /** True if a mirrored partition was saved without a boundary between commits, so that it may split a transaction. */
  readonly maySplitTransaction?: true | undefined
  /** The Unix time at which that first kept it out of a point. It needs feature level 4. */
  readonly withheldSinceMs?: number | undefined
  /** The sources whose dead letters the chains may lack, as the backup's filter names them. It needs feature level 4. */
  readonly omittedSources?: readonly string[] | undefined
}

const EXCLUDED = 1
const HAS_REWRITE = 2
const STALE = 4
const MAY_SPLIT = 8
const WITHHELD = 16
const HAS_OMITTED = 32

/** One slice of an index; see `encodeSliced`. */
export const INDEX_FORMAT: ObjectFormat<readonly PartitionBackup[]> = {
  kind: 'backup-index',
  version: 1,
  write: (writer, partitions) => {
    const writeExtents = extentWriter(writer)
    let topicId = ''
    writeList(writer, partitions, (one) => {
      writer.int8(
        (one.isExcluded ? EXCLUDED : 0) |
          (one.rewrite ? HAS_REWRITE : 0) |
          (one.isStale ? STALE : 0) |
          (one.maySplitTransaction ? MAY_SPLIT : 0) |
          (one.withheldSinceMs === undefined ? 0 : WITHHELD) |
          (one.omittedSources ? HAS_OMITTED : 0)
      )
      writer.string(one.topicId === topicId ? '' : one.topicId)
      topicId = one.topicId
      writer.uvarint(one.partition)
      writer.varlong(one.logStartOffset)
      writer.varlong(one.endOffset)
      writer.varint(one.lastEpoch)
      writer.varlong(one.purgedOffset)
      if (one.withheldSinceMs !== undefined) writer.varlong(one.withheldSinceMs)
      if (one.omittedSources) writeList(writer, one.omittedSources, (source) => writer.string(source))
      for (const chain of chainsOf(one)) {
        writer.varlong(chain.baseOffset)
        writer.varlong(chain.appliedOffset)
        writeExtents(chain.extents)
      }
    })
  },
  read: (reader) => {
    const readExtents = extentReader(reader)
    const readChain = () => ({ baseOffset: reader.varlong(), appliedOffset: reader.varlong(), extents: readExtents() })
    let topicId = ''
    return readList(reader, () => {
      const flags = reader.uint8()
      topicId = reader.string() || topicId
      return {
        topicId,
        partition: reader.uvarint(),
        logStartOffset: reader.varlong(),
        endOffset: reader.varlong(),
        lastEpoch: reader.varint(),
        purgedOffset: reader.varlong(),
        ...((flags & WITHHELD) !== 0 && { withheldSinceMs: reader.varlong() }),
        ...((flags & HAS_OMITTED) !== 0 && { omittedSources: readList(reader, () => reader.string()) }),
        isExcluded: (flags & EXCLUDED) !== 0,
        ...((flags & STALE) !== 0 && { isStale: true }),
        ...((flags & MAY_SPLIT) !== 0 && { maySplitTransaction: true as const }),
        ...readChain(),
        rewrite: flags & HAS_REWRITE ? readChain() : undefined
      }
    })
  }
}

export function partitionKey({ topicId, partition }: Pick<PartitionBackup, 'topicId' | 'partition'>): string {
  return `${topicId}:${partition}`
}

export function chainsOf(backup: PartitionBackup): readonly Chain[] {
  return backup.rewrite === undefined ? [backup] : [backup, backup.rewrite]
}

export function chainEnd({ baseOffset, extents }: Chain): number {
  return extents.at(-1)?.endOffset ?? baseOffset
}
