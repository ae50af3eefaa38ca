// Makes the store of a stopped controller the seed of a new quorum, after a majority has lost its disks.
//
// A recovery has a RECOVERY EPOCH, a number above every term and index of the old quorum; it is 0 in a quorum that was
// never recovered. The seed's log becomes one snapshot with that number as its term and index, and the seed gives up
// its vote, so that it bootstraps with empty stores as in a first start (raft/bootstrap.ts). recovery-gate.ts keeps
// stores of different recovery epochs apart.

import { weirError } from '../src/base/error-code.ts'
import { decodeRecord, splitRecords } from '../src/metadata/codec.ts'
import { MetadataDelta } from '../src/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../src/metadata/image.ts'
import { RECOVERY_GAP } from '../src/metadata/recovered-partition.ts'
import { decodeSnapshot, encodeSnapshot } from '../src/metadata/snapshot.ts'
import { recoveredImage } from './state/recovered-metadata.ts'
import { identityPathIn } from './store/directory-identity.ts'
import type { Loaded } from './store/load-store.ts'
import type { RaftStoreOptions } from './store/open-store.ts'
import { RaftStore } from './store/raft-store.ts'

export { votersHash } from './raft-transport.ts'

/** The start of 2025, in seconds since the Unix epoch. */
const CLOCK_ZERO = 1_735_689_600
/** Leader epochs have 31 bits. A wrong clock must not use them up, nor a recovery leave too few. */
const CLOCK_MAX = 1_000_000_000
const EPOCH_MAX = 2_000_000_000

export interface RecoveryPlan {
  readonly lastIndex: number
  readonly lastTerm: number
  readonly recoveryEpoch: number
  /** The metadata after the last entry. */
  readonly image: MetadataImage
}

/**
 * Holds the directory's lock while it asks `confirm`, and changes nothing unless that says true. After a crash the
 * store is as it was, or recovered, or it refuses to start until this has run again. Rejects as `RaftStore.open` does,
 * and with INVALID_REQUEST when there is nothing to recover from.
 */
export async function recoverQuorum(
  options: RaftStoreOptions,
  wallMs: number,
  confirm: (plan: RecoveryPlan) => Promise<boolean>
): Promise<RecoveryPlan & { readonly recovered: boolean }> {
  const empty = weirError(
    'INVALID_REQUEST',
    `data.dir ${options.dir} holds no metadata`,
    'run this on a controller that has kept its disk'
  )
  if (!(await options.disk.exists(identityPathIn(options.dir)))) throw empty
  const store = await RaftStore.open({ ...options, forRecovery: true })
  try {
    // Fail on a full volume, and do not wait for space.
    store.stopWaiting()
    const image = imageOf(store.loaded)
    if (image.clusterId === '') throw empty
    const { index, term } = store.loaded.entries.at(-1) ?? store.loaded.snapshot!
    const epoch = nextEpoch(Math.max(index, store.saved.term, store.recoveryEpoch), wallMs)
    const plan = { lastIndex: index, lastTerm: term, recoveryEpoch: epoch, image }
    const recovered = await confirm(plan)
    if (recovered) await store.becomeSeed(epoch, encodeSnapshot(recoveredImage(image, epoch)))
    return { ...plan, recovered }
  } finally {
    await store.close()
  }
}

/** Applies all entries: those behind the saved commit index may have been committed as well. */
function imageOf({ snapshot, entries }: Loaded): MetadataImage {
  let image = snapshot === undefined ? EMPTY_IMAGE : decodeSnapshot(snapshot.data, snapshot.index)
  for (const { index, data } of entries) {
    if (index <= image.offset) continue
    const delta = new MetadataDelta(image)
    for (const record of splitRecords(data)) delta.replay(decodeRecord(record))
    image = delta.apply(index)
  }
  return image
}

/** The clock tells apart two recoveries that do not know of each other, as from two survivors of one quorum. */
function nextEpoch(highest: number, wallMs: number): number {
  const epoch = Math.max(highest + RECOVERY_GAP, Math.min(Math.floor(wallMs / 1000) - CLOCK_ZERO, CLOCK_MAX))
  if (epoch <= EPOCH_MAX) return epoch
  throw weirError(
    'INVALID_REQUEST',
    `a recovery would need epoch ${epoch}, and the highest is ${EPOCH_MAX}`,
    'copy the records to a new cluster while the brokers run'
  )
}
