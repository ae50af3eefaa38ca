// Hard limits that apply regardless of topic and broker settings.

/** The maximum size of a produced batch, compressed or not. */
export const PRODUCED_BATCH_BYTES_MAX = 64 * 1024 * 1024

/**
 * The maximum size of a batch in a log, compressed or not. Every reader and transport must accept this size. Compaction
 * can nearly double a batch of tiny records, because a delete horizon adds up to 7 bytes to each record's timestamp.
 */
export const STORED_BATCH_BYTES_MAX = 2 * PRODUCED_BATCH_BYTES_MAX

/** A dead letter may exceed max.message.bytes by this much, because it adds headers to a record that may be at the limit. */
export const DEAD_LETTER_ALLOWANCE_BYTES = 64 * 1024

/** The maximum size of a quorum backup. */
export const BACKUP_BYTES_MAX = 256 * 1024 * 1024

/** The maximum number of topic ids in a broker's registration request. */
export const REGISTRATION_TOPIC_IDS_MAX = 100

/** The maximum number of replicas in one page of a broker's load report. */
export const LOAD_PAGE_REPLICAS_MAX = 2_000
