// A replica's copy of the transaction outcomes that it missed while its topic was deleted. It outlives a recovery of the
// metadata, which can lose the originals. The functions take a partition directory, and reject with DiskError.

import type { Disk, Logger } from '../../../src/lib/ports.ts'
import { decodeCheckedJson, encodeCheckedJson } from '../../../src/lib/storage/checked-json.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'

const FILE = 'missed-markers'
const VERSION = 0

/** See `MissedMarker` in the metadata. */
export interface StoredMarker {
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  readonly partitions: readonly number[]
  readonly leaderEpoch: number
  readonly joinedEpochs?: readonly number[]
}

interface Dependencies {
  readonly disk: Disk
  readonly logger: Logger
}

export async function readMissedMarkers({ disk, logger }: Dependencies, dir: string): Promise<readonly StoredMarker[]> {
  const path = `${dir}/${FILE}`
  const text = await readTextOrEmpty(disk, path)
  if (text === undefined) return []
  const content = decodeCheckedJson(VERSION, text) as { readonly markers: readonly StoredMarker[] } | undefined
  if (content === undefined) logger.error('ignoring a corrupt copy of transaction outcomes', { path })
  return content?.markers ?? []
}

/** Keeps the stored markers first, because the metadata may have lost them. */
export async function addMissedMarkers(
  deps: Dependencies,
  dir: string,
  markers: readonly StoredMarker[]
): Promise<void> {
  if (markers.length === 0) return
  const stored = await readMissedMarkers(deps, dir)
  const known = new Set(stored.map(keyOf))
  const added = markers.filter((marker) => !known.has(keyOf(marker)))
  if (added.length === 0) return
  await writeSmallFile(deps.disk, `${dir}/${FILE}`, encodeCheckedJson(VERSION, { markers: [...stored, ...added] }))
}

function keyOf({ coordinatorEpoch, leaderEpoch, producerId }: StoredMarker): string {
  return `${producerId} ${coordinatorEpoch} ${leaderEpoch}`
}
