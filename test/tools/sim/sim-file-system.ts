// The rules of the file system that all disks of a run have: those of Linux, macOS or Windows.

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import type { NamingRules } from '../../../src/lib/ports.ts'

export interface FileSystemRules extends NamingRules {
  /**
   * True if an open file cannot be renamed, replaced or removed, nor can a directory that contains one. This is stricter
   * than Windows, where Node.js opens files in a mode that allows renaming and removing them.
   */
  readonly locksOpenFiles: boolean
}

export const LINUX: FileSystemRules = { ignoresCase: false, reservesDeviceNames: false, locksOpenFiles: false }
export const MACOS: FileSystemRules = { ...LINUX, ignoresCase: true }
export const WINDOWS: FileSystemRules = { ignoresCase: true, reservesDeviceNames: true, locksOpenFiles: true }

/** Lower seeds keep the schedules for which tests have chosen them. */
const FIRST_MIXED_SEED = 1_000_000

export function fileSystemOf(seed: number): FileSystemRules {
  if (seed < FIRST_MIXED_SEED) return LINUX
  return [MACOS, WINDOWS, WINDOWS][seededRandom(seed).fork('file system').below(8)] ?? LINUX
}

export function isDeviceName(name: string): boolean {
  return /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i.test(name)
}
