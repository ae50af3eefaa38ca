// Identifies the methods and the group members of the `Records` service.

/** Its clients act on gRPC status codes alone, whereas those of other services rely on the codes of earlier releases. */
export function isRecordsMethod(path: string): boolean {
  return path.startsWith('/weir.v1.Records/')
}

/** Starts the client id of a group member that an entry broker runs for a subscriber. */
export const SUBSCRIBER_CLIENT_ID_PREFIX = 'weir~subscribe-'
/**
 * Replaces that prefix when the entry broker shuts down while the subscriber is still processing a record. The
 * coordinator keeps such a held member, without a connection, for its rebalance timeout. Both values are in the group's
 * log, so a hold survives a change of coordinator.
 */
export const HELD_CLIENT_ID_PREFIX = 'weir~held-'
/** A paused or isolated entry broker keeps its partitions for this long. No handler can block its heartbeats. */
export const SUBSCRIBER_SESSION_TIMEOUT_MS = 10_000
