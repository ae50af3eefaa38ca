// The layout of a broker's quarantine. Each entry is a directory that holds removed log files and a manifest. The
// broker manages an entry by file names alone, so a corrupt manifest does not shorten its lifetime.

import { decodeCheckedJson, encodeCheckedJson } from './checked-json.ts'
import { escapeDeviceName, unescapeName } from './escaped-names.ts'

/** This is not a valid name for a partition directory, so earlier releases ignore it. */
export const QUARANTINE_DIR = 'quarantine'
export const MANIFEST_FILE = 'manifest'
/** An empty file in an entry whose name has a time that the cluster had not agreed on. */
export const UNDATED_FILE = 'undated'

/**
 * The kinds of entries, in the order in which they are deleted to free space:
 *   - `tail`: a torn write, or records that are not known to be committed.
 *   - `replaced`: a corrupt log whose records another replica has.
 *   - `committed`: records that may have been committed, and may exist nowhere else.
 */
export const QUARANTINE_KINDS = ['tail', 'replaced', 'committed'] as const
export type QuarantineKind = (typeof QUARANTINE_KINDS)[number]

export interface EntryName {
  /** The name of the partition directory, or of the first file if the entry belongs to no partition. */
  readonly source: string
  readonly createdMs: number
  readonly kind: QuarantineKind
}

export interface Manifest {
  readonly reason: string
  /** Absent for files that belong to no partition, such as the journal. */
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  /** The removed offsets are [fromOffset, toOffset). A bound is absent if it is unknown. */
  readonly fromOffset?: number | undefined
  readonly toOffset?: number | undefined
}

const VERSION = 0
/** Leaves room for the time and the kind in a file name of 255 bytes. */
const SOURCE_LENGTH_MAX = 220

/** Returns a name such as `orders-3.1767225600000.committed`. */
export function entryName({ source, createdMs, kind }: EntryName): string {
  return escapeDeviceName(`${source.slice(-SOURCE_LENGTH_MAX)}.${createdMs}.${kind}`)
}

export function parseEntryName(name: string): EntryName | undefined {
  const match = /^(.+)\.(\d{1,15})\.([a-z]+)$/.exec(unescapeName(name))
  const kind = QUARANTINE_KINDS.find((one) => one === match?.[3])
  return match === null || kind === undefined ? undefined : { source: match[1]!, createdMs: Number(match[2]), kind }
}

export function encodeManifest(manifest: Manifest): string {
  return encodeCheckedJson(VERSION, manifest)
}

/** Returns undefined if the manifest is corrupt or has an unsupported version. */
export function decodeManifest(text: string): Manifest | undefined {
  return decodeCheckedJson(VERSION, text) as Manifest | undefined
}
