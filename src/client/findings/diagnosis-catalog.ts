// The part of the catalog of findings that only `explain` and `doctor` report, with one record per table of the manual.
// Their sentences depend on the evidence, so the assessments in `diagnosis` compose them.

import type { Entry } from './entry.ts'

export const PARTITION_FINDINGS = {
  'not-found': { category: 'partition', severity: 'error', meaning: 'The subject does not exist' },
  'not-authorized': {
    category: 'partition',
    severity: 'error',
    otherSeverities: ['info'],
    meaning: 'The caller lacks a permission'
  },
  'no-leader': {
    category: 'partition',
    severity: 'error',
    meaning: 'The partition has no leader',
    alerts: ['WeirPartitionsOffline']
  },
  'leader-unreachable': { category: 'partition', severity: 'error', meaning: 'The leader does not respond' },
  'leader-not-ready': { category: 'partition', severity: 'error', meaning: 'The leader is not serving yet' },
  'topic-mirrored': {
    severity: 'info',
    otherSeverities: ['warning'],
    meaning: "The topic is a mirror's read-only copy"
  },
  'replica-down': { category: 'partition', severity: 'warning', meaning: "A replica's broker is down" },
  'replica-fenced': { category: 'partition', severity: 'warning', meaning: "A replica's broker is fenced" },
  'replica-draining': { category: 'partition', severity: 'warning', meaning: "A replica's broker is draining" },
  'replica-failed': { category: 'partition', severity: 'warning', meaning: 'A replica has failed' },
  'replica-disk-full': { category: 'partition', severity: 'warning', meaning: "A replica's disk is full" },
  'replica-disconnected': { category: 'partition', severity: 'warning', meaning: 'A replica cannot reach the leader' },
  'replica-throttled': { category: 'partition', severity: 'warning', meaning: 'A throttle slows a replica down' },
  'replica-behind': { category: 'partition', severity: 'warning', meaning: 'A replica has not caught up' },
  'move-stalled': {
    category: 'partition',
    severity: 'warning',
    meaning: 'A move cannot complete',
    alerts: ['WeirMovesStalled']
  },
  'follower-holds-high-watermark': {
    category: 'partition',
    severity: 'error',
    meaning: 'The high watermark waits for a follower'
  },
  'disk-holds-high-watermark': {
    category: 'partition',
    severity: 'error',
    meaning: 'The high watermark waits for a disk'
  },
  'open-transaction': {
    category: 'partition',
    severity: 'info',
    otherSeverities: ['warning'],
    meaning: 'A transaction holds the last stable offset. It becomes a warning after 30 s',
    alerts: ['WeirTransactionHanging']
  },
  'untracked-transaction': {
    category: 'partition',
    severity: 'info',
    otherSeverities: ['warning'],
    meaning: 'Like `open-transaction`, but no coordinator lists the transaction',
    alerts: ['WeirTransactionHanging']
  },
  'last-leader-change': {
    category: 'partition',
    severity: 'info',
    meaning: 'When and why the leader last changed, from the [history](reference/history.md)'
  }
} satisfies Record<string, Entry>

export const STORAGE_FINDINGS = {
  'records-held': { severity: 'info', meaning: 'A [hold](troubleshooting.md#held-records) keeps old records' },
  'hold-rejects-writes': {
    severity: 'error',
    meaning: 'The topic rejects writes, because it keeps unfinished jobs while a disk is low on space',
    alerts: ['WeirHoldRejectsWrites']
  },
  'retention-unlimited': { category: 'storage', severity: 'info', meaning: 'No retention limit applies' },
  'retention-not-reached': { category: 'storage', severity: 'info', meaning: 'The log is within its limits' },
  'retention-check-pending': { category: 'storage', severity: 'info', meaning: 'Deletion awaits the next check' },
  'retention-uncommitted': { category: 'storage', severity: 'info', meaning: 'A segment is not fully committed' },
  'retention-future-timestamp': {
    category: 'storage',
    severity: 'warning',
    meaning: 'A timestamp in the future postpones deletion'
  },
  'retention-whole-segments': { category: 'storage', severity: 'info', meaning: 'Only whole segments are deleted' },
  'compaction-failed': {
    category: 'storage',
    severity: 'error',
    meaning: 'The last compaction failed',
    alerts: ['WeirCompactionFailing']
  },
  'compaction-pending': { category: 'storage', severity: 'info', meaning: 'A compaction is due or running' },
  'compaction-active-segment': {
    category: 'storage',
    severity: 'info',
    meaning: 'The active segment is not compacted'
  },
  'compaction-blocked': {
    category: 'storage',
    severity: 'info',
    meaning: 'Compaction cannot pass the last stable offset'
  },
  'compaction-min-lag': { category: 'storage', severity: 'info', meaning: 'The records are too recent to compact' },
  'compaction-dirty-ratio': { category: 'storage', severity: 'info', meaning: 'Too little of the log is uncompacted' }
} satisfies Record<string, Entry>

