// Allocates memory for direct I/O, which requires aligned buffers.

const ResizableArrayBuffer = ArrayBuffer as new (length: number, options: { maxByteLength: number }) => ArrayBuffer

/**
 * Returns `length` zeros that start at a page boundary, because V8 maps whole pages for a resizable buffer. A page uses
 * no memory until it is written.
 */
export function alignedBuffer(length: number): Uint8Array {
  return new Uint8Array(new ResizableArrayBuffer(length, { maxByteLength: length }), 0, length)
}
