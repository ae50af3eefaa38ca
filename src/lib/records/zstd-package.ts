// Loads the zstd package and its WebAssembly from node_modules. The build replaces this module with one that embeds
// both, so that the SDK works in a bundle.

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

import type * as Zstd from '@bokuweb/zstd-wasm'

/** The subset of the Emscripten-generated module that is used. Pointers are positions in `HEAPU8`. */
export interface EmscriptenModule {
  /** Overrides the asynchronous instantiation that `init` performs by default. */
  instantiateWasm?: (imports: object, started: (instance: { readonly exports: object }) => void) => object
  init(): void
  /** Replaced whenever the memory grows. */
  readonly HEAPU8: Uint8Array
  readonly _malloc: (bytes: number) => number
  readonly _free: (pointer: number) => void
  readonly _ZSTD_createDCtx: () => number
  readonly _ZSTD_decompress_usingDict: (
    context: number,
    output: number,
    capacity: number,
    input: number,
    inputBytes: number,
    dictionary: number,
    dictionaryBytes: number
  ) => number
}

export interface ZstdPackage extends Pick<typeof Zstd, 'compress'> {
  readonly emscripten: EmscriptenModule
  readonly wasm: Uint8Array
}

export function loadZstdPackage(): ZstdPackage {
  const require = createRequire(import.meta.url)
  const entry = require.resolve('@bokuweb/zstd-wasm')
  const { compress } = require(entry) as typeof Zstd
  const { Module: emscripten } = require(join(dirname(entry), 'module.js')) as { readonly Module: EmscriptenModule }
  return { compress, emscripten, wasm: readFileSync(join(dirname(entry), 'zstd.wasm')) }
}
