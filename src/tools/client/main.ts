// Writes dist/client, the package `weir-client`, from the compiled SDK.

import { copyFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { bundleChunks, SDK_ENTRIES, writeChunks } from '../bundle/chunks.ts'
import { copyDeclarations } from '../bundle/declarations.ts'
import { licences } from '../bundle/licences.ts'
import { repoPath } from '../paths.ts'
import { clientManifest } from './manifest.ts'

const TO = repoPath('dist/client')
/** The compiled SDK already contains this package. */
const EMBEDDED = 'node_modules/@bokuweb/zstd-wasm'

// The SDK starts the schema parser's process from the main.js in its own directory.
const chunks = await bundleChunks({ ...SDK_ENTRIES, main: 'src/lib/schema/parser/main' })
rmSync(TO, { recursive: true, force: true })
for (const type of ['commonjs', 'module'] as const) {
  writeChunks(chunks, join(TO, type), type)
  copyDeclarations(Object.values(SDK_ENTRIES), join(TO, type))
}
writeFileSync(join(TO, 'package.json'), `${JSON.stringify(clientManifest(), undefined, 2)}\n`)
writeFileSync(join(TO, 'licences.txt'), licences([EMBEDDED, ...chunks.inputs]))
copyFileSync(repoPath('LICENSE'), join(TO, 'LICENSE'))
copyFileSync(repoPath('src/tools/client/README.md'), join(TO, 'README.md'))
