// Writes dist/bundle, which has one script each for the broker, the controller and a test cluster's servers, including
// their dependencies. Resolving, reading and linking hundreds of modules would dominate startup time.
// src/lib/os/bundle.ts runs the scripts. Also writes dist/module, the ES modules that the package exports.

import { build, type BuildOptions } from 'esbuild'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

import { builtPath, repoPath } from '../paths.ts'
import { writeChunks } from './chunks.ts'
import { copyDeclarations } from './declarations.ts'
import { embedFiles } from './embedded-files.ts'
import { COMPACT, embedPackages } from './embedded-packages.ts'
import { licences } from './licences.ts'
import { preserveModuleUrls } from './module-urls.ts'
import { lazyRegistryClient, writeRegistryClient } from './registry-client.ts'
import { replaceFile } from './replace-file.ts'
import { PACKAGE_ENTRIES, packageChunks } from './sdk-chunks.ts'
import { testIsolation } from './test-isolation.ts'

const TO = repoPath('dist/bundle')
/** These packages read files next to their own code, so they cannot be bundled. Only a thread loads the last. */
const EXTERNAL = ['level', '@grpc/proto-loader', '*/reflection-package.js']

const ownModules = preserveModuleUrls(TO, 'bundleUrl')

/** V8 stores a whole script with two bytes per character if a single one needs that. esbuild does not escape comments. */
function toAscii(script: string): string {
  return script.replaceAll(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function writeNode(kind: string): Promise<readonly string[]> {
  return writeBundle(kind, {
    stdin: {
      resolveDir: repoPath('dist'),
      contents: `
      import { configFileOf, runNode } from ${JSON.stringify(builtPath('src/lib/node/run.ts'))}
      import { ${kind}Program } from ${JSON.stringify(builtPath(`${kind}/program.ts`))}
      export const run = (args) => runNode(${kind}Program, configFileOf(args, '${kind}'))`
    },
    plugins: [lazyRegistryClient, ownModules]
  })
}

function writeTestServers(): Promise<readonly string[]> {
  return writeBundle('testing', {
    entryPoints: [builtPath('src/testing/servers.ts')],
    plugins: [testIsolation, ownModules],
    ...COMPACT
  })
}

/** Resolves with the bundle's input files. */
async function writeBundle(name: string, options: BuildOptions): Promise<readonly string[]> {
  const { metafile, outputFiles } = await build({
    ...options,
    absWorkingDir: repoPath('.'),
    bundle: true,
    platform: 'node',
    format: 'cjs',
    external: EXTERNAL,
    // A script from V8's code cache cannot use `import()`.
    supported: { 'dynamic-import': false },
    // These globals are accessors, which optimized code would have to call at every use.
    banner: { js: '"use strict"; const { Buffer, performance, process } = globalThis;' },
    metafile: true,
    write: false,
    logLevel: 'warning'
  })
  replaceFile(join(TO, `${name}.js`), toAscii(outputFiles[0]!.text))
  return Object.keys(metafile.inputs)
}

async function writeModules(): Promise<readonly string[]> {
  const directory = repoPath('dist/module')
  const chunks = await packageChunks(directory)
  writeChunks(chunks, directory, 'module')
  copyDeclarations(Object.values(PACKAGE_ENTRIES), directory)
  return chunks.inputs
}

mkdirSync(TO, { recursive: true })
const embedded = (await Promise.all([embedFiles(), embedPackages()])).flat()
const inputs = await Promise.all([
  ...['broker', 'controller'].map(writeNode),
  writeTestServers(),
  writeModules(),
  writeRegistryClient(TO, ownModules)
])
replaceFile(join(TO, 'licences.txt'), licences([...embedded, ...inputs.flat()]))
