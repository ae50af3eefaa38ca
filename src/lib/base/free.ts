// Frees large buffers explicitly. Otherwise V8 would run a full garbage collection for every 64 MiB of unreleased
// buffers, and these collections would take a fifth of the CPU time of a busy broker.

/** Smaller buffers are cheaper to garbage-collect than to free explicitly. */
const FREED_BYTES_MIN = 16 * 1024

/**
 * A closed MessagePort. Transferring a buffer to this port frees the buffer's memory. This is a substitute for
 * `ArrayBuffer.transfer`, which Node.js 20 lacks.
 */
let closedPort: InstanceType<typeof MessageChannel>['port1'] | undefined

/** True if `bytes` is large and spans its entire ArrayBuffer, which means that it is not a slice of a pool. */
export function isFreeable(bytes: Uint8Array): boolean {
  return bytes.length >= FREED_BYTES_MIN && bytes.length === bytes.buffer.byteLength
}

/**
 * Frees the ArrayBuffer that backs `bytes`, if `isFreeable(bytes)` is true. The caller must own the ArrayBuffer,
 * because all its views become empty.
 */
export function free(bytes: Uint8Array): void {
  if (!isFreeable(bytes)) return
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1
    closedPort.close()
  }
  try {
    closedPort.postMessage(undefined, [bytes.buffer as ArrayBuffer])
  } catch (error) {
    // Node.js marks some of its own buffers as untransferable. They are left to the garbage collector.
    if ((error as Error).name !== 'DataCloneError') throw error
  }
}
