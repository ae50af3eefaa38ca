// Detects that LevelDB has lost synced writes. LevelDB can do so silently: with a truncated MANIFEST, for example, it
// opens with fewer keys. A separate file named `witness` records the latest write, and a store that is older than this
// record must not vote.

import { assert } from '../../src/lib/base/assert.ts'
import { readInt32, readInt64, readUint32, writeInt32, writeInt64 } from '../../src/lib/base/int64.ts'
import { DiskError, type Disk, type DiskFile } from '../../src/lib/ports.ts'
import { isSealed, seal } from '../../src/lib/records/crc32c.ts'
import { writeSmallFile } from '../../src/lib/storage/small-file.ts'
import { corruptStateError } from './corrupt-state.ts'

const SLOT_BYTES = 512
/** The distance between the two slots. Each slot has its own page, so a torn write corrupts at most one of them. */
const SLOT_STRIDE = 4096
const FILE_BYTES = SLOT_STRIDE + SLOT_BYTES
const MAGIC = 0x57495431
const VERSION = 1
const CRC_AT = SLOT_BYTES - 4

/** Describes the latest durable write, which LevelDB must contain. All fields are 0 before the first write. */
export interface GuardRecord {
  /** The sequence number of the write, which increases with every write to the store. */
  readonly sequence: number
  readonly term: number
  /** See `HardState.vote`. */
  readonly vote: number
  readonly lastIndex: number
  readonly lastTerm: number
  /** The recovery epoch that `meta.properties` had at the time of the write. Releases before 0.4 always write 0. */
  readonly recoveryEpoch: number
}

export class RollbackGuard {
  readonly #file: DiskFile
  readonly #slot = new Uint8Array(SLOT_BYTES)
  #current: GuardRecord
  /** The slot that holds `#current`. The next record is written to the other slot. */
  #at: 0 | 1

  private constructor(file: DiskFile, current: GuardRecord, at: 0 | 1) {
    this.#file = file
    this.#current = current
    this.#at = at
  }

  /**
   * Opens the file that tracks the latest write, or returns undefined if it does not exist. The file has two slots for
   * records. Rejects with KAFKA_STORAGE_ERROR if both slots are corrupt, and with DiskError if the disk fails.
   */
  static async open(disk: Disk, dir: string): Promise<RollbackGuard | undefined> {
    let file: DiskFile
    try {
      file = await disk.open(guardPathIn(dir), { create: false })
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ENOENT') return undefined
      throw error
    }
    try {
      const slots = [await readSlot(file, 0), await readSlot(file, 1)] as const
      const at = (slots[1]?.sequence ?? -1) > (slots[0]?.sequence ?? -1) ? 1 : 0
      const current = slots[at]
      if (current === undefined) {
        throw corruptStateError(
          dir,
          `both slots of ${guardPathIn(dir)} are corrupt, so lost votes or log entries cannot be detected`
        )
      }
      const guard = new RollbackGuard(file, current, at)
      // Rewrite and sync the slot that was just read, because it may exist only in the page cache. This slot must be
      // durable before the next write replaces the contents of the other slot.
      await guard.#put(current, at)
      return guard
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** Atomically creates the file that tracks the latest write. The store must be empty. */
  static async create(disk: Disk, dir: string, none: GuardRecord): Promise<RollbackGuard> {
    const bytes = new Uint8Array(FILE_BYTES)
    encodeSlot(bytes.subarray(0, SLOT_BYTES), none)
    await writeSmallFile(disk, guardPathIn(dir), bytes)
    const opened = await RollbackGuard.open(disk, dir)
    assert(opened !== undefined, 'the witness file must exist after it was written')
    return opened
  }

  get current(): GuardRecord {
    return this.#current
  }

  /**
   * Writes `next`, which must have a higher sequence number, and resolves when it is durable. After a rejection
   * (DiskError), the guard must not be used again.
   */
  async write(next: GuardRecord): Promise<void> {
    assert(
      next.sequence > this.#current.sequence,
      () => `the new sequence number ${next.sequence} must be greater than the current one (${this.#current.sequence})`
    )
    const at = this.#at === 0 ? 1 : 0
    await this.#put(next, at)
    this.#current = next
    this.#at = at
  }

  async #put(record: GuardRecord, at: 0 | 1): Promise<void> {
    encodeSlot(this.#slot, record)
    this.#file.writeNow([this.#slot], at * SLOT_STRIDE)
    await this.#file.sync()
  }

  close(): Promise<void> {
    return this.#file.close()
  }
}

export function guardPathIn(dir: string): string {
  return `${dir}/witness`
}

function encodeSlot(into: Uint8Array, record: GuardRecord): void {
  into.fill(0)
  writeInt32(into, MAGIC, 0)
  writeInt32(into, VERSION, 4)
  writeInt64(into, record.sequence, 8)
  writeInt64(into, record.term, 16)
  writeInt64(into, record.vote, 24)
  writeInt64(into, record.lastIndex, 32)
  writeInt64(into, record.lastTerm, 40)
  writeInt64(into, record.recoveryEpoch, 48)
  seal(into, CRC_AT, into.subarray(0, CRC_AT))
}

async function readSlot(file: DiskFile, at: 0 | 1): Promise<GuardRecord | undefined> {
  const slot = new Uint8Array(SLOT_BYTES)
  const read = await file.read(slot, at * SLOT_STRIDE)
  const isValid =
    read === SLOT_BYTES &&
    readUint32(slot, 0) === MAGIC &&
    readInt32(slot, 4) === VERSION &&
    isSealed(slot, CRC_AT, slot.subarray(0, CRC_AT))
  if (!isValid) return undefined
  return {
    sequence: readInt64(slot, 8),
    term: readInt64(slot, 16),
    vote: readInt64(slot, 24),
    lastIndex: readInt64(slot, 32),
    lastTerm: readInt64(slot, 40),
    recoveryEpoch: readInt64(slot, 48)
  }
}
