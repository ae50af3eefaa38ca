// The form in which a delivery state leaves its cluster, and the digests by which its unchanged parts are recognized.

import { ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { decodeDeliveryState, encodeDeliveryState, listsJobs, PageKind } from '../../../group/share/delivery-state.ts'
import type { SharePage } from '../../../group/share/share-requests.ts'
import { FIRST_CHUNK_PAGE } from '../dead/spilled-index.ts'
import { shortDigest } from './digest.ts'

export interface ExportedState {
  /** Empty if the queue has no position. */
  readonly bytes: Uint8Array
  /** It also changes with the pages, because a state has their checksums. */
  readonly digest: number
}

const exported = new WeakMap<Uint8Array, Result<ExportedState>>()
/** The content of a page belongs to one kind and number. */
const pageDigests = new WeakMap<Uint8Array, number>()

/**
 * Removes what has a meaning only in this cluster: locks, the leader epoch, the steps of redrives, and losses that are
 * yet to be recorded. A running job thus becomes ready without losing an attempt, unless it has been canceled.
 */
export function exportState(stored: Uint8Array): Result<ExportedState> {
  return getOrCreate(exported, stored, () => {
    if (stored.length === 0) return ok(withDigest(stored))
    const state = decodeDeliveryState(stored)
    if (!state.ok) return state
    const unfinished = state.value.unfinished.flatMap((range) =>
      range.isCanceled === true ? [] : [{ ...range, lock: undefined }]
    )
    const pages = state.value.pages?.filter(listsJobs) ?? []
    return ok(
      withDigest(encodeDeliveryState({ ...state.value, unfinished, pages, leaderEpoch: -1, losses: undefined }, 1))
    )
  })
}

export function withDigest(bytes: Uint8Array): ExportedState {
  return { bytes, digest: shortDigest('', bytes) }
}

export function pageDigest({ content, kind, number }: SharePage): number {
  return getOrCreate(pageDigests, content, () => shortDigest(`${kind} ${number} `, content))
}

/** True for a page that maps dead or redriven jobs to their letters. */
export function isLetterPage({ kind, number }: SharePage): boolean {
  return kind === PageKind.redriven || (kind === PageKind.dead && number < FIRST_CHUNK_PAGE)
}