export const GROUP_FINDINGS = {
  'consumer-stuck': {
    category: 'group',
    severity: 'error',
    meaning: 'The member committed no progress while it was watched, or is [held](troubleshooting.md#held-members)',
    alerts: ['WeirConsumerGroupLagging']
  },
  'no-committed-offset': {
    category: 'group',
    severity: 'warning',
    meaning: 'The member has never committed. It is stuck, or started at the end and has received nothing'
  },
  'consumer-blocked-by-transaction': {
    category: 'group',
    severity: 'error',
    meaning: 'The member makes no progress, and its next record lies at or after the start of an open transaction'
  },
  'consumer-slow': {
    category: 'group',
    severity: 'warning',
    meaning:
      'The member commits more slowly than the producers write, or is busy with the backlog of another partition',
    alerts: ['WeirConsumerGroupLagging']
  },
  'consumer-catching-up': { category: 'group', severity: 'info', meaning: 'The member outpaces the producers' },
  'no-members': { category: 'group', severity: 'warning', meaning: 'The group lags and has no members' },
  'partition-unassigned': { category: 'group', severity: 'warning', meaning: 'No member reads a lagging partition' },
  'topic-unassigned': {
    category: 'group',
    severity: 'warning',
    meaning: 'No partition of a subscribed topic is assigned, for example because the name is misspelled'
  },
  'offset-out-of-range': {
    category: 'group',
    severity: 'warning',
    meaning: 'The committed offset is outside the log, for example because unread records were deleted'
  },
  'lag-unknown': { category: 'group', severity: 'error', meaning: "A partition's leader is unavailable" },
  'coordinator-unavailable': { category: 'group', severity: 'error', meaning: 'The coordinator is unavailable' },
  'rebalance-stuck': { category: 'group', severity: 'error', meaning: 'A rebalance has been running for 10 s' },
  'members-timing-out': {
    category: 'group',
    severity: 'warning',
    meaning: 'At least three rebalances in 10 minutes had a timeout as their cause'
  },
  'frequent-rebalances': {
    category: 'group',
    severity: 'warning',
    meaning: 'At least three rebalances in 10 minutes had anything but a join as their cause'
  },
  'last-rebalance': { category: 'group', severity: 'info', meaning: 'The cause of the last rebalance' },
  'idle-members': { category: 'group', severity: 'info', meaning: 'Some members have no partition' }
} satisfies Record<string, Entry>

