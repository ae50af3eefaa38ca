// Creates a new version of a manifest. Only the nodes above a changed segment are written; the rest is shared.

import { assert } from '../base/assert.ts'
import type { Random } from '../ports.ts'
import { encodeObject } from './envelope.ts'
import { newTierKey, type TierTarget } from './keys.ts'
import { isValidNode, MANIFEST_NODE, summarize, type LoadNode, type ManifestEntry } from './manifest-node.ts'
import { putObject, type ObjectRef, type ObjectSink } from './object-ref.ts'

/** A full node has about 27 KiB, and three levels hold two million segments. */
const NODE_ENTRIES_MAX = 128

export interface ManifestWriter {
  readonly load: LoadNode
  readonly sink: ObjectSink
  readonly random: Random
  readonly target: TierTarget
  readonly nodeEntriesMax?: number
}

/** A segment or a node, which may be the root. */
export type StoredRange = Pick<ManifestEntry, 'ref' | 'startOffset' | 'endOffset'>

export interface Replacement {
  /** It is not loaded, so it may be lost. */
  readonly entry: StoredRange
  /** Contiguous segments with the offsets of `entry`, of which those before the change's `startOffset` may be absent. */
  readonly segments: readonly ManifestEntry[]
}

export interface ManifestChange {
  readonly replace?: readonly Replacement[]
  /** Existing segments that end at or before this offset are dropped. */
  readonly startOffset?: number
  /** Contiguous segments. The first starts where the manifest ends, unless all existing segments are dropped. */
  readonly append?: readonly ManifestEntry[]
}

/** Resolves with the entry of the new root once all nodes are durable, or with undefined if no segment remains. */
export async function updateManifest(
  writer: ManifestWriter,
  root: ObjectRef | undefined,
  { startOffset = 0, append = [], replace = [] }: ManifestChange
): Promise<ManifestEntry | undefined> {
  let entries = root === undefined ? append : await changedEntries(writer, root, { startOffset, append, replace })
  while (entries.length > 1 || entries[0]?.level === 0) entries = await writeNodes(writer, entries)
  return entries[0]
}

/** Returns the entries of a node after the change. They may be too many for one node, or have a lower level. */
async function changedEntries(
  writer: ManifestWriter,
  node: ObjectRef,
  { append, replace, startOffset }: Required<ManifestChange>
): Promise<readonly ManifestEntry[]> {
  // Several entries can share the index of a damaged segment.
  const replacementOf = ({ key }: ObjectRef, end?: number) =>
    replace.find(({ entry }) => entry.ref.key === key && (end === undefined || entry.endOffset === end))?.segments
  const isKept = (entry: ManifestEntry) => entry.endOffset > startOffset
  const kept = (replacementOf(node) ?? (await writer.load(node))).filter(isKept)
  if (kept.every((entry) => entry.level === 0))
    return [...kept.flatMap((entry) => replacementOf(entry.ref, entry.endOffset) ?? entry).filter(isKept), ...append]
  const entries: ManifestEntry[] = []
  for (const child of kept) {
    const added = child === kept.at(-1) ? append : []
    const within = replace.filter(
      ({ entry }) => entry.startOffset < child.endOffset && entry.endOffset > child.startOffset
    )
    const isUnchanged = added.length + within.length === 0 && child.startOffset >= startOffset
    let changed = isUnchanged
      ? [child]
      : await changedEntries(writer, child.ref, { startOffset, append: added, replace: within })
    while (changed[0]!.level < child.level) changed = await writeNodes(writer, changed)
    entries.push(...changed)
  }
  return entries
}

async function writeNodes(
  { nodeEntriesMax = NODE_ENTRIES_MAX, random, sink, target }: ManifestWriter,
  entries: readonly ManifestEntry[]
): Promise<ManifestEntry[]> {
  assert(isValidNode(entries), 'the segments of a manifest must be contiguous')
  const parents: ManifestEntry[] = []
  for (let at = 0; at < entries.length; at += nodeEntriesMax) {
    const node = entries.slice(at, at + nodeEntriesMax)
    const key = newTierKey(target, random, node[0]!.startOffset, 'node')
    parents.push(summarize(await putObject(sink, key, encodeObject(MANIFEST_NODE, node)), node))
  }
  return parents
}
