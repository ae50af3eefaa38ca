// Embeds data files into the compiled modules that would otherwise read them at run time. A bundler follows only
// imports, so it would leave these files out. Bundled brokers, controllers and SDK applications would then fail to run.

import { build } from 'esbuild'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { parseDefinitions } from '../../lib/rpc/proto-files.ts'
import { builtPath, repoPath } from '../paths.ts'
import { replaceFile } from './replace-file.ts'

/** The gzip header names the operating system. With a fixed value, every platform builds the same scripts. */
const GZIP_SYSTEM_AT = 9
const GZIP_UNIX = 3

/** Embeds the files, and resolves with the paths of those that come from third-party packages. */
export async function embedFiles(): Promise<readonly string[]> {
  embedProtos()
  return embedZstd()
}

function embedProtos(): void {
  const json = JSON.stringify(JSON.stringify(parseDefinitions()))
  replaceFile(builtPath('src/lib/rpc/proto-definitions.ts'), `export const DEFINITIONS = JSON.parse(${json})\n`)
}

async function embedZstd(): Promise<readonly string[]> {
  const directory = dirname(createRequire(import.meta.url).resolve('@bokuweb/zstd-wasm'))
  const compressed = gzipSync(readFileSync(join(directory, 'zstd.wasm')))
  compressed[GZIP_SYSTEM_AT] = GZIP_UNIX
  const wasm = compressed.toString('base64')
  const { metafile, outputFiles } = await build({
    stdin: {
      resolveDir: directory,
      contents: `
      import { gunzipSync } from 'node:zlib'
      export const loadZstdPackage = () => ({
        compress: require('./simple/compress.js').compress,
        emscripten: require('./module.js').Module, wasm: gunzipSync(Buffer.from('${wasm}', 'base64')) })`
    },
    absWorkingDir: repoPath('.'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    metafile: true,
    write: false,
    logLevel: 'warning'
  })
  replaceFile(builtPath('src/lib/records/zstd-package.ts'), outputFiles[0]!.text)
  return Object.keys(metafile.inputs)
}
