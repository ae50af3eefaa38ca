// Generates the table of allowed imports in docs/internals/code-layout.md from the rules in .dependency-cruiser.cjs.

import { createRequire } from 'node:module'
import { posix } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { code, table } from './markdown.ts'

const LIBRARIES = 'src/lib/'
/** Most layers may import these, so they have their own table. */
const COMMON = ['base/', 'ports.ts', 'error-boundary.ts', 'schema/types.ts', 'schema/limits.ts'].map(
  (path) => LIBRARIES + path
)
/** If a layer may import more single files of one folder, the table only counts them. */
const NAMED_FILES_MAX = 3

/** A folder or a file, and the production code that it may import. The paths of folders end with a slash. */
export interface Layer {
  readonly path: string
  readonly imports: readonly string[]
}

interface Rule {
  readonly name: string
  readonly from: { readonly path: string }
  readonly to: { readonly pathNot: readonly string[] }
}

export function readLayers(): readonly Layer[] {
  const { forbidden } = createRequire(import.meta.url)(repoPath('.dependency-cruiser.cjs')) as { forbidden: Rule[] }
  return forbidden
    .filter(({ name }) => name.endsWith(' imports only allowed layers'))
    .flatMap(({ from, to }) =>
      expandPattern(from.path).map((path) => ({ path, imports: to.pathNot.flatMap(expandPattern) }))
    )
}

/** Returns the paths that a rule's pattern matches, with `*` for any name. Throws if it has other wildcards. */
export function expandPattern(pattern: string): string[] {
  const group = /\(([^()]*)\)/.exec(pattern)
  if (group !== null) {
    return [
      ...new Set(group[1]!.split('|').flatMap((choice) => expandPattern(pattern.replace(group[0], () => choice))))
    ]
  }
  const path = pattern.replaceAll(/^\^|\$$/g, '').replaceAll('[.]', '.')
  if (!/^([\w./-]|\[\^\/\]\+)+$/.test(path)) throw new Error(`cannot list the paths that match ${pattern}`)
  return [path.replaceAll('[^/]+', '*')]
}

export function importTables(layers = readLayers()): string {
  const sorted = layers.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  const rows = sorted.map(({ imports, path }) => {
    const listed = imports.filter((target) => target !== path && !COMMON.includes(target))
    const libraries = listed.filter((target) => target.startsWith(LIBRARIES))
    return [
      formatPath(path),
      formatPaths(listed.filter((target) => !libraries.includes(target))),
      formatPaths(libraries.map((target) => target.slice(LIBRARIES.length)))
    ]
  })
  const exceptions = COMMON.map((target) => {
    const denied = sorted.filter(({ imports }) => !imports.some((allowed) => target.startsWith(allowed)))
    return [formatPath(target), denied.map(({ path }) => formatPath(path)).join(', ')]
  })
  return [
    table(['Layer', 'May import', `May import from ${formatPath(LIBRARIES)}`], rows),
    table(['Every layer may also import', 'Except'], exceptions)
  ].join('\n\n')
}

function formatPath(path: string): string {
  return code(path.replace(/\/$/, ''))
}

/** Lists the folders first, and then the single files. */
function formatPaths(paths: readonly string[]): string {
  const folders = paths.filter((path) => path.endsWith('/')).toSorted()
  const files = paths.filter((path) => !path.endsWith('/')).toSorted()
  const described = files.map((file) => {
    const folder = posix.dirname(file)
    const count = files.filter((other) => posix.dirname(other) === folder).length
    return count > NAMED_FILES_MAX ? `${count} files of ${code(folder)}` : code(file)
  })
  return [...folders.map(formatPath), ...new Set(described)].join(', ')
}
