// Recovers the quorum after a majority of controllers have lost their disks. The Raft store of one stopped controller,
// called the seed store, provides the initial state of a new quorum.
//
// Each recovery has a RECOVERY EPOCH, which is a number above every term and index of the old quorum. It is 0 in a
// quorum that has never been recovered. The log in the seed store is replaced by a snapshot with the epoch as its term
// and index. The other controllers restart with empty stores. The seed store is marked as non-voting, so all
// controllers bootstrap together as they do in a new cluster (see controller/raft/bootstrap.ts). recovery-gate.ts
// prevents communication between controllers with different recovery epochs.
//
// If the membership has ever changed, the `controllers` setting may be stale, and the other controllers run with
// `quorum.join`, so they would not bootstrap. The seed then becomes the only voter, and the others are added to it.

import { isWildcard } from '../../src/lib/base/address.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { decodeRecord, splitRecords } from '../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { RECOVERY_GAP } from '../../src/lib/metadata/recovered-partition.ts'
import { epochCeiling } from '../../src/lib/metadata/restore.ts'
import { decodeSnapshotWithHistory, encodeSnapshot } from '../../src/lib/metadata/snapshot.ts'
import type { NodeEndpoint } from '../../src/lib/rpc/messages.ts'
import { MetadataHistory } from '../history/metadata-history.ts'
import { recoveredImage } from '../state/recovered-metadata.ts'
import { identityPathIn } from '../store/directory-identity.ts'
import { storedMembership, type LoadedStore } from '../store/load-store.ts'
import type { RaftStoreOptions } from '../store/open-store.ts'
import { RaftStore } from '../store/raft-store.ts'

export { ownAddress } from './quorum-members.ts'
export { votersHash } from './raft-handshake.ts'

/** The start of 2025, in seconds since the Unix epoch. */
const CLOCK_ZERO = 1_735_689_600
/**
 * The recovery epoch is derived in part from the clock. `CLOCK_MAX` limits the value taken from the clock, and
 * `EPOCH_MAX` limits the epoch itself. The recovery epoch becomes a leader epoch, which has only 31 bits. These limits
 * prevent an overflow even if the clock is wrong or the quorum is recovered many times.
 */
const CLOCK_MAX = 1_000_000_000
const EPOCH_MAX = 2_000_000_000

export interface RecoveryOptions extends RaftStoreOptions {
  /** The configured address of this controller. If it is empty, the stored address is used, or else `listen`. */
  readonly address?: string
  readonly listen?: string
}

export interface RecoveryPlan {
  readonly lastIndex: number
  readonly lastTerm: number
  readonly recoveryEpoch: number
  /** The metadata that results from applying all entries in the log. */
  readonly image: MetadataImage
  /** Set if this controller becomes the only voter of the new quorum. */
  readonly soleVoter: NodeEndpoint | undefined
}

/**
 * Recovers the quorum from the store in `options.dir`. Calls `confirm` while holding the directory lock, and changes
 * nothing unless `confirm` resolves with true.
 *
 * After a crash, the store is in one of three states: unchanged, fully recovered, or unusable until the recovery is run
 * again. Rejects with the same errors as `RaftStore.open`, and with INVALID_REQUEST if the store has no metadata.
 */
export async function recoverQuorum(
  options: RecoveryOptions,
  wallMs: number,
  confirm: (plan: RecoveryPlan) => Promise<boolean>
): Promise<RecoveryPlan & { readonly recovered: boolean }> {
  const empty = weirError(
    'INVALID_REQUEST',
    `data.dir ${options.dir} contains no metadata`,
    'run this command on a controller that still has its data; if none has, restore a backup with --from'
  )
  if (!(await options.disk.exists(identityPathIn(options.dir)))) throw empty
  const store = await RaftStore.open({ ...options, forRecovery: true })
  try {
    // If the disk is full, fail instead of waiting for space.
    store.stopWaiting()
    const { image, history } = stateOf(store.loaded)
    if (image.clusterId === '') throw empty
    const { index, term } = store.loaded.entries.at(-1) ?? store.loaded.snapshot!
    const epoch = nextEpoch(Math.max(index, epochCeiling(image), store.saved.term, store.recoveryEpoch), wallMs)
    const soleVoter = soleVoterOf(options, store.loaded, image)
    const plan = { lastIndex: index, lastTerm: term, recoveryEpoch: epoch, image, soleVoter }
    const recovered = await confirm(plan)
    if (supports(image, 'history')) {
      history.add(wallMs, { cause: 'quorum-recovery' }, [{ type: 'quorum-recovered', controller: options.nodeId }])
    }
    if (recovered)
      await store.becomeSeed(epoch, encodeSnapshot(recoveredImage(image, epoch), history.records()), soleVoter)
    return { ...plan, recovered }
  } finally {
    await store.close()
  }
}

/** Returns this controller if it must become the only voter, or undefined if the configured controllers bootstrap. */
export function soleVoterOf(
  options: RecoveryOptions,
  loaded: LoadedStore | undefined,
  image: MetadataImage
): NodeEndpoint | undefined {
  const { nodeId: id, join } = options
  const membership = loaded && storedMembership(loaded)
  if (membership === undefined && join !== true) return undefined
  const tooOld = checkFeatureLevel(image, FEATURE_LEVELS.quorumMembership, 'recovering with quorum.join')
  if (membership === undefined && tooOld !== undefined) {
    throw weirError('INVALID_CONFIG', tooOld.message, 'remove quorum.join from the configuration of every controller')
  }
  const address =
    options.address || (membership?.members.find((member) => member.id === id)?.address ?? options.listen ?? '')
  if (address !== '' && !isWildcard(address)) return { id, address }
  throw weirError(
    'INVALID_CONFIG',
    `the address of controller ${id} is unknown`,
    'set `advertised` to the host:port at which the other nodes reach this controller'
  )
}

/** Applies all entries, including those after the saved commit index, because they may have been committed too. */
function stateOf({ snapshot, entries }: LoadedStore): { image: MetadataImage; history: MetadataHistory } {
  const initial = snapshot && decodeSnapshotWithHistory(snapshot.data, snapshot.index)
  const history = new MetadataHistory(initial?.history)
  let image = initial?.image ?? EMPTY_IMAGE
  for (const { index, data } of entries) {
    if (index <= image.offset) continue
    const delta = new MetadataDelta(image)
    const records = splitRecords(data).map(decodeRecord)
    for (const record of records) delta.replay(record)
    image = delta.apply(index)
    history.apply(records, delta.base, image)
  }
  return { image, history }
}

/**
 * Chooses the recovery epoch. It is based on the clock, so that independent recoveries get different epochs, for
 * example if two surviving controllers are each recovered.
 */
export function nextEpoch(highest: number, wallMs: number): number {
  const epoch = Math.max(highest + RECOVERY_GAP, Math.min(Math.floor(wallMs / 1000) - CLOCK_ZERO, CLOCK_MAX))
  if (epoch <= EPOCH_MAX) return epoch
  throw weirError(
    'INVALID_REQUEST',
    `the recovery would need epoch ${epoch}, but the maximum is ${EPOCH_MAX}`,
    'copy the records to a new cluster while the brokers are still running'
  )
}
