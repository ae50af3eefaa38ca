// Loads a Raft store and verifies that:
// - every checksum is correct;
// - the log has no gaps and ends at the last index in the state record;
// - the snapshot matches the log;
// - the store contains the latest write that the rollback guard recorded.

import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import type { KeyValueStore, Logger } from '../../src/lib/ports.ts'
import type { LogEntry, HardState, Membership, Snapshot, VoterState } from '../raft/types.ts'
import { END_KEY, STATE_KEY, decodeEntry, decodeState, entryKey, indexOfKey, type StoreState } from './log-codec.ts'
import type { SnapshotFiles } from './snapshot-files.ts'
import type { GuardRecord } from './rollback-guard.ts'

export interface LoadedStore {
  readonly hardState: HardState
  readonly voterState: VoterState
  readonly snapshot: Snapshot | undefined
  /** All stored entries, without gaps. The oldest entries may also be covered by the snapshot. */
  readonly entries: readonly LogEntry[]
}

/** Returns the latest membership in the store, or undefined if the quorum's membership has never changed. */
export function storedMembership({ snapshot, entries }: Omit<LoadedStore, 'voterState'>): Membership | undefined {
  return entries.findLast(({ membership }) => membership !== undefined)?.membership ?? snapshot?.membership
}

/** The number of entries per LevelDB read, which bounds memory use. */
const PAGE_ENTRIES = 64

export const EMPTY_STATE: StoreState = {
  sequence: 0,
  hardState: { term: 0, vote: 0, commit: 0 },
  firstIndex: 1,
  lastIndex: 0,
  lastTerm: 0,
  snapshot: { index: 0, term: 0 },
  voterState: { canVote: false, initialVoters: [] }
}

/** Returns the record that the rollback guard stores for `state`. */
export function guardRecordOf(state: StoreState, recoveryEpoch: number): GuardRecord {
  const {
    sequence,
    hardState: { term, vote },
    lastIndex,
    lastTerm
  } = state
  return { sequence, term, vote, lastIndex, lastTerm, recoveryEpoch }
}

/** Loads the state record, or EMPTY_STATE for a new store. Returns an error if it is corrupt or older than `guard`. */
export async function loadState(kv: KeyValueStore, guard: GuardRecord): Promise<Result<StoreState>> {
  const value = await kv.get(STATE_KEY)
  const decoded = value === undefined ? ok(EMPTY_STATE) : decodeState(value)
  if (!decoded.ok) return decoded
  const problem = guardFault(guardRecordOf(decoded.value, guard.recoveryEpoch), guard)
  return problem === undefined ? decoded : err('KAFKA_STORAGE_ERROR', problem)
}

/**
 * Compares the store with the rollback guard's record, and returns a description of any inconsistency. The store may be
 * ahead of the record, because power can fail between the two writes, but it must never be behind. Sequence numbers are
 * compared instead of indexes, because overwriting conflicting entries can shorten the log.
 */
function guardFault(found: GuardRecord, guard: GuardRecord): string | undefined {
  const both = `LevelDB has ${formatRecord(found)}, but the witness file has ${formatRecord(guard)}`
  if (found.sequence < guard.sequence) return `acknowledged writes were lost: ${both}`
  if (found.term < guard.term) return `the term has decreased: ${both}`
  const differs =
    found.vote !== guard.vote ||
    found.term !== guard.term ||
    found.lastIndex !== guard.lastIndex ||
    found.lastTerm !== guard.lastTerm
  if (found.sequence === guard.sequence && differs)
    return (
      `the file named "witness" belongs to another LevelDB database, ` +
      `because the two disagree about the last write: ${both}`
    )
  return undefined
}

function formatRecord(record: GuardRecord): string {
  return (
    `write ${record.sequence} (term ${record.term}, vote ${record.vote}, ` +
    `last entry ${record.lastIndex} of term ${record.lastTerm})`
  )
}

/**
 * Loads the entries in [state.firstIndex, state.lastIndex]. Returns an error if an entry is missing, corrupt,
 * unexpected or out of order.
 */
export async function loadEntries(kv: KeyValueStore, state: StoreState): Promise<Result<readonly LogEntry[]>> {
  const entries: LogEntry[] = []
  let next = state.firstIndex
  let term = state.firstIndex > state.snapshot.index ? state.snapshot.term : undefined
  for (;;) {
    const page = await kv.range(entryKey(next), END_KEY, PAGE_ENTRIES)
    for (const { key, value } of page) {
      const index = indexOfKey(key)
      if (index === undefined) return corruptionError(`LevelDB contains an unknown key of ${key.length} bytes`)
      if (index > state.lastIndex) return corruptionError(`entry ${index} is beyond the last index ${state.lastIndex}`)
      if (index !== next) return corruptionError(`entry ${next} is missing (the next stored entry is ${index})`)
      const stored = decodeEntry(index, value)
      if (!stored.ok) return stored
      const { entry, previousTerm } = stored.value
      if (previousTerm !== (term ?? previousTerm)) {
        return corruptionError(
          `entry ${index} expects a previous entry of term ${previousTerm}, but that entry has term ${term}`
        )
      }
      if (entry.term < previousTerm || entry.term > state.hardState.term) {
        return corruptionError(
          `entry ${index} has term ${entry.term}, outside [${previousTerm}, ${state.hardState.term}]`
        )
      }
      term = entry.term
      entries.push(entry)
      next++
    }
    if (page.length < PAGE_ENTRIES) break
  }
  if (next !== state.lastIndex + 1)
    return corruptionError(`entry ${next} is missing (the last index is ${state.lastIndex})`)
  const lastTerm = entries.at(-1)?.term ?? state.snapshot.term
  if (lastTerm !== state.lastTerm) {
    return corruptionError(`the last entry, ${state.lastIndex}, has term ${lastTerm}, expected ${state.lastTerm}`)
  }
  return ok(entries)
}

/**
 * Loads the snapshot that the state record refers to. If that snapshot is corrupt, falls back to an older one, provided
 * that the log still has all entries after it. Returns an error if no snapshot is usable.
 */
export async function loadSnapshot(
  files: SnapshotFiles,
  state: StoreState,
  entries: readonly LogEntry[],
  logger: Logger
): Promise<Result<Snapshot | undefined>> {
  const expected = state.snapshot
  if (expected.index === 0)
    return state.firstIndex === 1 ? ok(undefined) : corruptionError('the log is compacted but there is no snapshot')
  const termAt = (index: number): number | undefined => entries[index - state.firstIndex]?.term
  if ((termAt(expected.index) ?? expected.term) !== expected.term) {
    return corruptionError(
      `entry ${expected.index} has term ${termAt(expected.index)}, ` +
        `but the snapshot taken at that index has term ${expected.term}`
    )
  }
  const newest = await files.read(expected)
  if (newest.ok) return newest
  for (const older of await files.list()) {
    const usable =
      older.index < expected.index &&
      state.firstIndex <= older.index + 1 &&
      (termAt(older.index) ?? older.term) === older.term
    if (!usable) continue
    const read = await files.read(older)
    if (!read.ok) continue
    logger.warn('snapshot is corrupt, recovering from an older snapshot and the log', {
      damage: newest.fault.message,
      used: files.pathOf(older)
    })
    return read
  }
  return newest
}

function corruptionError(reason: string) {
  return err('KAFKA_STORAGE_ERROR', reason)
}
