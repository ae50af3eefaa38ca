// Encodes the LevelDB keys and values of the Raft store. Every value includes a CRC-32C, and every entry includes its
// index and term, because LevelDB can return a corrupt value, or the value of another key, without reporting an error.

import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import { readInt64, readUint32, writeInt64 } from '../../src/lib/base/int64.ts'
import { crc32c, isSealed, seal } from '../../src/lib/records/crc32c.ts'
import { decodeMembership, encodeMembership } from '../../src/lib/storage/quorum-membership.ts'
import type { LogEntry, InitialVoter, HardState, SnapshotMeta, VoterState } from '../raft/types.ts'

/**
 * The state record, which holds all Raft state except the log entries. Every write replaces this record in the same
 * atomic batch that stores the entries.
 */
export interface StoreState {
  /** The sequence number of the write that stored this record, starting at 1. */
  readonly sequence: number
  readonly hardState: HardState
  /** The voter state without the store id, which is derived from the directory id. */
  readonly voterState: Omit<VoterState, 'storeId'>
  /** The index of the first stored entry, or `lastIndex` + 1 if the log is empty. */
  readonly firstIndex: number
  readonly lastIndex: number
  readonly lastTerm: number
  /** The index and term of the latest snapshot. The index is 0 if there is no snapshot. */
  readonly snapshot: SnapshotMeta
}

const STATE_KIND = 1
const ENTRY_KIND = 2
const KEY_BYTES = 9

const VERSION = 1
/** The version of an entry that holds a membership instead of data. It is not written below feature level 2. */
const MEMBERSHIP_VERSION = 2
const HEADER_BYTES = 5
const STATE_FIELDS = 11
const STATE_BYTES = HEADER_BYTES + STATE_FIELDS * 8
const ENTRY_OVERHEAD_BYTES = HEADER_BYTES + 24

export const STATE_KEY = key(STATE_KIND, 0)

/** A key that sorts after every key of this store. */
export const END_KEY = key(0xff, 0)

/** Returns the key of the entry at `index`. Keys sort in index order. */
export function entryKey(index: number): Uint8Array {
  return key(ENTRY_KIND, index)
}

function key(kind: number, index: number): Uint8Array {
  const bytes = new Uint8Array(KEY_BYTES)
  bytes[0] = kind
  writeInt64(bytes, index, 1)
  return bytes
}

export interface StoredEntry {
  readonly entry: LogEntry
  /**
   * The term of the previous entry. It is used to detect that LevelDB has mistakenly returned an old version of an
   * overwritten entry. The old version has a valid checksum but does not match the adjacent entries.
   */
  readonly previousTerm: number
}

/** Encodes an entry as a LevelDB value. Copies `entry.data`. */
export function encodeEntry({ entry, previousTerm }: StoredEntry): Uint8Array {
  const payload = entry.membership === undefined ? entry.data : encodeMembership(entry.membership)
  const value = new Uint8Array(ENTRY_OVERHEAD_BYTES + payload.length)
  writeInt64(value, entry.index, HEADER_BYTES)
  writeInt64(value, entry.term, HEADER_BYTES + 8)
  writeInt64(value, previousTerm, HEADER_BYTES + 16)
  value.set(payload, ENTRY_OVERHEAD_BYTES)
  return withChecksum(value, entry.membership === undefined ? VERSION : MEMBERSHIP_VERSION)
}

/** Decodes the entry stored under `index`. Its data is a view of `value`. */
export function decodeEntry(index: number, value: Uint8Array): Result<StoredEntry> {
  const problem = valueFault(value, ENTRY_OVERHEAD_BYTES, MEMBERSHIP_VERSION)
  if (problem !== undefined) return err('KAFKA_STORAGE_ERROR', `entry ${index} ${problem}`)
  const found = readInt64(value, HEADER_BYTES)
  if (found !== index)
    return err('KAFKA_STORAGE_ERROR', `the entry stored under index ${index} has the wrong index ${found}`)
  const term = readInt64(value, HEADER_BYTES + 8)
  const payload = value.subarray(ENTRY_OVERHEAD_BYTES)
  return ok({
    entry:
      value[4] === MEMBERSHIP_VERSION
        ? { index, term, data: new Uint8Array(), membership: decodeMembership(payload) }
        : { index, term, data: payload },
    previousTerm: readInt64(value, HEADER_BYTES + 16)
  })
}

/** Returns the index encoded in an entry key, or undefined for any other key. */
export function indexOfKey(bytes: Uint8Array): number | undefined {
  return bytes.length === KEY_BYTES && bytes[0] === ENTRY_KIND ? readInt64(bytes, 1) : undefined
}

export function encodeState(state: StoreState): Uint8Array {
  const { hardState, snapshot, voterState } = state
  const value = new Uint8Array(STATE_BYTES + voterState.initialVoters.length * 16)
  const fields = [
    state.sequence,
    hardState.term,
    hardState.vote,
    hardState.commit,
    state.firstIndex,
    state.lastIndex,
    state.lastTerm,
    snapshot.index,
    snapshot.term,
    Number(voterState.canVote),
    voterState.initialVoters.length,
    ...voterState.initialVoters.flatMap(({ id, storeId }) => [id, storeId])
  ]
  fields.forEach((field, at) => {
    writeInt64(value, field, HEADER_BYTES + at * 8)
  })
  return withChecksum(value, VERSION)
}

export function decodeState(value: Uint8Array): Result<StoreState> {
  const problem = valueFault(value, STATE_BYTES, VERSION)
  if (problem !== undefined) return err('KAFKA_STORAGE_ERROR', `the hard state ${problem}`)
  const field = (at: number): number => readInt64(value, HEADER_BYTES + at * 8)
  const initialVoters = Array.from(
    { length: (value.length - STATE_BYTES) / 16 },
    (_unset, at): InitialVoter => ({ id: field(STATE_FIELDS + at * 2), storeId: field(STATE_FIELDS + at * 2 + 1) })
  )
  if (initialVoters.length !== field(10)) {
    return err(
      'KAFKA_STORAGE_ERROR',
      `the hard state has ${initialVoters.length} initial voters, expected ${field(10)}`
    )
  }
  return ok({
    sequence: field(0),
    hardState: { term: field(1), vote: field(2), commit: field(3) },
    firstIndex: field(4),
    lastIndex: field(5),
    lastTerm: field(6),
    snapshot: { index: field(7), term: field(8) },
    voterState: { canVote: field(9) === 1, initialVoters }
  })
}

/** Writes the version and the checksum into the header of `value`. */
function withChecksum(value: Uint8Array, version: number): Uint8Array {
  value[4] = version
  return seal(value, 0)
}

function valueFault(value: Uint8Array, minBytes: number, newestVersion: number): string | undefined {
  if (value.length < minBytes) return `has ${value.length} bytes, expected at least ${minBytes}`
  if (!isSealed(value, 0)) {
    const expected = readUint32(value, 0)
    const found = crc32c(value.subarray(4))
    return `has CRC-32C ${found.toString(16)}, expected ${expected.toString(16)}`
  }
  const version = value[4]!
  if (version >= VERSION && version <= newestVersion) return undefined
  return `has version ${version}, but this release supports only versions up to ${newestVersion}`
}
