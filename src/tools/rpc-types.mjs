// Generates the TypeScript types of the gRPC protocol in src/lib/rpc/generated, which Git ignores. It runs before the
// compiler and the linters, and is therefore JavaScript.

/// <reference types="node" />

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

const SOURCES = 'src/proto'
const OUTPUT = 'src/lib/rpc/generated'
/** Holds the fingerprint of the latest run. */
const STAMP = '.fingerprint'
const LOADER = 'node_modules/@grpc/proto-loader'
/** These must match the loader options in src/lib/rpc/protos.ts, so that the types describe the decoded messages. */
const FLAGS = ['--longs=Number', '--enums=Number', '--defaults', '--oneofs', '--grpcLib=@grpc/grpc-js']

/**
 * Returns the text of the files below `dir` whose names end with `extension`, by relative path with slashes, in order.
 *
 * @param {string} dir
 * @param {string} extension
 */
function readTree(dir, extension) {
  const names = existsSync(dir) ? readdirSync(dir, { recursive: true, encoding: 'utf8' }) : []
  const paths = names.filter((name) => name.endsWith(extension)).map((name) => name.replaceAll(sep, '/'))
  return new Map(paths.sort().map((path) => [path, readFileSync(join(dir, path), 'utf8')]))
}

/** Covers the output as well as the inputs, because checking out a commit that tracks the output overwrites it. */
function fingerprint() {
  const generator = [fileURLToPath(import.meta.url), `${LOADER}/package.json`].map((file) => readFileSync(file, 'utf8'))
  const state = [generator, [...readTree(SOURCES, '.proto')], [...readTree(OUTPUT, '.ts')]]
  return createHash('sha256').update(JSON.stringify(state)).digest('hex')
}

/** Returns the files that the loader generates. */
function loaderTypes() {
  // common.proto is included through imports. Listing it would generate unused declarations, which tsc rejects.
  const protos = [...readTree(SOURCES, '.proto').keys()].filter((path) => !path.endsWith('/common.proto'))
  const dir = mkdtempSync(join(tmpdir(), 'weir-rpc-types-'))
  try {
    const options = [...FLAGS, '--importFileExtension=.ts', `--includeDirs=${SOURCES}`, `--outDir=${dir}`]
    execFileSync(process.execPath, [`${LOADER}/build/bin/proto-loader-gen-types.js`, ...protos, ...options], {
      stdio: 'inherit'
    })
    return readTree(dir, '.ts')
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

/**
 * Returns a module that exports a `Message` type (src/lib/rpc/message.ts) for each message and enum in `files`.
 *
 * @param {ReadonlyMap<string, string>} files
 */
function messagesModule(files) {
  const lines = ["import type { Message } from '../message.ts'"]
  for (const [path, text] of files) {
    const name = /^export (?:interface|type) (\w+)__Output\b/m.exec(text)?.[1]
    if (name === undefined || dirname(path) !== 'weir/v1') continue
    // TypeScript has its own `Record`.
    lines.push(`export type ${name === 'Record' ? 'WireRecord' : name} = Message<import('./${path}').${name}__Output>`)
  }
  return `${lines.join('\n')}\n`
}

/** Writes only the files that differ, so that compilers and editors do not process the others again. */
function generate() {
  const files = loaderTypes()
  files.set('messages.ts', messagesModule(files))
  const existing = readTree(OUTPUT, '.ts')
  for (const path of existing.keys()) if (!files.has(path)) rmSync(join(OUTPUT, path))
  for (const [path, text] of files) {
    if (existing.get(path) === text) continue
    mkdirSync(dirname(join(OUTPUT, path)), { recursive: true })
    writeFileSync(join(OUTPUT, path), text)
  }
}

process.chdir(fileURLToPath(new URL('../../', import.meta.url)))
const stamp = join(OUTPUT, STAMP)
if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== fingerprint()) {
  generate()
  writeFileSync(stamp, fingerprint())
}
