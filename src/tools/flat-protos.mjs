// Writes the flat copies of src/proto to proto/, which have the import paths of release 0.4. The sources are outside
// proto/, because Maven, Gradle and buf compile it recursively and would find every name twice. This script must work
// while a changed protocol breaks the build, and is therefore JavaScript.
//
//   --check   only checks that the copies are current

/// <reference types="node" />

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'

const PLUGINS = 'go-plugins'

/**
 * Omits the Go and Java options, which would rename the packages and classes of existing clients.
 *
 * @param {string} path
 * @param {string} text
 */
function flatten(path, text) {
  const body = text
    .replaceAll(/^option (go|java)_.*\n/gm, '')
    .replaceAll(/^import "weir\/v1\/(internal\/)?/gm, 'import "')
    .replaceAll(/\n{3,}/g, '\n\n')
  return `// Generated from ${path} for builds that use flat import paths. Do not edit.\n\n${body}`
}

/**
 * Returns the text of the protocol files and the Go plugins below `dir`, by relative path with slashes.
 *
 * @param {string} dir
 */
function readCopied(dir) {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .map((name) => name.replaceAll(sep, '/'))
    .filter((path) => path.endsWith('.proto') || path.startsWith(`${PLUGINS}/`))
  return new Map(paths.map((path) => [path, readFileSync(join(dir, path), 'utf8')]))
}

const { values } = parseArgs({ options: { check: { type: 'boolean' } } })
process.chdir(fileURLToPath(new URL('../../', import.meta.url)))

const existing = readCopied('proto')
const copies = new Map(
  [...readCopied('src/proto')].map(([path, text]) =>
    path.endsWith('.proto') ? [basename(path), flatten(path, text)] : [path, text]
  )
)
const stale = [...new Set([...existing.keys(), ...copies.keys()])].filter(
  (path) => existing.get(path) !== copies.get(path)
)

if (values.check !== true) {
  mkdirSync(join('proto', PLUGINS), { recursive: true })
  for (const path of stale) {
    const text = copies.get(path)
    if (text === undefined) rmSync(join('proto', path))
    else writeFileSync(join('proto', path), text)
  }
} else if (stale.length > 0) {
  process.stderr.write(
    `proto/ differs from src/proto in ${stale.join(', ')}: edit only src/proto, and run \`make proto\`\n`
  )
  process.exitCode = 1
}
