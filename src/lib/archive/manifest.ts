// Searches a partition's manifest. A search reads about one node per level, however many segments there are. Every
// function rejects with the errors of `load`.

import type { TierKey } from './keys.ts'
import type { LoadNode, ManifestEntry } from './manifest-node.ts'
import type { ObjectRef } from './object-ref.ts'

export interface FoundSegment extends ManifestEntry {
  /** The size of all earlier segments of the manifest. */
  readonly bytesBefore: number
}

/** Selects segments. If it accepts a segment, it must also accept the entries of the nodes above that segment. */
export type EntryFilter = (entry: ManifestEntry, bytesBefore: number) => boolean

/** Yields the matching segments in offset order. */
export async function* segmentsOf(
  load: LoadNode,
  root: ObjectRef,
  matches: EntryFilter = () => true,
  bytesBeforeRoot = 0
): AsyncGenerator<FoundSegment, undefined> {
  let bytesBefore = bytesBeforeRoot
  for (const entry of await load(root)) {
    if (matches(entry, bytesBefore)) {
      if (entry.level === 0) yield { ...entry, bytesBefore }
      else yield* segmentsOf(load, entry.ref, matches, bytesBefore)
    }
    bytesBefore += entry.bytes
  }
}

export async function firstSegment(
  load: LoadNode,
  root: ObjectRef,
  matches: EntryFilter
): Promise<FoundSegment | undefined> {
  return (await segmentsOf(load, root, matches).next()).value
}

/** Returns the first segment that ends after `offset`. */
export function segmentAt(load: LoadNode, root: ObjectRef, offset: number): Promise<FoundSegment | undefined> {
  return firstSegment(load, root, (entry) => entry.endOffset > offset)
}

/** True if the manifest needs the object. */
export async function isReachable(load: LoadNode, root: ObjectRef, object: TierKey): Promise<boolean> {
  return root.key === object.ownerKey || (await entryOf(load, root, object)) !== undefined
}

/** Finds the entry of an object below `root`. A key has its object's start offset, so only one path is searched. */
export async function entryOf(load: LoadNode, root: ObjectRef, object: TierKey): Promise<ManifestEntry | undefined> {
  const entry = (await load(root)).find(({ endOffset }) => endOffset > object.startOffset)
  if (entry === undefined || entry.startOffset > object.startOffset) return undefined
  if (entry.ref.key === object.ownerKey) return entry
  return entry.level === 0 ? undefined : entryOf(load, entry.ref, object)
}
