// The data directories of `weir broker --processes`. Process 0 uses data.dir itself, so that a single broker keeps its
// data when processes are added. The others use subdirectories, because data.dir is often the root of a volume.

import { weirError } from '../base/error-code.ts'
import { DiskError, type Disk } from '../ports.ts'
import { parsePartitionDir } from './file-names.ts'

/** The name has no dash, so that no release mistakes it for a partition. */
const PROCESS_DIR = /^process\.([1-9]\d?)$/

export interface StoredProcess {
  readonly index: number
  readonly dir: string
  /** Also true if the directory is unreadable. */
  readonly hasReplicas: boolean
}

export function processDir(dataDir: string, index: number): string {
  return index === 0 ? dataDir : `${dataDir}/process.${index}`
}

export function isProcessDir(name: string): boolean {
  return PROCESS_DIR.test(name)
}

/** Returns true for a directory, and for a process directory that is a symbolic link. Scans follow no other link. */
export function isScannedDir(entry: { name: string; isDirectory(): boolean; isSymbolicLink(): boolean }): boolean {
  return entry.isDirectory() || (entry.isSymbolicLink() && isProcessDir(entry.name))
}

/** Returns the processes other than process 0 that have a directory, in order. */
export async function readStoredProcesses(disk: Pick<Disk, 'list'>, dataDir: string): Promise<StoredProcess[]> {
  const names = (await tryList(disk, dataDir)) ?? []
  const indexes = names.flatMap((name) => PROCESS_DIR.exec(name)?.[1] ?? []).map(Number)
  const stored: StoredProcess[] = []
  for (const index of indexes.sort((a, b) => a - b)) {
    const dir = processDir(dataDir, index)
    const partitions = (await tryList(disk, dir))?.flatMap((name) => parsePartitionDir(name) ?? [])
    stored.push({ index, dir, hasReplicas: partitions?.some(({ suffix }) => suffix === undefined) ?? true })
  }
  return stored
}

/** Resolves with undefined after a disk error. The broker that owns `dir` creates it, or reports why it is unusable. */
function tryList(disk: Pick<Disk, 'list'>, dir: string): Promise<readonly string[] | undefined> {
  return disk.list(dir).catch((error: unknown) => {
    if (error instanceof DiskError) return undefined
    throw error
  })
}

/** Throws WeirError INVALID_CONFIG if running only `processes` brokers would leave replicas without a broker. */
export function rejectAbandonedReplicas(stored: readonly StoredProcess[], processes: number): void {
  const abandoned = stored.filter(({ hasReplicas, index }) => index >= processes && hasReplicas)
  const last = abandoned.at(-1)
  if (last === undefined) return
  throw weirError(
    'INVALID_CONFIG',
    `no broker would serve the replicas in ${abandoned.map(({ dir }) => dir).join(', ')}`,
    `run \`weir broker --processes ${last.index + 1}\`; to run fewer, first decommission the brokers with the highest ` +
      'ids, and delete their directories if they were down at the time'
  )
}
