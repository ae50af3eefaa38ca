// Collects the type declarations that the package exports, and all declarations that they import.

import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

import type { Release } from './release.ts'

/** The declaration file of each import path, relative to dist/src. An earlier release may lack some. */
export const TYPE_ENTRIES = {
  weir: 'client/index.d.ts',
  'weir/schemas': 'client/schema/index.d.ts',
  'weir/testing': 'testing/cluster.d.ts'
}

/** Returns the content of each declaration file, keyed by its path relative to dist/src. */
export function typeFiles(release: Release): ReadonlyMap<string, string> {
  const sources = join(release.root, 'dist/src')
  const texts = new Map<string, string>()
  const queue = Object.values(TYPE_ENTRIES)
  for (const file of queue) {
    if (texts.has(file) || !existsSync(join(sources, file))) continue
    const text = readFileSync(join(sources, file), 'utf8')
    texts.set(file, text)
    for (const [, target] of text.matchAll(/from '(\.[^']+)\.ts'/g)) {
      queue.push(`${posix.join(posix.dirname(file), target!)}.d.ts`)
    }
  }
  return texts
}