export const QUEUE_FINDINGS = {
  'no-workers': {
    category: 'queue',
    severity: 'error',
    otherSeverities: ['info'],
    meaning: 'The queue has no workers',
    alerts: ['WeirQueueLagging']
  },
  'queue-paused': { severity: 'info', meaning: 'The queue is paused' },
  'rate-limited': { severity: 'info', meaning: 'The rate limit holds back ready jobs' },
  'workers-stalled': {
    severity: 'warning',
    otherSeverities: ['info'],
    meaning: 'No job has started for 10 s, or for 60 s if none is ready',
    alerts: ['WeirQueueLagging']
  },
  'keys-blocked': { severity: 'info', meaning: 'Jobs wait for an earlier job with the same key' },
  'keys-blocked-by-dead-jobs': { severity: 'warning', meaning: 'Jobs wait for a dead job with the same key' },
  'waiting-limit-reached': { severity: 'error', meaning: 'A partition cannot track more waiting jobs' },
  'jobs-unreadable': { severity: 'error', meaning: 'The leader cannot read some jobs' },
  'all-records-waiting': { category: 'queue', severity: 'warning', meaning: 'Every unfinished job is in a backoff' },
  'unfinished-limit-reached': {
    category: 'queue',
    severity: 'warning',
    otherSeverities: ['info'],
    meaning: 'A partition is at its limit of unfinished records'
  },
  'dead-letters': { category: 'queue', severity: 'info', meaning: 'The queue has dead letters' },
  'no-dead-letter-topic': {
    category: 'queue',
    severity: 'info',
    meaning: 'Failed records are discarded',
    alerts: ['WeirQueueJobsDiscarded']
  },
  'dead-letter-topic-missing': {
    category: 'queue',
    severity: 'warning',
    otherSeverities: ['error'],
    meaning: 'The dead-letter topic does not exist'
  },
  'dead-letters-blocked': {
    category: 'queue',
    severity: 'error',
    meaning: 'Dead letters cannot be written',
    alerts: ['WeirDeadLettersBlocked']
  },
  'records-expiring': {
    category: 'queue',
    severity: 'warning',
    meaning: 'Retention will soon delete unprocessed records of a queue without a hold',
    alerts: ['WeirQueueRecordsExpiring']
  }
} satisfies Record<string, Entry>

export const BUCKET_FINDINGS = {
  tiered: { severity: 'info', meaning: 'Which offsets are in the bucket, and what the next upload waits for' },
  'not-backed-up': { severity: 'info', meaning: "The newest restore point lacks the topic's records" },
  'backup-behind': {
    severity: 'warning',
    otherSeverities: ['info'],
    meaning: 'The backup fails, is partial or unverified, has no point yet, or is older than three intervals plus 10 s',
    alerts: ['WeirBackupBehind']
  },
  'backup-damaged': {
    severity: 'warning',
    otherSeverities: ['error'],
    meaning:
      'An object is [missing or corrupt](bucket.md#verifying-the-backup). The doctor fails if the newest point or a tier needs it'
  },
  'bucket-versioned': {
    severity: 'info',
    meaning: 'The bucket [keeps deleted objects](bucket.md#setting-up-a-bucket) unless a lifecycle rule expires them'
  },
  'bucket-unusable': {
    severity: 'error',
    meaning: "A broker [cannot put, read, list or delete](bucket.md#if-the-bucket-fails) the doctor's test object"
  }
} satisfies Record<string, Entry>

export const MIRROR_FINDINGS = {
  'mirror-blocked': {
    severity: 'error',
    meaning: 'A problem other than a stopped topic [needs an operator](migration.md#if-a-mirror-stops)',
    alerts: ['WeirMirrorIncomplete']
  },
  'mirror-retrying': { severity: 'warning', meaning: 'The mirror retries after a failure' },
  'mirror-paused': { severity: 'warning', meaning: 'The mirror is paused' },
  'mirror-behind': {
    severity: 'info',
    otherSeverities: ['warning'],
    meaning: 'Records remain to be copied. It becomes a warning after 60 s',
    alerts: ['WeirMirrorLagging']
  },
  'mirror-difference': {
    severity: 'info',
    otherSeverities: ['warning'],
    meaning:
      'Something differs from the source, such as an unsupported setting. It is a warning if it [prevents a promotion](reference/mirrors.md#differences), or if the source has records that one missed'
  }
} satisfies Record<string, Entry>

export const BROKER_FINDINGS = {
  'broker-down': {
    category: 'cluster',
    severity: 'error',
    meaning: 'The broker is fenced and does not respond',
    alerts: ['WeirBrokerFenced', 'WeirNodeDown']
  },
  'broker-fenced': {
    category: 'cluster',
    severity: 'error',
    meaning: 'The broker is running, but fenced',
    alerts: ['WeirBrokerFenced']
  },
  'broker-starting': { category: 'cluster', severity: 'warning', meaning: 'The broker is loading logs or metadata' },
  'broker-draining': {
    category: 'cluster',
    severity: 'warning',
    meaning: 'The broker is drained, being decommissioned or shutting down'
  },
  'last-broker-change': { category: 'cluster', severity: 'info', meaning: 'When and why its state last changed' }
} satisfies Record<string, Entry>

