// Decompresses zstd frames in WebAssembly, with one context for all calls.
//
// Native zstd is twice as fast, but what it returns for a corrupt frame depends on its version and the host. The fast
// Huffman loops of its 64-bit builds do not check where a stream ends, and only the compile-time macro
// HUF_DISABLE_FAST_DECODE turns them off. The parameter ZSTD_d_disableHuffmanAssembly merely selects the same loops in
// C. Versions before 1.5.6 also accept corrupt sequences.

import type { EmscriptenModule } from './zstd-package.ts'

/** The result for zstd's "destination buffer is too small" error. */
const TOO_SMALL = -70

/** A frame is corrupt. Unlike a lack of memory, this happens on every host and at every attempt. */
export class CorruptFrameError extends Error {}

export class ZstdDecoder {
  readonly #module: EmscriptenModule
  readonly #context: number
  /** The address of the allocation that holds the last frame and its content. */
  #input = 0

  constructor(module: EmscriptenModule) {
    this.#module = module
    const { _ZSTD_createDCtx: createContext } = module
    this.#context = createContext()
  }

  /**
   * Returns a view of the WebAssembly memory, which is valid until zstd is used again. Returns undefined if the content
   * does not fit in `capacity` bytes. Throws CorruptFrameError if the frame is corrupt.
   */
  decode(frame: Uint8Array, capacity: number): Uint8Array | undefined {
    const module = this.#module
    const { _free: free, _malloc: malloc, _ZSTD_decompress_usingDict: decompress } = module
    free(this.#input)
    const input = (this.#input = malloc(frame.length + capacity))
    if (input === 0) throw new Error(`failed to allocate ${frame.length + capacity} bytes for a zstd frame`)
    module.HEAPU8.set(frame, input)
    const output = input + frame.length
    const size = decompress(this.#context, output, capacity, input, frame.length, 0, 0)
    if (size === TOO_SMALL) return undefined
    if (size < 0) throw new CorruptFrameError('corrupt zstd frame', { cause: new Error(`zstd error code ${-size}`) })
    return module.HEAPU8.subarray(output, output + size)
  }
}
