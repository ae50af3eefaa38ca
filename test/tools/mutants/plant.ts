// Builds a mutant. The normal build is copied with hard links, and the patched sources are compiled into the copy.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { transformSync } from '@swc/core'

import type { SourceEdit, Mutant } from './mutant.ts'

/** Returns a pattern that matches `code` regardless of whitespace and line breaks. */
function ignoringWhitespace(code: string): RegExp {
  const tokens = code.match(/\w+|\S/g) ?? []
  return new RegExp(tokens.map((token) => token.replace(/\W/, '\\$&')).join('\\s*'), 'g')
}

/** Returns the patched content of each file. Throws if an edit does not match exactly once. */
export function patchSources(edits: readonly SourceEdit[], root = '.'): ReadonlyMap<string, string> {
  const sources = new Map<string, string>()
  for (const { file, find, replace } of edits) {
    const source = sources.get(file) ?? readFileSync(join(root, file), 'utf8')
    const pattern = ignoringWhitespace(find)
    const matches = source.match(pattern)?.length ?? 0
    if (matches !== 1) throw new Error(`expected exactly one match in ${file}, found ${matches}:\n${find}`)
    sources.set(
      file,
      source.replace(pattern, () => replace)
    )
  }
  return sources
}

/** Compiles TypeScript with the same settings as the build. Throws on a syntax error. */
export function compileSource(source: string, file: string): string {
  const { code } = transformSync(source, {
    filename: file,
    jsc: { target: 'es2022', parser: { syntax: 'typescript' } },
    module: { type: 'es6' }
  })
  return code.replaceAll(/(from\s*|import\s*\(?)(["'][.][^"']*)[.]ts(["'])/g, '$1$2.js$3')
}

/** Applies a mutant to a copy of the build, and returns the root directory of the copy. */
export function plant(mutant: Mutant): string {
  const tree = `.cache/mutants/${mutant.id}`
  rmSync(tree, { recursive: true, force: true })
  mkdirSync(tree, { recursive: true })
  execFileSync('cp', ['-al', '--parents', 'dist', 'package.json', 'proto', 'src', tree])
  for (const shared of ['node_modules', 'test']) symlinkSync(resolve(shared), join(tree, shared))
  for (const [file, source] of patchSources(mutant.edits)) {
    const target = join(tree, 'dist', file.replace(/[.]ts$/, '.js'))
    mkdirSync(dirname(target), { recursive: true })
    // Remove the file first, because writing through the hard link would modify the original build.
    rmSync(target, { force: true })
    writeFileSync(target, compileSource(source, file))
  }
  // The fuzzer runs nodes as child processes from the bundles, so the bundles must be rebuilt.
  if (mutant.tool === 'fuzz') execFileSync(process.execPath, ['dist/src/tools/bundle/main.js'], { cwd: tree })
  // Verify that the patched build loads. Otherwise every seed would fail, and the mutant would wrongly count as
  // detected.
  const entries = ['broker/server.js', 'controller/server.js', 'src/client/index.js']
  execFileSync(
    process.execPath,
    ['--input-type=module', '--eval', entries.map((entry) => `await import('./dist/${entry}')`).join('\n')],
    { cwd: tree }
  )
  return tree
}
