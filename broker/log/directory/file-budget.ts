// Shares the limit on open files between logs and connections.

/** Files for Node.js itself, connections to other nodes, and small files while they are written. */
const OTHER_FILES = 64
/** Fractions of the remaining files. The rest is for clients of gRPC. */
const SEGMENTS_PART = 0.6
const CLIENTS_PART = 0.15
const SEGMENT_FILES_MIN = 4

/** How many files of segments may be open. `filesMax`: the limit of `ulimit -n`; Infinity when it is unknown. */
export function segmentFilesWithin(filesMax: number): number {
  return Math.max(Math.floor((filesMax - OTHER_FILES) * SEGMENTS_PART), SEGMENT_FILES_MIN)
}

/** The smaller of `connections` (max.connections) and the number that the open files allow. */
export function connectionsWithin(filesMax: number, connections: number): number {
  return Math.min(connections, Math.max(Math.floor((filesMax - OTHER_FILES) * CLIENTS_PART), 1))
}
