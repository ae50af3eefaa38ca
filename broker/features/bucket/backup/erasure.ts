// Decides when a chain drops the data that its log no longer has. Doing so at once would upload the rest in every round.

import type { Chain } from '../../../../src/lib/archive/backup/partition-index.ts'
import { sequenceOf, type Move } from './extent-mover.ts'
import type { JobSources } from './job-filter.ts'

const TRIMS_PER_RETENTION = 8
/** Further sparse packs are ignored, and a later sweep reports them again. */
const MOVES_MAX = 16

/** What a leader remembers about a chain between rounds. */
export interface ErasureState {
  readonly moves: readonly Move[]
  /** The time and the base offset of the last check for a trim. */
  readonly checkedMs: number
  readonly checkedOffset: number
  readonly trimmedOffset: number
  readonly rewrittenMs: number
  readonly jobSources?: JobSources | undefined
}

export interface ErasureRound {
  /** Monotonic. */
  readonly nowMs: number
  readonly retentionMs: number
  /** The sequence of the oldest retained point. */
  readonly floorSequence: number
  readonly sparse: Move | undefined
}

/** A shorter period would rewrite chains in almost every round. */
export function erasurePeriodMs(retentionMs: number, intervalMs: number): number {
  return Math.max(retentionMs, TRIMS_PER_RETENTION * intervalMs)
}

/** Returns the state with the moves that have become due. With `refreshes`, every extent is compared with the log. */
export function planErasure(
  previous: ErasureState | undefined,
  chain: Chain,
  round: ErasureRound,
  refreshes: boolean
): ErasureState {
  const { baseOffset } = chain
  const { nowMs, retentionMs, sparse } = round
  const state = previous ?? initialState(chain, round)
  const moves = state.moves.filter(({ kind }) => !refreshes || kind !== 'refresh')
  if (refreshes) moves.unshift({ kind: 'refresh', fromOffset: 0 })
  if (sparse !== undefined && moves.length < MOVES_MAX) moves.push(sparse)
  if (nowMs - state.checkedMs < retentionMs / TRIMS_PER_RETENTION || moves.some(({ kind }) => kind === 'trim'))
    return { ...state, moves }
  // Only batches that were already deleted at the last check count, because most extents soon expire as a whole.
  const beforeOffset = state.checkedOffset
  if (beforeOffset !== state.trimmedOffset) moves.push({ kind: 'trim', beforeOffset, fromOffset: 0 })
  return { ...state, moves, checkedMs: nowMs, checkedOffset: baseOffset, trimmedOffset: beforeOffset }
}

/** Everything is due for an old chain, or frequent leader changes would postpone it forever. */
function initialState({ baseOffset, extents }: Chain, { floorSequence, nowMs }: ErasureRound): ErasureState {
  const sinceMs = extents.some((extent) => sequenceOf(extent) <= floorSequence) ? -Infinity : nowMs
  return { moves: [], checkedMs: sinceMs, checkedOffset: baseOffset, trimmedOffset: 0, rewrittenMs: sinceMs }
}
