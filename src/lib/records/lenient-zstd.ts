// Decompresses produced zstd batches natively, for validation only. Like Kafka, this accepts some corrupt frames that
// the WebAssembly decoder rejects (see unreadable-batch.ts). Readers must not use it, because what it returns for such
// a frame depends on the host, and replicas would then be compacted differently.

import { nativeZstdDecoder } from './codec-libraries.ts'
import { SCRATCH_BYTES, scratchBuffer } from './scratch/scratch-buffer.ts'
import { zstdFrames } from './zstd-frame.ts'

/** A batch that may expand to more than this is always validated with the decoder that the readers use. */
export const LENIENT_BYTES_MAX = SCRATCH_BYTES

/**
 * Returns a view of the scratch buffer, or undefined if the WebAssembly decoder must decide. Throws Error if the frame
 * or block headers are malformed.
 */
export function decompressLeniently(bytes: Uint8Array, maxBytes: number): Uint8Array | undefined {
  const decompress = nativeZstdDecoder()
  if (decompress === undefined) return undefined
  const { from, maxContentBytes, to } = zstdFrames(bytes, true)[0]!
  if (to - from !== bytes.length || maxContentBytes > LENIENT_BYTES_MAX) return undefined
  const output = scratchBuffer().bytes
  const size = decompress(bytes, output, Math.min(maxContentBytes, maxBytes))
  return size < 0 ? undefined : output.subarray(0, size)
}
