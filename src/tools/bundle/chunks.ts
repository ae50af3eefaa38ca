// Bundles entry points into a few files, because loading hundreds of modules takes most of an import's time. What a
// module loads on demand stays in a separate chunk.

import { transformSync, type Options } from '@swc/core'
import { build, transformSync as reformat, type Plugin } from 'esbuild'
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'

import { builtPath, pathFilter, relativeSpecifier, repoPath, repoRoot } from '../paths.ts'
import { restoreConstants } from './constants.ts'
import { COMPACT, EMBEDDING } from './embedded-packages.ts'
import { replaceFile } from './replace-file.ts'
import { testIsolation } from './test-isolation.ts'

export interface Chunks {
  /** The ES modules, by file name. */
  readonly files: ReadonlyMap<string, string>
  readonly inputs: readonly string[]
}

/** The SDK's entry points, by the names of their chunks. */
export const SDK_ENTRIES = { index: 'src/client/index', schemas: 'src/client/schema/index' }

const TO_COMMONJS: Options = {
  configFile: false,
  swcrc: false,
  jsc: { target: 'es2022', parser: { syntax: 'ecmascript' } },
  // Import CommonJS packages with the same semantics as Node.js.
  module: { type: 'commonjs', importInterop: 'node' }
}

/** Bundling renames classes, which shows in snapshots. esbuild's `keepNames` would slow down the creation of every closure. */
const keepExportedNames: Plugin = {
  name: 'exported names',
  setup: (bundler) => {
    bundler.onResolve({ filter: pathFilter(/\/(index|cluster)\.js$/) }, ({ kind, path }) =>
      kind === 'entry-point' ? { namespace: 'entry', path: relativeSpecifier(repoRoot, path) } : undefined
    )
    bundler.onLoad({ filter: /./, namespace: 'entry' }, ({ path }) => ({
      resolveDir: repoRoot,
      contents: `
      import * as exported from ${JSON.stringify(repoPath(path))}
      export * from ${JSON.stringify(repoPath(path))}
      for (const [name, value] of Object.entries(exported)) {
        if (typeof value === 'function') Object.defineProperty(value, 'name', { value: name })
      }`
    }))
  }
}

/** Replaces the modules that `filter` matches with empty ones. */
function omitting(filter: RegExp): Plugin {
  return {
    name: 'omitted modules',
    setup: (bundler) => bundler.onLoad({ filter: pathFilter(filter) }, () => ({ contents: 'export {}' }))
  }
}

/** The SDK never listens, and never parses the .proto files of a gRPC service. */
const serverCode = omitting(/\/grpc-listener\.js$|\/@grpc\/proto-loader\//)

export async function bundleChunks(
  entries: Readonly<Record<string, string>>,
  plugins: readonly Plugin[] = []
): Promise<Chunks> {
  // This module must run before any chunk imports gRPC. If it were bundled, it would mistake this bundle for an
  // application's.
  const first = await build({ entryPoints: [builtPath('src/lib/os/bundle-require.ts')], outdir: '.', write: false })
  const { metafile, outputFiles } = await build({
    ...EMBEDDING,
    // `restoreConstants` needs one statement per line.
    minifyWhitespace: false,
    lineLimit: 0,
    alias: { protobufjs: 'protobufjs/light.js' },
    entryPoints: Object.entries(entries).map(([out, module]) => ({ in: builtPath(`${module}.ts`), out })),
    outdir: '.',
    splitting: true,
    banner: { js: "import './bundle-require.js';" },
    plugins: [
      keepExportedNames,
      omitting(/\/bundle-require\.js$/),
      serverCode,
      testIsolation,
      ...EMBEDDING.plugins,
      ...plugins
    ]
  })
  const files = await Promise.all(
    [...first.outputFiles, ...outputFiles].map(
      async ({ path, text }) => [basename(path), await restoreConstants(text)] as const
    )
  )
  return { files: new Map(files), inputs: Object.keys(metafile.inputs) }
}

/** esbuild cannot split CommonJS, so the chunks are converted afterward. */
function toCommonJs(module: string): string {
  return reformat(transformSync(module, TO_COMMONJS).code, COMPACT).code
}

export function writeChunks({ files }: Chunks, directory: string, type: 'commonjs' | 'module'): void {
  mkdirSync(directory, { recursive: true })
  replaceFile(join(directory, 'package.json'), `{ "type": "${type}" }\n`)
  for (const [name, text] of files) {
    replaceFile(join(directory, name), type === 'module' ? text : toCommonJs(text))
  }
  const stale = readdirSync(directory).filter((name) => name.endsWith('.js') && !files.has(name))
  for (const name of stale) rmSync(join(directory, name), { force: true })
}
