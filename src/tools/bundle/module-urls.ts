// Preserves each bundled module's `import.meta.url`, with which it locates worker threads, child programs and files.

import type { Plugin } from 'esbuild'
import { readFileSync } from 'node:fs'

import { pathFilter, relativeSpecifier, repoPath } from '../paths.ts'

/** This module looks for native packages beside the running script, which may be an application's bundle. */
const NATIVE_LOADER = pathFilter(/\/native-package\.js$/)

/** `bundleUrl` is the expression for the URL of the bundle, which is in `directory`. */
export function preserveModuleUrls(directory: string, bundleUrl: string): Plugin {
  return {
    name: 'module URLs',
    setup: (bundler) => {
      bundler.onLoad({ filter: pathFilter(/\/dist\/(src|broker|controller)\//) }, ({ path }) => {
        if (!path.startsWith(repoPath('dist'))) return undefined
        const original = `new URL(${JSON.stringify(relativeSpecifier(directory, path))}, ${bundleUrl}).href`
        const url = NATIVE_LOADER.test(path) ? bundleUrl : original
        return { contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', url) }
      })
    }
  }
}
