// Splits the code with which a mirror follows a schema registry off the broker's bundle. esbuild cannot split CommonJS,
// so the part is a bundle of its own. It exports a function that takes the broker's gRPC methods, which are slow to load.

import { build, type Plugin } from 'esbuild'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

import { builtPath, pathFilter, repoPath } from '../paths.ts'
import { replaceFile } from './replace-file.ts'

const FILE = 'registry-client.js'

function replacing(filter: RegExp, contents: string): Plugin {
  return {
    name: filter.source,
    setup: (bundler) => bundler.onLoad({ filter: pathFilter(filter) }, () => ({ contents }))
  }
}

/** Makes the broker's bundle load the part when it is first imported. */
export const lazyRegistryClient = replacing(
  /\/mirror\/schemas\/registry-client\.js$/,
  `import { loadBundle } from ${JSON.stringify(builtPath('src/lib/os/bundle.ts'))}
  import { methods } from ${JSON.stringify(builtPath('src/lib/rpc/protos.ts'))}
  export const { builtinRegistry, copyConfigs, copyId, CopyRun, copyVersions, externalRegistry, unlessMissing } =
    loadBundle(new URL('${FILE}', bundleUrl)).exports(methods)`
)

/** Resolves with the input files. */
export async function writeRegistryClient(directory: string, ownModules: Plugin): Promise<readonly string[]> {
  // A broker can be built without its features.
  if (!existsSync(repoPath('broker/features'))) return []
  const { metafile, outputFiles } = await build({
    entryPoints: [builtPath('broker/features/mirror/schemas/registry-client.ts')],
    absWorkingDir: repoPath('.'),
    bundle: true,
    platform: 'node',
    format: 'cjs',
    supported: { 'dynamic-import': false },
    banner: { js: '"use strict"; module.exports = (brokerMethods) => { const module = {};' },
    footer: { js: 'return module.exports }' },
    plugins: [replacing(/\/src\/lib\/rpc\/protos\.js$/, 'export const methods = brokerMethods'), ownModules],
    metafile: true,
    write: false,
    logLevel: 'warning'
  })
  replaceFile(join(directory, FILE), outputFiles[0]!.text)
  return Object.keys(metafile.inputs)
}
