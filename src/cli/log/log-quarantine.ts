// Implements `weir log quarantine`, which lists the entries of a broker's quarantine.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'

import { isProcessDir, isScannedDir } from '../../lib/storage/process-dirs.ts'
import {
  decodeManifest,
  MANIFEST_FILE,
  parseEntryName,
  QUARANTINE_DIR,
  type Manifest,
  type QuarantineKind
} from '../../lib/storage/quarantine-format.ts'

export interface QuarantineEntry extends Manifest {
  readonly path: string
  readonly kind: QuarantineKind
  readonly createdMs: number
  readonly bytes: number
}

const NO_MANIFEST: Manifest = { reason: 'unknown: the manifest is missing or corrupt' }

/** Returns the entries at or below `dir`, oldest first. Errors from node:fs are propagated. */
export function quarantineEntries(dir: string): readonly QuarantineEntry[] {
  const name = parseEntryName(basename(resolve(dir)))
  const children = readdirSync(dir, { withFileTypes: true })
  if (name === undefined) {
    const dirs = children.filter((child) => isScannedDir(child) && child.name !== 'lost+found')
    const names = dirs.map((child) => child.name)
    return (names.includes(QUARANTINE_DIR) ? [QUARANTINE_DIR, ...names.filter(isProcessDir)] : names)
      .flatMap((child) => quarantineEntries(join(dir, child)))
      .sort((a, b) => a.createdMs - b.createdMs)
  }
  const { topic, partition, fromOffset, toOffset, reason } = readManifest(dir) ?? NO_MANIFEST
  const bytes = children
    .filter((child) => child.name !== MANIFEST_FILE)
    .reduce((sum, child) => sum + statSync(join(dir, child.name)).size, 0)
  const { createdMs, kind } = name
  return [{ path: dir, kind, createdMs, topic, partition, fromOffset, toOffset, bytes, reason }]
}

export function readManifest(dir: string): Manifest | undefined {
  const path = join(dir, MANIFEST_FILE)
  return existsSync(path) ? decodeManifest(readFileSync(path, 'utf8')) : undefined
}
