// Derives the package.json of `weir-client` from that of `weir`.

import { readFileSync } from 'node:fs'

import { SDK_ENTRIES } from '../bundle/chunks.ts'
import { repoPath } from '../paths.ts'

/** Native code cannot be bundled. */
const DEPENDENCIES = ['@node-rs/crc32', 'lz4-napi', 'snappy']

type Manifest = Readonly<Record<string, unknown>> & { readonly dependencies: Readonly<Record<string, string>> }

export function clientManifest(): Manifest {
  const text = readFileSync(repoPath('package.json'), 'utf8')
  const { dependencies, engines, license, optionalDependencies, type, version } = JSON.parse(text) as Manifest
  const index = conditionsOf('index')
  const schemas = conditionsOf('schemas')
  return {
    name: 'weir-client',
    version,
    description: 'The Node.js SDK of Weir, a Kafka-compatible distributed log.',
    license,
    type,
    engines,
    exports: { '.': index, './schemas': schemas, './package.json': './package.json' },
    main: index.require.default,
    types: index.require.types,
    typesVersions: { '*': { schemas: [schemas.require.types] } },
    dependencies: Object.fromEntries(DEPENDENCIES.map((name) => [name, dependencies[name]!])),
    optionalDependencies
  }
}

function conditionsOf(entry: keyof typeof SDK_ENTRIES) {
  const filesIn = (folder: string) => ({
    types: `./${folder}/${SDK_ENTRIES[entry]}.d.ts`,
    default: `./${folder}/${entry}.js`
  })
  return { 'module-sync': filesIn('module'), require: filesIn('commonjs'), ...filesIn('module') }
}
