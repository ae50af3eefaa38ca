// The values of the enumerated fields in ShareFetch and ShareAcknowledge requests.

/** The values of `shareSessionEpoch` that open and close a share session. */
export const ShareSessionEpoch = { OPEN: 0, CLOSE: -1 } as const
/** The values of `acknowledgeTypes`. */
export const AcknowledgeTypeCode = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const
/** The values of `shareAcquireMode` (KIP-1206). */
export const ShareAcquireMode = { BATCH_OPTIMIZED: 0, RECORD_LIMIT: 1 } as const
/** The maximum length of a member id in the requests of a share group. */
export const MEMBER_ID_LENGTH_MAX = 36

/** The maximum number of partitions in one share session, and in one request. */
export const SESSION_PARTITIONS_MAX = 10_000