export const CONNECTION_FINDINGS = {
  'client-config-invalid': { category: 'connection', severity: 'error', meaning: "The client's settings are invalid" },
  'bootstrap-unreachable': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: 'A bootstrap address does not respond'
  },
  'wrong-protocol': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: 'A bootstrap address is not a gRPC listener'
  },
  'node-not-serving': { category: 'connection', severity: 'error', meaning: 'A node does not serve requests' },
  'different-clusters': { category: 'connection', severity: 'error', meaning: 'The addresses span several clusters' },
  'advertised-unreachable': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning', 'info'],
    meaning: "A broker's gRPC, Kafka or HTTP address cannot be reached"
  },
  'advertised-wrong-node': { category: 'connection', severity: 'error', meaning: 'An address leads to another node' },
  'listener-missing': { severity: 'warning', meaning: 'A broker lacks a listener that others have' },
  'connection-limit': {
    severity: 'error',
    meaning: 'A listener is at a connection limit',
    alerts: ['WeirConnectionsNearLimit']
  },
  'tls-required': { category: 'connection', severity: 'error', meaning: 'The node requires TLS, unlike the client' },
  'tls-not-enabled': { category: 'connection', severity: 'error', meaning: 'The client uses TLS, unlike the node' },
  'client-certificate-required': {
    category: 'connection',
    severity: 'error',
    meaning: 'The node requires a client certificate'
  },
  'client-certificate-rejected': {
    category: 'connection',
    severity: 'error',
    meaning: "The node rejects the client's certificate"
  },
  'certificate-untrusted': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: "The client does not trust a node's certificate"
  },
  'certificate-name-mismatch': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: "A certificate does not cover the node's address"
  },
  'certificate-expired': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: 'A certificate has expired'
  },
  'certificate-not-yet-valid': {
    category: 'connection',
    severity: 'error',
    otherSeverities: ['warning'],
    meaning: 'A certificate is not valid yet'
  },
  'certificate-expiring': {
    category: 'connection',
    severity: 'warning',
    meaning: 'The certificate of a node or of the client expires within 14 days',
    alerts: ['WeirCertificateExpiring']
  },
  'login-failed': { category: 'connection', severity: 'error', meaning: 'The client cannot authenticate' },
  'clock-skew': {
    category: 'connection',
    severity: 'warning',
    meaning: "A broker's clock differs from the client's by more than 2 s"
  },
  'mixed-versions': { category: 'connection', severity: 'warning', meaning: 'The nodes run different versions' }
} satisfies Record<string, Entry>

export const SETTING_FINDINGS = {
  'unclean-election-enabled': { category: 'setting', severity: 'warning', meaning: 'A failover can lose records' },
  'single-replica': { category: 'setting', severity: 'warning', meaning: 'A topic has only one replica' },
  'min-isr-equals-replicas': { category: 'setting', severity: 'warning', meaning: "One broker's restart stops writes" },
  'unflushed-single-copy': { category: 'setting', severity: 'warning', meaning: 'One power loss can lose records' },
  'no-disk-reserve': { category: 'setting', severity: 'warning', meaning: 'A broker reserves no free disk space' },
  'allow-everyone': { category: 'setting', severity: 'warning', meaning: 'Resources without ACLs are open to all' },
  'console-exposed': { severity: 'warning', meaning: 'The console is reachable from other machines without a login' },
  'single-controller': { category: 'setting', severity: 'info', meaning: 'The cluster has only one controller' },
  'add-on-missing': {
    severity: 'info',
    meaning:
      'The client or a broker runs without a [native add-on](reference/platforms.md#native-add-ons), which is slower'
  }
} satisfies Record<string, Entry>

export const DIAGNOSIS_FINDINGS = {
  ...PARTITION_FINDINGS,
  ...STORAGE_FINDINGS,
  ...GROUP_FINDINGS,
  ...QUEUE_FINDINGS,
  ...BUCKET_FINDINGS,
  ...MIRROR_FINDINGS,
  ...BROKER_FINDINGS,
  ...CONNECTION_FINDINGS,
  ...SETTING_FINDINGS
}
