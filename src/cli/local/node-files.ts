// Reads and changes the data files of a node of a temporary cluster, for the `disk-fault` drill.
// Files can disappear at any time: even a suspended node completes a removal that is in progress.

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import type { DiskChange, DiskImage } from '../../drill/disk-fault/file-faults.ts'
import { unlessMissing } from '../../lib/os/disk-error.ts'
import type { LocalNode } from './local-node.ts'

type NodePaths = Pick<LocalNode, 'configFile' | 'dir' | 'logFile'>

/** Lists a directory, without the node's configuration and output, which a local cluster keeps beside the data. */
function entriesOf({ configFile, dir, logFile }: NodePaths, path: string) {
  return readdirSync(join(dir, path), { withFileTypes: true }).filter(
    ({ name }) => ![configFile, logFile].includes(join(dir, path, name))
  )
}

export function readFile({ dir }: NodePaths, path: string): Uint8Array | undefined {
  return unlessMissing(() => readFileSync(join(dir, path)))
}

export function readDisk(node: NodePaths): DiskImage {
  const image = new Map<string, Uint8Array>()
  const visit = (dir: string) => {
    for (const entry of unlessMissing(() => entriesOf(node, dir)) ?? []) {
      const path = dir + entry.name
      const bytes = entry.isFile() ? readFile(node, path) : undefined
      if (bytes !== undefined) image.set(path, bytes)
      else if (entry.isDirectory()) visit(`${path}/`)
    }
  }
  visit('')
  return image
}

export function changeDisk(
  node: NodePaths,
  { path, removes, writes }: Omit<DiskChange, 'description' | 'fault'>
): void {
  if (removes) {
    const paths = path === '' ? entriesOf(node, '').map(({ name }) => name) : [path]
    for (const one of paths) rmSync(join(node.dir, one), { recursive: true })
  }
  for (const [file, bytes] of writes) {
    mkdirSync(dirname(join(node.dir, file)), { recursive: true })
    writeFileSync(join(node.dir, file), bytes)
  }
}
