// Frees large buffers without the garbage collector. V8 collects its whole heap for every 64 MiB of buffers that are
// left to it, which takes a fifth of the CPU time of a busy broker.

/** Smaller buffers cost less to collect than to free. */
const FREED_BYTES_MIN = 16 * 1024

/** What is transferred through a closed port has no owner any more. Node.js 20 lacks `ArrayBuffer.transfer`. */
let closedPort: InstanceType<typeof MessageChannel>['port1'] | undefined

/** True when `bytes` are all of a large buffer, and no part of a pool. */
export function isFreeable(bytes: Uint8Array): boolean {
  return bytes.length >= FREED_BYTES_MIN && bytes.length === bytes.buffer.byteLength
}

/** Frees the buffer of `bytes` if `isFreeable`. The caller must own it: all views of it are empty afterwards. */
export function free(bytes: Uint8Array): void {
  if (!isFreeable(bytes)) return
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1
    closedPort.close()
  }
  try {
    closedPort.postMessage(undefined, [bytes.buffer as ArrayBuffer])
  } catch (error) {
    // Node.js may forbid the transfer of a buffer that it has made. That one is left to the collector.
    if ((error as Error).name !== 'DataCloneError') throw error
  }
}
