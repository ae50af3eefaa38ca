// Reads the id of the cluster that previously ran in a directory.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { IDENTITY_FILE, parseProperties } from '../lib/storage/properties.ts'

/** Returns the `cluster.id` stored by any node under `directory`, or undefined if there is none. */
export function storedClusterId(directory: string): string | undefined {
  if (!existsSync(directory)) return undefined
  const files = readdirSync(directory)
    .map((node) => join(directory, node, IDENTITY_FILE))
    .filter(existsSync)
  return files.flatMap((file) => parseProperties(readFileSync(file, 'utf8'))).find(([key]) => key === 'cluster.id')?.[1]
}
