// The V8 flags for broker and controller processes.

/**
 * A busy node has a small JavaScript heap (about 30 MB) but large off-heap message buffers. With a smaller initial old
 * space, V8 would run a full garbage collection many times per second. With a larger one, garbage would accumulate for
 * 15 minutes.
 *
 * The semi-space limit is needed in Node.js 24 and later. Without it, the young generation grows to 128 MiB, which
 * delays the release of unused buffers. V8 accepts these flags only on the command line.
 */
export const NODE_FLAGS: readonly string[] = ['--initial-old-space-size=48', '--max-semi-space-size=8']
