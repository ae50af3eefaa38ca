// Divides the open file limit between log segments and client connections.

/** File descriptors reserved for Node.js, connections to other nodes, and small files that are being written. */
const OTHER_FILES = 64
/** The shares of the remaining descriptors for segments and Kafka connections. The rest is left for gRPC clients. */
const SEGMENTS_PART = 0.6
const CLIENTS_PART = 0.15
const SEGMENT_FILES_MIN = 4

/** Returns the maximum number of open segment files. `filesMax` is the `ulimit -n` value, or Infinity if unknown. */
export function segmentFilesWithin(filesMax: number): number {
  return Math.max(Math.floor((filesMax - OTHER_FILES) * SEGMENTS_PART), SEGMENT_FILES_MIN)
}

/** Returns `connections` (max.connections), capped at the number that the open file limit allows. */
export function connectionsWithin(filesMax: number, connections: number): number {
  return Math.min(connections, Math.max(Math.floor((filesMax - OTHER_FILES) * CLIENTS_PART), 1))
}
