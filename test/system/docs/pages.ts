// Lists the pages of the manual and renders their generated sections, which are enclosed in `<!-- generated: NAME -->`
// and `<!-- end -->`.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { GENERATED_SECTIONS } from './generated-sections.ts'
import { anchors } from './markdown.ts'

const SECTION_PATTERN = /^(<!-- generated: (\S+) -->\n).*?^(<!-- end -->)$/gms

/** Returns the paths of all pages, relative to the repository root. */
export function pages(): readonly string[] {
  return [
    'README.md',
    ...readdirSync(repoPath('docs'), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .sort()
      .map((name) => `docs/${name}`)
  ]
}

/** Returns the paths of the guides, which are the pages directly in docs/. */
export function guides(): readonly string[] {
  return pages().filter((page) => posix.dirname(page) === 'docs')
}

export function read(page: string): string {
  return readFileSync(repoPath(page), 'utf8')
}

/** Returns whether the file or the heading that `target` names is missing. `text` is the content of `page`. */
export function isBrokenLink(page: string, target: string, text = read(page)): boolean {
  const [path = '', anchor] = target.split('#')
  const file = posix.join(posix.dirname(page), path)
  if (path !== '' && !existsSync(repoPath(file))) return true
  return anchor !== undefined && !anchors(path === '' ? text : read(file)).has(anchor)
}

/** Returns `text` with its generated sections updated from the code. Throws if a section name is unknown. */
export function renderSections(page: string, text: string): string {
  return text.replaceAll(SECTION_PATTERN, (_whole, begin: string, name: string, end: string) => {
    const generate = GENERATED_SECTIONS[name]
    if (generate === undefined) {
      const known = Object.keys(GENERATED_SECTIONS).join(', ')
      throw new Error(`unknown generated section ${name}: expected one of ${known}`)
    }
    return `${begin}\n${relocateLinks(generate(), page)}\n\n${end}`
  })
}

/** Rewrites links that are relative to docs/, so that they work on `page`. */
function relocateLinks(text: string, page: string): string {
  return text.replaceAll(/(?<=\]\()[\w./-]+\.md/g, (path) => posix.relative(posix.dirname(page), `docs/${path}`))
}

export function withoutSections(text: string): string {
  return text.replaceAll(SECTION_PATTERN, '')
}

export function sectionNames(text: string): readonly string[] {
  return [...text.matchAll(SECTION_PATTERN)].map((match) => match[2]!)
}
