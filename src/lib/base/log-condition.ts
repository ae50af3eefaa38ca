// What a replica knows about the completeness of its own log.

export const LOG_CONDITIONS = ['open', 'intact', 'uncertain', 'incomplete'] as const

/**
 * - `open`: since the replica was in the ISR, the log has stayed open, except for clean restarts of the same directory.
 * - `intact`: recovery found nothing missing.
 * - `uncertain`: the log may lack records that the replica has acknowledged.
 * - `incomplete`: it does lack such records.
 */
export type LogCondition = (typeof LOG_CONDITIONS)[number]

/** The maximum number of leader epochs with which a replica describes its log to the controller. */
export const REPORTED_EPOCHS_MAX = 16
