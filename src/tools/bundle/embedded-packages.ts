// Embeds large packages, of which Weir uses a small part, in the compiled modules that re-export them. Users do not
// install these packages, and get the versions in the lock file.

import { build, type BuildOptions, type Plugin } from 'esbuild'
import { cpSync } from 'node:fs'
import { isBuiltin } from 'node:module'

import { builtPath, repoPath, repoRoot } from '../paths.ts'
import { replaceFile } from './replace-file.ts'

const MODULES = [
  'src/cli/mirror/forge-package.ts',
  'src/cli/records/csv-package.ts',
  'src/cli/secure/x509-package.ts',
  'src/lib/observe/pino-package.ts',
  'src/lib/observe/prometheus-package.ts',
  'src/lib/os/object-store/s3-package.ts',
  'src/web/http/server/hono-package.ts'
]

/** An ES module has no `require`, so this plugin replaces a package's `require` of a built-in or external module. */
const replaceRequire: Plugin = {
  name: 'require in ES modules',
  setup: (bundler) => {
    const isExternal = (path: string) => isBuiltin(path) || bundler.initialOptions.external?.includes(path) === true
    bundler.onResolve({ filter: /^[@a-z]/ }, ({ kind, path }) =>
      kind === 'require-call' && isExternal(path) ? { namespace: 'external', path } : undefined
    )
    // Importing a built-in module would load it eagerly, with all of its lazy properties.
    bundler.onLoad({ filter: /./, namespace: 'external' }, ({ path }) => ({
      contents: isBuiltin(path)
        ? `import Module from 'node:module'; module.exports = Module.createRequire(process.execPath)('${path}')`
        : `import external from '${path}'; module.exports = external`
    }))
  }
}

/** Keeps the package small. Names stay, for stack traces, and lines stay short, because Node.js prints the one that threw. */
export const COMPACT = { minifyWhitespace: true, lineLimit: 120 } satisfies BuildOptions

/** The options for an ES module that contains third-party packages. */
export const EMBEDDING = {
  ...COMPACT,
  absWorkingDir: repoRoot,
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node20.19',
  plugins: [replaceRequire],
  metafile: true,
  write: false,
  logLevel: 'warning'
} satisfies BuildOptions

/** Resolves with the paths of the embedded files. */
export async function embedPackages(): Promise<readonly string[]> {
  return (await Promise.all([...MODULES.map((module) => embed(module)), embedReflection()])).flat()
}

/** These two packages read files from `${__dirname}/../../proto`. */
function embedReflection(): Promise<readonly string[]> {
  for (const folder of ['@grpc/reflection/build', 'grpc-health-check']) {
    cpSync(repoPath('node_modules', folder, 'proto'), builtPath('src/proto'), { recursive: true })
  }
  return embed('src/lib/rpc/reflection-package.ts', {
    define: { __dirname: 'import.meta.dirname' },
    external: ['@grpc/grpc-js', '@grpc/proto-loader']
  })
}

/** The input is the source, because after an incremental compilation the output is still the previous bundle. */
async function embed(
  module: string,
  options: Pick<BuildOptions, 'define' | 'external'> = {}
): Promise<readonly string[]> {
  const { metafile, outputFiles } = await build({
    ...EMBEDDING,
    ...options,
    // Unused exports can be dropped only from a package's ES modules.
    mainFields: ['module', 'main'],
    entryPoints: [module]
  })
  replaceFile(builtPath(module), outputFiles[0]!.text)
  return Object.keys(metafile.inputs)
}
