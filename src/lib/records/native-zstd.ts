// Binds native zstd through the optional package koffi. The library is the one in the Node.js executable (22.15 and
// later), or else the one that Linux distributions include.

import { isError } from '../base/realms.ts'
import { loadNativePackage } from '../os/native-package.ts'
import { SCRATCH_BYTES, scratchBuffer } from './scratch/scratch-buffer.ts'

export type ZstdCompress = (bytes: Uint8Array, level: number) => Uint8Array
/** Returns the number of bytes written to `output`, at most `capacity`, or a negative number if it fails. */
export type ZstdDecompress = (frame: Uint8Array, output: Uint8Array, capacity: number) => number

export interface NativeZstd {
  readonly compress: ZstdCompress
  /** Undefined if the library is too old. */
  readonly decompress: ZstdDecompress | undefined
}

interface NativeLibrary {
  func(declaration: string): (...args: (Uint8Array | number)[]) => number
}

/** The part of koffi that is used. Its own types are not imported, because the package may be absent. */
interface Koffi {
  load(library: string | null): NativeLibrary
}

/** Given only a file name, macOS and Windows would also search the working directory. */
const LIBRARY_DIRECTORIES = ['/usr/lib/x86_64-linux-gnu', '/usr/lib/aarch64-linux-gnu', '/usr/lib64', '/usr/lib']

/** Versions before 1.5.6 accept corrupt sequences that Kafka rejects, and that would stop a Java consumer. */
const DECODER_VERSION_MIN = 10_506

/** Returns undefined if koffi or the library is not available. */
export function loadNativeZstd(): NativeZstd | undefined {
  let zstd = loadFrom(null)
  for (const directory of LIBRARY_DIRECTORIES) zstd ??= loadFrom(`${directory}/libzstd.so.1`)
  return zstd
}

/** A `name` of null means the executable. */
function loadFrom(name: string | null): NativeZstd | undefined {
  try {
    const library = (loadNativePackage('koffi') as Koffi | undefined)?.load(name)
    return library && { compress: bindCompress(library), decompress: bindDecompress(library) }
  } catch (error) {
    // The library or its functions are missing.
    if (!isError(error)) throw error
    return undefined
  }
}

function bindCompress(library: NativeLibrary): ZstdCompress {
  const compressBound = library.func('size_t ZSTD_compressBound(size_t)')
  const compress = library.func('intptr_t ZSTD_compress(void *, size_t, const void *, size_t, int)')
  return (bytes, level) => {
    const bound = compressBound(bytes.length)
    const output = bound <= SCRATCH_BYTES ? scratchBuffer().bytes : new Uint8Array(bound)
    const size = compress(output, bound, bytes, bytes.length, level)
    if (size < 0) throw new Error(`failed to compress ${bytes.length} bytes: zstd error code ${-size}`)
    return output.slice(0, size)
  }
}

function bindDecompress(library: NativeLibrary): ZstdDecompress | undefined {
  if (library.func('uint32_t ZSTD_versionNumber()')() < DECODER_VERSION_MIN) return undefined
  // The context is an opaque pointer, or null if it could not be allocated. It lasts as long as the process.
  const createContext = library.func('void *ZSTD_createDCtx()') as () => number | null
  const decompress = library.func('intptr_t ZSTD_decompressDCtx(void *, void *, size_t, const void *, size_t)')
  let context: number | null = null
  return (frame, output, capacity) => {
    context ??= createContext()
    return context === null ? -1 : decompress(context, output, Math.min(capacity, output.length), frame, frame.length)
  }
}
