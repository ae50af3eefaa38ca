// Isolates a bundle that runs in users' tests, including its libraries, from fake timers, jsdom and HTTP mocks.

import type { Plugin } from 'esbuild'
import { readFileSync } from 'node:fs'

import { assert } from '../../lib/base/assert.ts'
import { builtPath, pathFilter } from '../paths.ts'

/** The library code that substituting globals does not reach. */
const EDITS: readonly (readonly [file: RegExp, from: string, to: string])[] = [
  [
    /\/grpc-js\/build\/src\/transport\.js$/,
    ' net.connect(',
    ` require(${JSON.stringify(builtPath('src/lib/os/socket-mocks.ts'))}).unmocked(net.connect)(`
  ],
  [/\/@bufbuild\/protobuf\/.+\/text-encoding\.js$/, 'globals = globalThis', 'globals = { TextDecoder, TextEncoder }']
]

export const testIsolation: Plugin = {
  name: 'test isolation',
  setup: (bundler) => {
    bundler.initialOptions.inject = [builtPath('src/lib/os/real-globals.ts')]
    for (const [filter, from, to] of EDITS) {
      bundler.onLoad({ filter: pathFilter(filter) }, ({ path }) => {
        const source = readFileSync(path, 'utf8')
        assert(source.includes(from), `${path} no longer contains "${from}"`)
        return { contents: source.replaceAll(from, () => to) }
      })
    }
  }
}
