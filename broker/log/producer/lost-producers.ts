// Records that a log was replayed without a snapshot of its deleted batches, until another replica has supplied their
// producers. The marker file is needed because the snapshots that are written in the meantime look complete.

import { isOutOfSpace } from '../../../src/lib/ports.ts'
import { LOST_PRODUCERS_FILE } from '../../../src/lib/storage/file-names.ts'
import type { LogLocation } from '../clear-marker.ts'
import type { ProducerState } from './producer-state.ts'

/** A full disk is tolerated, because the log must open for retention to free space. Rejects with DiskError. */
export async function markProducersLost({ dir, disk }: LogLocation, producers: ProducerState): Promise<void> {
  if (producers.lacksDeletedBatches) return
  producers.lacksDeletedBatches = true
  try {
    await disk.createNow(`${dir}/${LOST_PRODUCERS_FILE}`).close()
    await disk.syncDir(dir)
  } catch (error) {
    if (!isOutOfSpace(error)) throw error
  }
}

/** Rejects with DiskError. */
export async function markProducersRepaired({ dir, disk }: LogLocation, producers: ProducerState): Promise<void> {
  // The removal of incomplete snapshots must be durable first.
  await disk.syncDir(dir)
  await disk.remove(`${dir}/${LOST_PRODUCERS_FILE}`)
  producers.lacksDeletedBatches = false
  producers.isAwaitingRepair = false
}
