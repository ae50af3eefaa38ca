// Bundles the three entry points of the package `weir`. They share their chunks, and so their classes.

import type { Plugin } from 'esbuild'

import { builtPath } from '../paths.ts'
import { bundleChunks, SDK_ENTRIES, type Chunks } from './chunks.ts'
import { preserveModuleUrls } from './module-urls.ts'

export const PACKAGE_ENTRIES = { ...SDK_ENTRIES, testing: 'src/testing/cluster' }

const bundledServers: Plugin = {
  name: 'bundled servers',
  setup: (bundler) => {
    bundler.onResolve({ filter: /^\.\/servers\.js$/ }, () => ({ path: builtPath('src/testing/bundled-servers.ts') }))
  }
}

/** The chunks are for `directory`, from which they find the package's other files. */
export function packageChunks(directory: string): Promise<Chunks> {
  return bundleChunks(PACKAGE_ENTRIES, [bundledServers, preserveModuleUrls(directory, 'import.meta.url')])
}
