// The public types of the SDK for the bucket: tiered storage, backups and restores.

export interface BucketAdmin {
  /** Reports the newest restore point, what it leaves out, and what prevents the next one. */
  describeBackup(): Promise<BackupStatus>
  /**
   * Reports which records of a topic are in the bucket. Omits partitions that are not tiered or whose leader does not
   * respond, and all of them without the DESCRIBE_CONFIGS permission.
   */
  describeTier(topic: string): Promise<readonly PartitionTier[]>
  /** Has every running broker write, read, list and delete a small object. Omits brokers without a bucket. */
  probeBucket(): Promise<readonly BucketProbe[]>
  /**
   * Starts to restore this cluster, which must be empty, from a bucket. The restore continues without this client, and
   * the call is safe to repeat. It needs the ALL permission on the cluster.
   */
  restoreCluster(options: RestoreOptions): Promise<RestorePlan>
  describeRestore(): Promise<RestoreStatus>
  /** Resolves when the restore is done. Rejects with REQUEST_TIMED_OUT, which does not cancel it. */
  waitForRestore(options?: WaitForRestoreOptions): Promise<RestoreStatus>
}

/** A consistent state of the whole cluster. */
export interface RestorePoint {
  readonly sequence: number
  /** In milliseconds since the Unix epoch. */
  readonly timeMs: number
}

export interface BackupProblem {
  /** A short identifier. Future releases may add codes. */
  readonly code: string
  readonly message: string
  /** Empty unless the problem concerns one topic. */
  readonly topic: string
}

export interface BackupStatus {
  /** The value of `remote.storage.url`. Empty if the cluster has no bucket. */
  readonly url: string
  /** The directory under the URL that this cluster writes to. Empty until it has been created. */
  readonly archiveId: string
  /** True if there is no problem, and the backup has missed at most two intervals plus 10 s. */
  readonly current: boolean
  /** Absent until the first restore point is complete. */
  readonly newest?: RestorePoint
  readonly oldest?: RestorePoint
  /** The time since the backup last had everything, or -1 without a restore point. */
  readonly ageMs: number
  /** False without a restore point, and shortly after a failover, when clock skew can make `ageMs` too low. */
  readonly ageMeasured: boolean
  readonly intervalMs: number
  readonly retentionMs: number
  /** The topics whose records the newest point lacks, with the reasons. A `mirrored` one lacks only the latest. */
  readonly leftOut: readonly BackupProblem[]
  /** The archives that the cluster used before. `needed` is false once none of its tiers and points can need one. */
  readonly earlierArchives: readonly { readonly archiveId: string; readonly url: string; readonly needed: boolean }[]
  readonly problems: readonly BackupProblem[]
}

export interface PartitionTier {
  readonly partition: number
  readonly logStartOffset: number
  /** The leader reads records before this offset from the bucket. */
  readonly localStartOffset: number
  /** The offset after the last uploaded record, or -1 if nothing is uploaded. */
  readonly remoteEndOffset: number
  readonly highWatermark: number
  /** The two sizes overlap. */
  readonly localBytes: number
  readonly remoteBytes: number
}

export interface BucketProbe {
  readonly broker: number
  /** Empty if the broker did not respond. */
  readonly url: string
  /** Which request failed, and why. Absent if all succeeded. */
  readonly error?: string
}

export interface RestoreOptions {
  /** The `remote.storage.url` of the old cluster. The brokers use their own endpoint and credentials. */
  readonly from: string
  /** Selects the cluster if several have written to the URL. */
  readonly archiveId?: string | undefined
  /** Restores only these topics. */
  readonly topics?: readonly string[] | undefined
  /** Selects the newest restore point at or before this time, in milliseconds since the Unix epoch. */
  readonly atMs?: number | undefined
  /** Resolves with the plan without changing anything. */
  readonly validateOnly?: boolean | undefined
}

export interface RestorePlan {
  readonly archiveId: string
  readonly sourceClusterId: string
  readonly point: RestorePoint
  readonly topics: readonly RestoredTopic[]
  readonly users: number
  readonly acls: number
  /** What will differ from the old cluster, such as a lower replication factor. */
  readonly warnings: readonly BackupProblem[]
}

export interface RestoredTopic {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly downloadBytes: number
  /** The bytes that stay in the bucket and are served from there. */
  readonly tieredBytes: number
}

export interface RestoreStatus {
  readonly state: 'none' | 'running' | 'done'
  readonly url: string
  readonly archiveId: string
  readonly point?: RestorePoint
  readonly partitions: number
  readonly restoredPartitions: number
  /** What delays the restore. The cluster keeps retrying. */
  readonly problems: readonly BackupProblem[]
}

export interface WaitForRestoreOptions {
  /** Default: the `timeoutMs` of the connection. */
  readonly timeoutMs?: number | undefined
  readonly onProgress?: ((status: RestoreStatus) => void) | undefined
}
