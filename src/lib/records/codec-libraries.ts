// Loads each compression library on first use, to keep process startup fast. Loading is synchronous, because a
// top-level await would prevent CommonJS programs from loading this package.

import { bufferOf } from '../base/bytes.ts'
import { lazy } from '../base/lazy.ts'
import { loadNativePackage } from '../os/native-package.ts'
import { loadNativeZstd, type NativeZstd, type ZstdCompress, type ZstdDecompress } from './native-zstd.ts'
import { compressLz4, decompressLz4 } from './portable/lz4.ts'
import { compressSnappy, decompressSnappy } from './portable/snappy.ts'
import { ZstdDecoder } from './zstd-decoder.ts'
import { loadZstdPackage } from './zstd-package.ts'

interface Lz4Library {
  compressFrameSync(bytes: Buffer): Uint8Array
  decompressFrameSync(frame: Buffer): Uint8Array
}

interface SnappyLibrary {
  compressSync(bytes: Uint8Array): Uint8Array
  uncompressSync(block: Uint8Array): Uint8Array
}

export const lz4Library = lazy(
  (): Lz4Library =>
    (loadNativePackage('lz4-napi') as Lz4Library | undefined) ?? {
      compressFrameSync: compressLz4,
      decompressFrameSync: decompressLz4
    }
)
export const snappyLibrary = lazy(
  (): SnappyLibrary =>
    (loadNativePackage('snappy') as SnappyLibrary | undefined) ?? {
      compressSync: compressSnappy,
      uncompressSync: decompressSnappy
    }
)
export const zstdLibrary = lazy(loadZstd)

const portableZstd: ZstdCompress = (bytes, level) => zstdLibrary().compress(bufferOf(bytes), level)
let native: Partial<NativeZstd> | undefined

function nativeZstd(): Partial<NativeZstd> {
  return (native ??= loadNativeZstd() ?? {})
}

export function zstdCompressor(): ZstdCompress {
  return nativeZstd().compress ?? portableZstd
}

/** Only for lenient-zstd.ts. Returns undefined if the host has no native zstd of a suitable version. */
export function nativeZstdDecoder(): ZstdDecompress | undefined {
  return nativeZstd().decompress
}

/** If false, this thread compresses and validates zstd in WebAssembly, whose results are the same on every host. */
export function allowNativeZstd(isAllowed: boolean): void {
  native = isAllowed ? undefined : {}
}

/** The subset of the WebAssembly global used here. The Node.js type definitions do not declare it. */
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: object }
}

/**
 * Loads zstd synchronously, bypassing its asynchronous `init`. Compiling the 300 KB of WebAssembly takes about 3 ms.
 */
function loadZstd() {
  const { compress, emscripten, wasm } = loadZstdPackage()
  emscripten.instantiateWasm = (imports, started) => {
    const instance = new WebAssembly.Instance(new WebAssembly.Module(wasm), imports)
    started(instance)
    return instance.exports
  }
  emscripten.init()
  return { compress, decoder: new ZstdDecoder(emscripten) }
}
