// Ties a replica's eligibility to its data directory, so that a broker that once starts without its volume loses nothing.
// Entries exist only while the partition has no leader (see `withChange`), so nothing is committed without them.

import { eligibleOf, type PartitionImage } from '../../../src/lib/metadata/image.ts'
import type { DisplacedReplica } from '../../../src/lib/metadata/records.ts'
import { completeReplicas } from '../eligibility.ts'
import type { PartitionUpdate } from './facts.ts'

/** The most epochs of one entry. It gains two whenever its directory returns and leaves again without an election. */
const EPOCHS_MAX = 16

/** The data directories of a broker's previous and new registration. */
export interface DirectoryChange {
  /** The previous directory, if the new one is a replacement or an older copy. */
  readonly left?: Omit<DisplacedReplica, 'brokerId'> | undefined
  /** A directory that has lost its epoch could be any copy, so it regains no eligibility. */
  readonly arrived: { readonly directoryId: string; readonly epoch: number | undefined }
}

/**
 * Completes `removal`, the change that a broker's registration makes otherwise. An entry stays after its directory has
 * returned, because a registration that needs several Raft entries is evaluated again.
 */
export function withDirectoryChange(
  old: PartitionImage,
  brokerId: number,
  { arrived, left }: DirectoryChange,
  removal: PartitionUpdate | undefined
): PartitionUpdate | undefined {
  if ((removal?.leader ?? old.leader) !== -1) return removal
  const { displaced = [] } = old
  const own = displaced.find((one) => one.brokerId === brokerId)
  const isComplete = completeReplicas(old).includes(brokerId)
  if (own?.directoryId === arrived.directoryId && own.epochs.some((epoch) => epoch === arrived.epoch)) {
    return isComplete ? undefined : { eligible: [...eligibleOf(old), brokerId] }
  }
  if (!isComplete || left === undefined) return removal
  // The directory may still store the epoch of an earlier registration. Nothing has been committed since then.
  const earlier = own?.directoryId === left.directoryId ? own.epochs.filter((one) => !left.epochs.includes(one)) : []
  const entry = { brokerId, ...left, epochs: [...earlier, ...left.epochs].slice(-EPOCHS_MAX) }
  return { ...removal, displaced: [...displaced.filter((one) => one !== own), entry] }
}
