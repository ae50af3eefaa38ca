// Locates repository files and their compiled output for the build scripts and the tests.

import { join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The compiled tree that this module runs from: `dist`, or another outDir next to it. */
const builtRoot = fileURLToPath(new URL('../../', import.meta.url))

export const repoRoot = resolve(builtRoot, '..')

/** Resolves a path relative to the repository root: `repoPath('proto')`. */
export function repoPath(...parts: readonly string[]): string {
  return join(repoRoot, ...parts)
}

/**
 * Returns the path of the compiled output for a source file. For example, `builtPath('src/cli/main.ts')` is
 * …/dist/src/cli/main.js.
 */
export function builtPath(source: string): string {
  return join(builtRoot, source.replace(/\.ts$/, '.js'))
}

/** Like `relative`, but with slashes on every platform, as URLs and module specifiers require. */
export function relativeSpecifier(from: string, to: string): string {
  return relative(from, to).replaceAll(sep, '/')
}

/** Makes the slashes of an esbuild filter also match the backslashes of Windows paths. */
export function pathFilter(filter: RegExp): RegExp {
  return new RegExp(filter.source.replaceAll('\\/', '[\\\\/]'))
}
