// Plants a mutant: copies the build as hard links and compiles the patched sources into the copy.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { transformSync } from '@swc/core'

import type { Edit, Mutant } from './mutant.ts'

/** Matches `code` however the formatter has wrapped it. */
function ignoringWhitespace(code: string): RegExp {
  const tokens = code.match(/\w+|\S/g) ?? []
  return new RegExp(tokens.map((token) => token.replace(/\W/, '\\$&')).join('\\s*'), 'g')
}

/** The content of each patched file. Throws when an edit does not match exactly once. */
export function patched(edits: readonly Edit[], root = '.'): ReadonlyMap<string, string> {
  const sources = new Map<string, string>()
  for (const { file, find, replace } of edits) {
    const source = sources.get(file) ?? readFileSync(join(root, file), 'utf8')
    const pattern = ignoringWhitespace(find)
    const places = source.match(pattern)?.length ?? 0
    if (places !== 1) throw new Error(`${file} has ${places} places like this, not one:\n${find}`)
    sources.set(
      file,
      source.replace(pattern, () => replace)
    )
  }
  return sources
}

/** Compiles TypeScript as the project's build does. Throws when the source cannot be parsed. */
export function compiled(source: string, file: string): string {
  const { code } = transformSync(source, {
    filename: file,
    jsc: { target: 'es2022', parser: { syntax: 'typescript' } },
    module: { type: 'es6' }
  })
  return code.replaceAll(/(from\s*|import\s*\(?)(["'][.][^"']*)[.]ts(["'])/g, '$1$2.js$3')
}

/** Plants a mutant in a copy of the build, and returns the root of the copy. */
export function plant(mutant: Mutant): string {
  const tree = `.cache/mutants/${mutant.id}`
  rmSync(tree, { recursive: true, force: true })
  mkdirSync(tree, { recursive: true })
  execFileSync('cp', ['-al', 'dist', 'package.json', 'proto', tree])
  for (const shared of ['node_modules', 'test']) symlinkSync(resolve(shared), join(tree, shared))
  for (const [file, source] of patched(mutant.edits)) {
    const target = join(tree, 'dist', file.replace(/[.]ts$/, '.js'))
    mkdirSync(dirname(target), { recursive: true })
    // Writing through a hard link would change the project's own build.
    rmSync(target, { force: true })
    writeFileSync(target, compiled(source, file))
  }
  // The fuzzer starts nodes as processes, which run the bundles.
  if (mutant.tool === 'fuzz') execFileSync(process.execPath, ['dist/src/tools/bundle/main.js'], { cwd: tree })
  // A build that cannot even be loaded would count as killed by every seed.
  const entries = ['broker/server.js', 'controller/server.js', 'src/client/index.js']
  execFileSync(
    process.execPath,
    ['--input-type=module', '--eval', entries.map((entry) => `await import('./dist/${entry}')`).join('\n')],
    { cwd: tree }
  )
  return tree
}
