// Reads a Raft store and checks all of it: every value, a log without gaps that ends where the state record says, the
// snapshot before it, and that nothing is older than the rollback guard's record.

import { ok, refuse, type Result } from '../../src/base/error-code.ts'
import type { KeyValueStore, Logger } from '../../src/ports.ts'
import type { Entry, HardState, Snapshot, VoterState } from '../raft/types.ts'
import { END_KEY, STATE_KEY, decodeEntry, decodeState, entryKey, indexOfKey, type StoreState } from './log-codec.ts'
import type { SnapshotFiles } from './snapshot-files.ts'
import type { GuardRecord } from './rollback-guard.ts'

export interface Loaded {
  readonly hardState: HardState
  readonly voterState: VoterState
  readonly snapshot: Snapshot | undefined
  /** Without gaps, from the oldest entry kept, which may lie before the snapshot's end, to the last. */
  readonly entries: readonly Entry[]
}

/** Entries read at a time, which bounds the memory needed. */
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

/** What the rollback guard records for this state. */
export function guardRecordOf(state: StoreState): GuardRecord {
  const {
    sequence,
    hardState: { term, vote },
    lastIndex,
    lastTerm
  } = state
  return { sequence, term, vote, lastIndex, lastTerm }
}

/** The state record; EMPTY_STATE for a new store. A fault when it is damaged or older than `guard`. */
export async function loadState(kv: KeyValueStore, guard: GuardRecord): Promise<Result<StoreState>> {
  const value = await kv.get(STATE_KEY)
  const decoded = value === undefined ? ok(EMPTY_STATE) : decodeState(value)
  if (!decoded.ok) return decoded
  const wrong = guardFault(guardRecordOf(decoded.value), guard)
  return wrong === undefined ? decoded : refuse('KAFKA_STORAGE_ERROR', wrong)
}

/**
 * The store may be ahead of the guard's record, since a power loss may come between the two writes, but never behind.
 * The sequence number shows this even when the log became shorter, or its last term lower, because a conflicting tail
 * was replaced.
 */
function guardFault(found: GuardRecord, guard: GuardRecord): string | undefined {
  const both = `LevelDB has ${show(found)}, the file witness recorded ${show(guard)}`
  if (found.sequence < guard.sequence) return `it lost writes that this controller had promised: ${both}`
  if (found.term < guard.term) return `its term fell: ${both}`
  const differs =
    found.vote !== guard.vote ||
    found.term !== guard.term ||
    found.lastIndex !== guard.lastIndex ||
    found.lastTerm !== guard.lastTerm
  if (found.sequence === guard.sequence && differs) return `the file witness belongs to another LevelDB: ${both}`
  return undefined
}

function show(record: GuardRecord): string {
  return (
    `write ${record.sequence} (term ${record.term}, vote ${record.vote}, ` +
    `last entry ${record.lastIndex} of term ${record.lastTerm})`
  )
}

/**
 * Reads the entries [state.firstIndex, state.lastIndex]. A fault when one is missing, damaged, surplus or out of order.
 */
export async function loadEntries(kv: KeyValueStore, state: StoreState): Promise<Result<readonly Entry[]>> {
  const entries: Entry[] = []
  let next = state.firstIndex
  let term = state.firstIndex > state.snapshot.index ? state.snapshot.term : undefined
  for (;;) {
    const page = await kv.range(entryKey(next), END_KEY, PAGE_ENTRIES)
    for (const { key, value } of page) {
      const index = indexOfKey(key)
      if (index === undefined) return damaged(`LevelDB holds a foreign key of ${key.length} bytes`)
      if (index > state.lastIndex) return damaged(`entry ${index} lies behind the last one, ${state.lastIndex}`)
      if (index !== next) return damaged(`entry ${next} is missing (the next one found is ${index})`)
      const stored = decodeEntry(index, value)
      if (!stored.ok) return stored
      const { entry, previousTerm } = stored.value
      if (previousTerm !== (term ?? previousTerm)) {
        return damaged(`entry ${index} follows one of term ${previousTerm}, but the one before is of term ${term}`)
      }
      if (entry.term < previousTerm || entry.term > state.hardState.term) {
        return damaged(`entry ${index} is of term ${entry.term}, outside [${previousTerm}, ${state.hardState.term}]`)
      }
      term = entry.term
      entries.push(entry)
      next++
    }
    if (page.length < PAGE_ENTRIES) break
  }
  if (next !== state.lastIndex + 1) return damaged(`entry ${next} is missing, up to the last one, ${state.lastIndex}`)
  const lastTerm = entries.at(-1)?.term ?? state.snapshot.term
  if (lastTerm !== state.lastTerm) {
    return damaged(`the last entry, ${state.lastIndex}, is of term ${lastTerm}, not ${state.lastTerm}`)
  }
  return ok(entries)
}

/**
 * Reads the snapshot before the log. If that is damaged, the previous one is used, provided that the log still reaches
 * back to it. A fault when neither can be used.
 */
export async function loadSnapshot(
  files: SnapshotFiles,
  state: StoreState,
  entries: readonly Entry[],
  logger: Logger
): Promise<Result<Snapshot | undefined>> {
  const wanted = state.snapshot
  if (wanted.index === 0) return state.firstIndex === 1 ? ok(undefined) : damaged('the log has no beginning')
  const termAt = (index: number): number | undefined => entries[index - state.firstIndex]?.term
  if ((termAt(wanted.index) ?? wanted.term) !== wanted.term) {
    return damaged(`entry ${wanted.index} is of term ${termAt(wanted.index)}, its snapshot of term ${wanted.term}`)
  }
  const newest = await files.read(wanted)
  if (newest.ok) return newest
  for (const older of await files.list()) {
    const usable =
      older.index < wanted.index &&
      state.firstIndex <= older.index + 1 &&
      (termAt(older.index) ?? older.term) === older.term
    if (!usable) continue
    const read = await files.read(older)
    if (!read.ok) continue
    logger.warn('snapshot damaged, an older one and the log make up for it', {
      damage: newest.fault.message,
      used: files.pathOf(older)
    })
    return read
  }
  return newest
}

function damaged(what: string) {
  return refuse('KAFKA_STORAGE_ERROR', what)
}
