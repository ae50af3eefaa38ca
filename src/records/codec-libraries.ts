// Loads each compression library on first use, to keep process startup fast. Loading is synchronous, because a
// top-level await would prevent CommonJS programs from loading this package.

import { loadNativePackage } from './native-package.ts'
import { compressLz4, decompressLz4 } from './portable/lz4.ts'
import { compressSnappy, decompressSnappy } from './portable/snappy.ts'
import { loadZstdPackage, type ZstdPackage } from './zstd-package.ts'

interface Lz4Library {
  compressFrameSync(bytes: Buffer): Uint8Array
  decompressFrameSync(frame: Buffer): Uint8Array
}

interface SnappyLibrary {
  compressSync(bytes: Uint8Array): Uint8Array
  uncompressSync(block: Uint8Array): Uint8Array
}

export const lz4Library = once(
  (): Lz4Library =>
    (loadNativePackage('lz4-napi') as Lz4Library | undefined) ?? {
      compressFrameSync: compressLz4,
      decompressFrameSync: decompressLz4
    }
)
export const snappyLibrary = once(
  (): SnappyLibrary =>
    (loadNativePackage('snappy') as SnappyLibrary | undefined) ?? {
      compressSync: compressSnappy,
      uncompressSync: decompressSnappy
    }
)
export const zstdLibrary = once(loadZstd)

function once<T>(load: () => T): () => T {
  let loaded: T | undefined
  return () => (loaded ??= load())
}

/** The subset of the WebAssembly global used here. The Node.js type definitions do not declare it. */
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: object }
}

/**
 * Loads zstd synchronously, bypassing its asynchronous `init`. Compiling the 300 KB of WebAssembly takes about 3 ms.
 */
function loadZstd(): Pick<ZstdPackage, 'compress' | 'decompress'> {
  const { compress, decompress, emscripten, wasm } = loadZstdPackage()
  emscripten.instantiateWasm = (imports, started) => {
    const instance = new WebAssembly.Instance(new WebAssembly.Module(wasm), imports)
    started(instance)
    return instance.exports
  }
  emscripten.init()
  return { compress, decompress }
}
