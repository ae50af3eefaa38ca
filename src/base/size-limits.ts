// Upper bounds on the size of a record batch, whatever the settings of its topic allow.

/** Largest batch that a producer may send, before and after decompression. `max.request.bytes` has the same maximum. */
export const PRODUCED_BATCH_BYTES_MAX = 64 * 1024 * 1024

/**
 * Largest batch in a log, before and after decompression; every reader and transport must accept it. Compaction can
 * nearly double a batch of tiny records, because a delete horizon adds up to 7 bytes to the timestamp of each.
 */
export const STORED_BATCH_BYTES_MAX = 2 * PRODUCED_BATCH_BYTES_MAX

/** Most topic ids that a broker names in its registration. */
export const REGISTRATION_TOPIC_IDS_MAX = 100
