// The sources of the numbers in the manual that concern running a cluster: its nodes, disks, balancing and diagnosis.

import { spaceThresholds } from '../../../../broker/log/directory/space-thresholds.ts'
import { MIB } from '../../../../src/lib/config/key.ts'
import type { Facts } from './number-check.ts'
import { DAY_MS } from './quantities.ts'
import { constant, numberAfter, setting } from './source-values.ts'

const EXAMPLE_VOLUME_BYTES = 100 * 1024 * MIB
const SPACE = spaceThresholds(EXAMPLE_VOLUME_BYTES, constant('free-space', 'AUTO_BYTES_MAX'))
const port = (offset: string, node = 1) =>
  constant('local-cluster', 'BASE_PORT') + constant('local-ports', offset) + node - 1
const liveness = (name: string) => constant('templates/statefulsets', `livenessProbe.${name}`)
const history = (name: string) => `metadata-history: RETENTION.${name}.entries, RETENTION.${name}.bytes`

export const CLUSTER_FACTS: Facts = {
  // Ports and processes.
  'cannot start restarts': 'child-policy: NODE_BACKOFF.maxMs',
  'adds the schema registry on': numberAfter(
    'deploy/helm/weir/templates/services.yaml',
    'name: schema-registry, port: '
  ),
  'if `/live` fails for': liveness('periodSeconds') * liveness('failureThreshold') * 1000,
  'past a multiple of': numberAfter('deploy/helm/weir/templates/_tls.tpl', '$count = mul '),
  '\\bports?\\b|Clients connect to': ['BROKER_KAFKA', 'BROKER_GRPC', 'BROKER_HTTP', 'BROKER_REGISTRY'].map((name) =>
    port(name)
  ),
  'for broker 2, and so on': port('BROKER_REGISTRY', 2),
  'base port; ': 'local-ports: BROKER_GRPC, BROKER_KAFKA, BROKER_REGISTRY, BROKER_HTTP, CONTROLLER_HTTP',
  'one per available core': 'host-plan: AUTO_PROCESSES_MAX',
  '--port-step': 'process-numbers: PORT_STEP',
  'which no other broker may use': 'process-numbers: ID_STEP',
  'without startup progress': 'start-progress: STALL_MS',
  'rotates them at': 'error-output: LOG_FILE_BYTES',
  'as user': numberAfter('deploy/Dockerfile', '\nUSER '),
  "Raise the brokers'": 'values: broker.healthWaitSeconds * 1000',
  stopDelaySeconds: 'values: controller.stopDelaySeconds',
  'and keeps \\d+ files': 'values: backup.keep',
  'listener named `EXTERNAL`': 'values: external.port',
  '^`group.grpc.connection.loss.grace.ms`': 'local-settings: group.grpc.connection.loss.grace.ms',
  '^`offsets.topic.num.partitions`': 'local-settings: offsets.topic.num.partitions',
  '^`transaction.state.log.num.partitions`': 'local-settings: transaction.state.log.num.partitions',

  // The command line.
  'Durations take': 'cli/parse: DAY_MS',
  '^Exit code \\d+ \\| Read the error|^\\d+ \\| Invalid usage|file are unusable': 'command-run: EXIT.usage',
  '^\\d+ \\| No `--bootstrap`|if there is no quorum|finds no coordinator|Without a quorum, the counts|registry is unreachable \\(':
    'command-run: EXIT.unreachable',
  '^\\d+ \\| (A check failed|Incompatible)|exit code is|exits? with (code )?4|\\(exit code \\d+ (if|on)':
    'command-run: EXIT.checkFailed',
  'A fatal error in|exit(ed|s) with code \\d\\d|Exit code \\d\\d': 'os/process: crashed',
  'interrupted twice': 'process-io: INTERRUPTED',
  'waits for each node for half': 'health-observer: STEP_TIMEOUT_MS_MAX',
  'number of records \\(default': 'commands/bench: RECORDS',
  'Rows follow RFC': ['csv-rows: ROW_BYTES_MAX', 'csv-input: COLUMNS_MAX'],
  'must match all filters': 'record-filter: TERMS_MAX, TEXT_BYTES_MAX',

  // Failover and maintenance.
  'may stall writes for': [setting('replica.lag.time.max.ms'), 2 * setting('replica.lag.time.max.ms')],
  'until this one stops': 'stop-service: RESERVATION_MS',
  'Leadership returns after': setting('leader.rebalance.delay.ms'),
  'fails or lags for': setting('replica.lag.time.max.ms'),
  'for another log to compare|for a broker that does not return': setting('leader.recovery.timeout.ms'),
  'Followers learn of commits':
    'follower-stream: HIGH_WATERMARK_DELAY_MS, HIGH_WATERMARK_DELAY_MS + BUSY_HIGH_WATERMARK_DELAY_MS',
  'pings in turn every': ['peer-monitor: ROUND_MS', 'features: pingRotation'],
  'five measured round trips': 'broker-sessions: RECONNECT_MS_MAX',
  'the host of the advertised': 'features: hostIds',
  'A download expires after': 'controller/service/backup-service: IDLE_MS_MAX',
  'without a controller for': 'broker-readiness: SILENCE_MS_MIN',
  'Queues wait for that too': 'timekeeper: QUORUM_WAIT_MS',
  'Its partition reloads after': 'coordinator/runtime: RELOAD_BACKOFF.firstMs, RELOAD_BACKOFF.maxMs',
  'with a stack trace': 'internal-errors: LINES_PER_SECOND_MAX',
  'for a pending member': 'classic-group: PENDING_MEMBER_GRACE_MS',
  'members send more heartbeats':
    setting('group.consumer.heartbeat.interval.ms') * constant('consumer-heartbeats', 'HEARTBEATS_PER_SESSION_MIN'),

  // Disks, retention and compaction.
  'deleted topic stays on disk': setting('delete.topic.grace.ms'),
  'they can be undeleted for': 'features: undelete',
  'return to the built-in defaults': setting('retention.ms'),
  'Live broker settings|message.max.bytes` is capped': 'level-one-settings: MESSAGE_BYTES_MAX',
  'of the volume, up to': 'free-space: 1 / AUTO_DIVISOR, AUTO_BYTES_MAX',
  'A broker erases its copies': 'low-space: LOW_SHARE, AMPLE_BYTES',
  'deleted topics or [\\d,]+ partitions': 'deleted-topic-commands: DELETED_TOPICS_MAX, DELETED_PARTITIONS_MAX',
  'brokers delete the segments|Retention runs every': setting('log.retention.check.interval.ms'),
  'deletes mirrored records older': setting('retention.ms'),
  'keys per pass': {
    about:
      (setting('log.cleaner.dedupe.buffer.size') / constant('offset-map', 'SLOT_BYTES')) *
      constant('offset-map', 'LOAD_MAX')
  },
  '^`log.flush.concurrency`': 'log/flusher: BACKLOG_FACTOR, BACKLOG_LOGS',
  '^Free space of': EXAMPLE_VOLUME_BYTES,
  'records are erased at once': SPACE.deletedFiles,
  'holds are limited, until': [SPACE.queueHolds, SPACE.queueHoldsEnd],
  'Moves to the broker pause': SPACE.moves,
  'Backups stop holding records': SPACE.writes,
  'job acknowledgements are rejected': SPACE.coordinatorWrites,
  'Replication and compaction stop': SPACE.appends,
  'writes resume in about': 'log-manager: SPACE_CHECK_MS',
  'for reads below': 'os/tcp: FILE_RANGE_BYTES_MIN',
  'The broker retries every': 'failed-replicas: RETRY_BACKOFF.firstMs, RETRY_BACKOFF.maxMs',
  'GB a day': { about: (setting('log.scrub.bytes.per.second') * DAY_MS) / 1000 },
  'If no copy is available for': 'repairs: UNRESPONSIVE_TIMEOUT_MS',
  'Entries expire after': setting('log.quarantine.retention.ms'),
  'entries or `log.quarantine': 'quarantine/quarantine: QUARANTINE_ENTRIES_MAX',
  'the oldest are merged': 'data-loss-commands: DELETED_TOPIC_LOSSES_MAX',
  'is recorded as `log-fail|losses and their|truncations below|quarantined records. Finalize': 'features: diskFaults',

  // Balancing.
  'decommissioning ignores sizes': 'planned-moves: PLANNED_MOVES_MAX',
  'Bring stored bytes within': 'planner/planner: SIZE_TOLERANCE.relative',
  'their traffic to within': 'planner/planner: TRAFFIC_TOLERANCE.relative',
  'of the space left before moves': 'cluster-model: USABLE_SHARE',
  'Action, checked every': setting('balance.interval.ms'),
  'three consecutive imbalances': [setting('balance.broker.timeout.ms'), 'auto-balancer: CONFIRMATIONS_MAX'],
  'An imbalance means': [
    'plan-summary: SIGNIFICANT.replicas.relative, SIGNIFICANT.sizeBytes.relative, SIGNIFICANT.sizeBytes.absolute',
    'plan-summary: SIGNIFICANT.leaders.relative, SIGNIFICANT.leaders.absolute',
    'plan-summary: SIGNIFICANT.leaderBytesPerSecond.relative, SIGNIFICANT.leaderBytesPerSecond.absolute'
  ],
  'without progress, or a longer': 'partition-moves: STALL_TIMEOUT_MS_MIN',

  // Health, diagnosis and metrics.
  'applying one change for|committed none for|been loading for': 'base/stall: STALL_MS',
  'follows an outage|outlasts an outage': 'base/stall: STALL_AFTER_OUTAGE_MS',
  'outlasts an outage': 'base/stall: AFTER_OUTAGE_MS',
  "from the cluster's time|reports a clock": 'timekeeper: REPORTED_MS_MIN',
  "differs from the client's": 'doctor-assessment: SKEW_MS',
  'holds the last stable offset': 'topic-assessment: LONG_TRANSACTION_MS',
  'where they hide the most': 'topic-observer: BLOCKED_PARTITIONS_MAX',
  'oldest unread record is at least': 'group-observer: LAG_MS',
  'watch(es)? the commits': 'diagnosis-admin: WATCH_MS.defaultValue',
  'how long to watch the commits': 'diagnosis-admin: WATCH_MS.max',
  'rebalance has been running for': 'group-assessment: LONG_REBALANCE_MS',
  'three rebalances in': 'group-assessment: RECENT_MS',
  'rebalances of a group in memory': 'rebalance-history: HISTORY_MAX',
  'of the client expires within': 'tls-assessment: EXPIRING_MS',
  'settings of the brokers and of up to': 'doctor-observer: TOPICS_MAX',
  '^`weir_group_lag_records`': 'group-lag: INTERVAL_MS',
  'pings to or from it have failed': 'peer-monitor: ROUND_MS * SILENT_ROUNDS_MAX',

  // The history.
  'An entry lists at most': 'history-service: LISTED_PARTITIONS_MAX',
  "of a setting's value are recorded": 'history/changes: VALUE_CHARS_MAX',
  'queries at a time': 'history-service: SEARCHES_MAX',
  'may not describe. Needs feature|record each metadata change': 'features: history',
  '^Deleted and undeleted topics': history('deletions'),
  '^Created topics, added': history('topics'),
  '^Access, mirrors and cluster': history('access'),
  '^Brokers \\|': history('nodes'),
  '^Leader changes \\|': history('leaders'),
  '^ISR changes \\|': history('isrs'),
  '^Moves \\|': history('moves'),
  '^Losses \\|': history('losses'),
  '^Acknowledgements of losses': history('acknowledgements'),

  // Drills.
  '^`wrong-clock`': numberAfter('src/drill/wrong-clock.ts', "kind: 'broker', errorMs: ") * DAY_MS,
  'is suspended for': 'publish-drill: SUSPEND_MS',
  'Both must catch up|for a step': 'drill/polling: RECOVERY_MAX_MS',
  'a round trip of': 'records-client: ROUND_TRIP_MS',
  'The slow one is distant': 'handovers: SLOW_RECORD_MS',
  'during a record that takes': 'handovers: LONG_RECORD_MS',

  // The console.
  '^Heap \\|': numberAfter('src/web/http/gateway/host-process.ts', '--max-old-space-size=') * MIB,
  'pause, redrive': 'routes/queues: REDRIVE_MS',
  'Charts start when': constant('use-samples', 'MAX_SAMPLES') * constant('overview/traffic', 'POLL_MS'),
  'disk sizes every': ['disk-usage: AGE_MIN_MS, 1000 * AGE_MS_PER_REPLICA', 1000],
  'The console needs': ['chrome', 'firefox', 'safari'].map((name) =>
    numberAfter('src/tools/console/main.ts', `'${name}`)
  ),
  'It pauses after': 'record-loader: SEARCH_BYTES, SEARCH_MS',
  'counts skipped offsets': 'record-loader: PAGE_RECORDS, LIVE_RECORDS',
  '^Record view': 'server/records/record-content: DETAIL_BYTES',
  '^Download \\|': 'record-export: EXPORT_BYTES_MAX, EXPORT_MS_MAX',
  'changed lines and': 'schema-lines: CHANGED_LINES_MAX, DIFF_MS_MAX',
  'separate cache of schemas': 'decoders: BUILTIN_AGE_MS',
  'files are read again every': 'decoders: EXTERNAL_AGE_MS',
  'without a visible page': 'server/sessions: LIFETIME_MS',
  'for metrics and probes. An idle': [
    'console-connections: MAX_CONSOLE_CONNECTIONS, KEEP_ALIVE_MS',
    'endpoint: MAX_CONNECTIONS'
  ],
  'searches and \\d+ downloads': [
    'console/gateway/gateway: REQUESTS_MAX',
    'search-throttle: SEARCHES_MAX, DOWNLOADS_MAX'
  ],
  'of URL and headers': ['endpoint: MAX_HEADER_BYTES', 'console/gateway/gateway: BODY_BYTES_MAX, BUFFERED_BYTES_MAX'],
  'until its response starts': ['endpoint: REQUEST_TIMEOUT_MS', 'server/identity: RESPONSE_MS'],
  '^Sessions \\|': 'server/sessions: SESSIONS_MAX, SESSIONS_PER_USER_MAX'
}
