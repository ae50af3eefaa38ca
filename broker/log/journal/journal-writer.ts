// Builds frames and writes them to the two journal files. One file is written while the logs that have entries in the
// other one are synced, and then they swap roles. A file grows on demand and is overwritten from then on, because a
// write that does not change the file size need not wait for the file system's own journal.

import { alignedBuffer } from '../../../src/lib/base/aligned-buffer.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { DiskError, type Disk, type DiskFile, type WriteThroughFile } from '../../../src/lib/ports.ts'
import { JOURNAL_FILES } from '../../../src/lib/storage/file-names.ts'
import {
  BLOCK_BYTES,
  entryHeaderBytes,
  FRAME_BYTES_MAX,
  FRAME_HEADER_BYTES,
  roundUpToBlock,
  sealFrame,
  writeEntryHeader,
  type EntryTarget
} from '../../../src/lib/storage/journal-format.ts'
import type { FreeSpace } from '../directory/free-space.ts'

/** A write that grows a file also preallocates as many bytes as the file has, up to this limit. */
const PREALLOCATION_BYTES_MAX = 1024 * 1024
/** A journal file may use at most this fraction of the spare disk space. */
const SPARE_FRACTION_MAX = 1 / 8

export interface JournalWriterDependencies {
  readonly dir: string
  readonly disk: Disk
  /** The maximum size of both files together (log.journal.bytes). */
  readonly bytesMax: number
  readonly space: Pick<FreeSpace, 'spareBytes' | 'recordWrite'>
}

/** A range of a segment file that is to be copied into the journal. */
export interface SegmentRange extends EntryTarget {
  readonly file: Pick<DiskFile, 'readNow'>
  readonly length: number
}

export class JournalWriter {
  readonly #deps: JournalWriterDependencies
  readonly #files: readonly WriteThroughFile[]
  readonly #sizes = JOURNAL_FILES.map(() => 0)
  readonly #frame: Uint8Array
  #frameBytes = FRAME_HEADER_BYTES
  #file = 0
  #position = 0
  #write: Promise<void> = Promise.resolve()
  /** False if the file system does not support direct I/O. */
  readonly isDirect: boolean

  private constructor(deps: JournalWriterDependencies, files: readonly WriteThroughFile[], isDirect: boolean) {
    this.#deps = deps
    this.#files = files
    this.#frame = alignedBuffer(Math.min(FRAME_BYTES_MAX, roundUpToBlock(deps.bytesMax)))
    this.isDirect = isDirect
  }

  /** Creates the journal files. Their directory entries are not durable yet. Rejects with DiskError. */
  static async create(deps: JournalWriterDependencies): Promise<JournalWriter> {
    const { dir, disk } = deps
    const files: WriteThroughFile[] = []
    let isDirect = true
    try {
      for (const name of JOURNAL_FILES) {
        const direct = await disk.createDirect?.(`${dir}/${name}`)
        isDirect &&= direct !== undefined
        files.push(direct ?? syncingFile(await disk.open(`${dir}/${name}`, { create: true })))
      }
    } catch (error) {
      await Promise.allSettled(files.map((file) => file.close()))
      throw error
    }
    return new JournalWriter(deps, files, isDirect)
  }

  /** The index of the file that is being written. */
  get file(): number {
    return this.#file
  }
  /** The bytes written to that file since it was last recycled. */
  get position(): number {
    return this.#position
  }
  /** The used fraction of the size up to which that file may grow. */
  get fill(): number {
    return this.#position / Math.max(this.fileBytesMax, 1)
  }
  /** The size of both files. */
  get sizeBytes(): number {
    return this.#sizes[0]! + this.#sizes[1]!
  }
  /** The size up to which the current file may grow. */
  get fileBytesMax(): number {
    const { bytesMax, space } = this.#deps
    const size = this.#sizes[this.#file]!
    const affordable = space.spareBytes < 0 ? Infinity : (space.spareBytes + size) * SPARE_FRACTION_MAX
    return Math.max(size, Math.floor(Math.min(bytesMax / JOURNAL_FILES.length, affordable) / BLOCK_BYTES) * BLOCK_BYTES)
  }

  /** Returns true if the next frame has room for one more entry with `length` bytes of the log `name`. */
  fits(name: string, length: number): boolean {
    const frameBytes = this.#frameBytes + entryHeaderBytes(name) + length
    return frameBytes <= this.#frame.length && this.#position + frameBytes <= this.fileBytesMax
  }

  /** Adds an entry to the next frame. No write may be in progress. Throws DiskError if the range cannot be read. */
  add(range: SegmentRange): void {
    const { file, length, name, position } = range
    const at = this.#frameBytes + entryHeaderBytes(name)
    assert(this.fits(name, length), 'the entry must fit into the frame')
    if (file.readNow(this.#frame.subarray(at, at + length), position) < length) {
      throw new DiskError('EIO', name, `a segment of ${name} ends before position ${position + length}`)
    }
    writeEntryHeader(this.#frame, this.#frameBytes, range, length)
    this.#frameBytes = at + length
  }

  /** Writes the next frame, and resolves once it is durable. Rejects with DiskError, and no write may follow then. */
  write(id: string, sequence: number): Promise<void> {
    const frameBytes = this.#frameBytes
    const position = this.#position
    const size = this.#sizes[this.#file]!
    const end = position + roundUpToBlock(frameBytes)
    const grownSize = Math.min(end + Math.min(end, PREALLOCATION_BYTES_MAX), position + this.#frame.length)
    const writeEnd = end <= size ? end : Math.max(end, Math.min(grownSize, this.fileBytesMax))
    sealFrame(this.#frame.subarray(0, frameBytes), id, sequence)
    this.#frame.fill(0, frameBytes, writeEnd - position)
    this.#frameBytes = FRAME_HEADER_BYTES
    this.#position = end
    this.#sizes[this.#file] = Math.max(size, writeEnd)
    this.#deps.space.recordWrite(Math.max(writeEnd - size, 0))
    this.#write = this.#files[this.#file]!.write(this.#frame.subarray(0, writeEnd - position), position)
    return this.#write
  }

  /** Continues at the start of the other file, all of whose frames must be obsolete. */
  switchFile(): void {
    this.#file = 1 - this.#file
    this.#position = 0
  }

  /** Waits for the write in progress, closes the files, and optionally deletes the other file. Never rejects. */
  async close(removesOtherFile: boolean): Promise<void> {
    const { dir, disk } = this.#deps
    await Promise.allSettled([this.#write])
    await Promise.allSettled(this.#files.map((file) => file.close()))
    if (removesOtherFile) await disk.remove(`${dir}/${JOURNAL_FILES[1 - this.#file]!}`).catch(noop)
  }
}

/** The fallback for file systems without direct I/O. */
function syncingFile(file: DiskFile): WriteThroughFile {
  return {
    write: async (bytes, position) => {
      file.writeNow([bytes], position)
      await file.sync()
    },
    close: () => file.close()
  }
}
