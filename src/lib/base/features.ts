// The feature level from which a cluster may use each feature. src/lib/metadata/feature-level.ts explains the levels.
// Metadata records and settings declare their levels in their own tables.

export const FEATURE_LEVELS = {
  /** Brokers report their load. */
  balancing: 2,
  /** Metadata changes are recorded in the history. */
  history: 2,
  /** All nodes apply the broker and cluster settings in the metadata. */
  liveConfig: 2,
  /** Moves can be queued. At lower levels, they start immediately. */
  moveQueue: 2,
  /** The Raft log and its snapshots may record a membership. */
  quorumMembership: 2,
  /** Adds share groups. */
  shareGroups: 2,

  /** Adds eligible leader replicas and the checksums that recovery depends on. */
  diskFaults: 3,
  /** The intent of a drain is stored. At lower levels, a restart resumes the broker. */
  drainIntents: 3,
  /** The metadata stores broker.host.id. */
  hostIds: 3,
  /** Adds format 1 of the delivery state, and its pages. */
  jobQueues: 3,
  /** Adds `TopicImage.hasJobs`. */
  jobTopics: 3,
  /** Adds mirrors. */
  mirrors: 3,
  /** Every controller relays suspicions and no broker expects pings that it has not asked for. */
  pingRotation: 3,
  /** Adds tiered storage and backups. */
  remoteStorage: 3,
  /** A broker that supports this feature level applies the safest retention, even before the level is finalized. */
  safestRetention: 3,
  /** Every broker can coordinate the schema registry and protects its topic. */
  schemaRegistry: 3,
  /** Adds ACLs on schema registry subjects. */
  subjectAcls: 3,
  /** A deleted topic is kept for a grace period. */
  undelete: 3,

  /** Adds `MirrorDefinition.mayCopyAllAcls` and `MetadataImage.orphanedAcls`. */
  allAcls: 4,
  /** Adds `TierHead.isBackupOnly`. */
  backupHeads: 4,
  /**
   * Brokers publish the remote.backup.retention.ms of their files. Release 0.4 does not, so the values cannot be
   * compared below this level.
   */
  backupRetention: 4,
  /** Adds the upkeep state of a backup, and copies of its markers. */
  backupUpkeep: 4,
  /** Adds `TopicImage.hadLetters` and `MetadataImage.purgedExcludedIds`. */
  filterMarks: 4,
  /** Adds `TopicImage.isInternal`. */
  internalFlag: 4,
  /** Adds directory epochs, displaced replicas and complete segment layouts. */
  lineage: 4,
  /** Archives need not follow each other in offset order. Release 0.4 would report a needed one as unused. */
  mixedArchives: 4,
  /** Points may have stale partitions, and brokers replace single damaged objects. */
  partialPoints: 4,
  /** Adds `TopicMirror.promotedEnds`. */
  promotedEnds: 4,
  /** Adds `TopicMirror.purgeMarks`. */
  purgeMarks: 4,
  /** Every broker keeps unfinished jobs in the log. */
  queueHolds: 4,
  /** Every broker serves the gRPC `Records` service: `Publish` and `Subscribe`. */
  recordsService: 4,
  /** Adds `MirrorSecrets.extensions`. */
  saslExtensions: 4,
  /** The schema registry stores metadata, rules and imported GUIDs. */
  schemaContracts: 4,
  /** A restart turns a drained broker into a standby. */
  standbyBrokers: 4,
  /** Adds `TopicSource`, `RestoreGap` and the options of a restore. */
  topicRestore: 4,
  /** Every broker serves gRPC calls through its Kafka listener. */
  tunnel: 4,
  /** A delivery state may have ranges whose due times have not been read. */
  unscannedRanges: 4,

  /** A new cluster gets a `MetadataImage.clusterUuid`. */
  clusterUuid: 5,
  /** Every transaction coordinator fences the producers of evicted transactional ids. */
  idEviction: 5,
  /** Brokers summarize their idle logs, which then need no scan after a crash. */
  idleSummaries: 5,
  /** Every broker finds jobs by id or filter, and reads `PageKind.canceled`. */
  jobIds: 5,
  /** Every broker reads past an unreadable batch, so zstd may be validated natively. */
  lenientZstd: 5,
  /** Every broker reads the summary of evicted producers in a snapshot. */
  producerEviction: 5,
  /** Adds deduplication.window.ms. Every replica indexes the ids of stamped batches. */
  recordIds: 5,
  /** Every broker reads `PageKind.redriveSteps`. */
  redriveSteps: 5,
  /** The timestamp of a copied offset is renewed while the source has the offset. */
  renewedCopies: 5,
  /** Adds `TopicImage.rollback`, and every coordinator installs the groups of a rollback. */
  rollback: 5,
  /** Adds `TopicImage.schedules`. */
  schedules: 5,
  /** A coordinator keeps a member that has detached from its stream until its session expires. */
  subscriberHandover: 5,
  /** Every controller reads `LogDetails.isUndeleted`. */
  undeletedLogs: 5,
  /** A stored batch may have a timestamp outside ±(2^53−1). */
  wideTimestamps: 5,
  /** No follower applies retention on its own, so the log start offset that a replica has stored came from a leader. */
  leaderRetention: 5
} as const

/** True if the finalized level of a metadata image includes `feature`. */
export function supports(image: { readonly featureLevel: number }, feature: keyof typeof FEATURE_LEVELS): boolean {
  return image.featureLevel >= FEATURE_LEVELS[feature]
}
