// The pages of the manual, and their generated parts: what stands between `<!-- generated: NAME -->` and `<!-- end -->`.

import { readdirSync, readFileSync } from 'node:fs'

import { repoPath } from '../support/paths.ts'
import { PARTS } from './parts.ts'

const PART = /^(<!-- generated: (\S+) -->\n).*?^(<!-- end -->)$/gms

/** Paths from the root of the repository. */
export function pages(): readonly string[] {
  return [
    'README.md',
    ...readdirSync(repoPath('docs'))
      .filter((name) => name.endsWith('.md'))
      .sort()
      .map((name) => `docs/${name}`)
  ]
}

export function read(page: string): string {
  return readFileSync(repoPath(page), 'utf8')
}

/** `text` with its generated parts as the code has them now. Throws for a part that nobody makes. */
export function rendered(text: string): string {
  return text.replaceAll(PART, (_whole, begin: string, name: string, end: string) => {
    const part = PARTS[name]
    if (part === undefined) throw new Error(`there is no part ${name}: ${Object.keys(PARTS).join(', ')}`)
    return `${begin}\n${part()}\n\n${end}`
  })
}

export function partsIn(text: string): readonly string[] {
  return [...text.matchAll(PART)].map((match) => match[2]!)
}
