// V8 flags with which a node's process is started.

/**
 * The JavaScript heap of a busy node is small, about 16 MB, but its message buffers outside the heap are large. With a
 * small initial heap size V8 would therefore collect the whole heap many times a second; with a larger one than this,
 * garbage gathers for a quarter of an hour. The young generation would grow to 128 MiB from Node.js 24 on, and keep
 * dead buffers as long. V8 accepts these flags only on the command line.
 */
export const NODE_FLAGS: readonly string[] = ['--initial-old-space-size=48', '--max-semi-space-size=8']
