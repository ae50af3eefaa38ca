// Compresses with native zstd through the optional package koffi. The library is the one in the Node.js executable
// (22.15 and later), or else the one that Linux distributions include.

import { isError } from '../base/realms.ts'
import { loadNativePackage } from '../os/native-package.ts'
import { SCRATCH_BYTES, scratchBuffer } from './scratch/scratch-buffer.ts'

export type ZstdCompress = (bytes: Uint8Array, level: number) => Uint8Array
type NativeFunction = (...args: (Uint8Array | number)[]) => number

/** The part of koffi that is used. Its own types are not imported, because the package may be absent. */
interface Koffi {
  load(library: string | null): { func(declaration: string): NativeFunction }
}

/** Given only a file name, macOS and Windows would also search the working directory. */
const LIBRARY_DIRECTORIES = ['/usr/lib/x86_64-linux-gnu', '/usr/lib/aarch64-linux-gnu', '/usr/lib64', '/usr/lib']

/** Returns undefined if koffi or the library is not available. */
export function loadNativeZstd(): ZstdCompress | undefined {
  let compress = loadFrom(null)
  for (const directory of LIBRARY_DIRECTORIES) compress ??= loadFrom(`${directory}/libzstd.so.1`)
  return compress
}

/** A `name` of null means the executable. */
function loadFrom(name: string | null): ZstdCompress | undefined {
  try {
    const library = (loadNativePackage('koffi') as Koffi | undefined)?.load(name)
    if (library === undefined) return undefined
    const compressBound = library.func('size_t ZSTD_compressBound(size_t)')
    const compress = library.func('intptr_t ZSTD_compress(void *, size_t, const void *, size_t, int)')
    return (bytes, level) => {
      const bound = compressBound(bytes.length)
      const output = bound <= SCRATCH_BYTES ? scratchBuffer().bytes : new Uint8Array(bound)
      const size = compress(output, bound, bytes, bytes.length, level)
      if (size < 0) throw new Error(`failed to compress ${bytes.length} bytes: zstd error code ${-size}`)
      return output.slice(0, size)
    }
  } catch (error) {
    // The library or its functions are missing.
    if (!isError(error)) throw error
    return undefined
  }
}
