// The table of all metrics. To add a metric, add a row; its help text is the documentation.

export interface MetricRow {
  /** `weir_…`, snake case, unit last (`_ms`, `_bytes`, `_records`); counters end with `_total`. */
  readonly name: string
  readonly kind: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  /** Upper bounds of a histogram's buckets, ascending, in the metric's unit. */
  readonly buckets?: readonly number[]
  /** Of a gauge with one value for each combination of them that is not 0. */
  readonly labels?: readonly string[]
}

/** Buckets for latencies, ms, from a cached read to a stalled disk. */
const LATENCY_MS: readonly number[] = [
  0.25, 0.5, 1, 2, 3, 5, 7.5, 10, 15, 20, 30, 50, 75, 100, 250, 500, 1000, 5000, 30_000
]

// The library adds the metrics of the process (weir_process_…, weir_nodejs_…): see metrics.ts.
export const METRICS: readonly MetricRow[] = [
  { name: 'weir_data_dir_total_bytes', kind: 'gauge', help: 'Size of the volume that data.dir lies on.' },
  {
    name: 'weir_data_dir_usable_bytes',
    kind: 'gauge',
    help: 'What this node may still write on the volume that data.dir lies on.'
  },
  {
    name: 'weir_tls_certificate_days_left',
    kind: 'gauge',
    help: 'Days until the certificate of this node ends; none without TLS.'
  },
  {
    name: 'weir_internal_errors_total',
    kind: 'counter',
    help: 'Bugs that failed a request, closed a stream or reloaded a coordinator. The log has their stacks.'
  },
  {
    name: 'weir_controller_commands_total',
    kind: 'counter',
    help: 'Commands that the active controller proposed to the metadata log.'
  },
  {
    name: 'weir_controller_active',
    kind: 'gauge',
    help: 'Whether this is the active controller: 1 on exactly one of them.'
  },
  {
    name: 'weir_broker_fences_total',
    kind: 'counter',
    help: 'Brokers that this controller took out: connection lost, session timeout, or unreachable for others.'
  },
  { name: 'weir_produced_batches_total', kind: 'counter', help: 'Record batches appended as partition leader.' },
  { name: 'weir_produced_bytes_total', kind: 'counter', help: 'Bytes of record batches appended as partition leader.' },
  { name: 'weir_replicated_bytes_total', kind: 'counter', help: 'Bytes of record batches appended as follower.' },
  { name: 'weir_fetched_bytes_total', kind: 'counter', help: 'Bytes of record batches sent to consumers.' },
  {
    name: 'weir_produce_ms',
    kind: 'histogram',
    buckets: LATENCY_MS,
    help: 'From the arrival of a produce request to its answer, replication and flush included.'
  },
  { name: 'weir_partitions_led', kind: 'gauge', help: 'Partitions that this broker leads.' },
  { name: 'weir_partitions_hosted', kind: 'gauge', help: 'Partitions of which this broker has a replica.' },
  {
    name: 'weir_disconnected_brokers',
    kind: 'gauge',
    help: 'Registered brokers with which this broker has exchanged no pings for a second: down, or cut off.'
  },
  {
    name: 'weir_isr_changes_total',
    kind: 'counter',
    help: 'Changes of an in-sync set that this broker proposed as partition leader.'
  },
  { name: 'weir_kafka_connections', kind: 'gauge', help: 'Kafka clients connected.' },
  {
    name: 'weir_kafka_cut_connections_total',
    kind: 'counter',
    help: 'Connections of Kafka clients ended by the broker: over a limit, too slow, or not understood.'
  },
  {
    name: 'weir_group_lag_records',
    kind: 'gauge',
    labels: ['group', 'topic'],
    help: 'Records that a consumer group can read and has not, as its coordinator measures them every 10 s.'
  },
  {
    name: 'weir_group_lag_ms',
    kind: 'gauge',
    labels: ['group', 'topic'],
    help: 'Age of the oldest of these records; 0 when there are none.'
  },
  {
    name: 'weir_group_rebalances_total',
    kind: 'counter',
    help: 'Rebalances of the consumer groups that this broker coordinates.'
  },
  {
    name: 'weir_group_rebalance_ms',
    kind: 'histogram',
    buckets: LATENCY_MS,
    help: 'From the cause of a rebalance until all members had their partitions.'
  },
  {
    name: 'weir_log_lines_lost_total',
    kind: 'counter',
    help: 'Lines of this node that stderr did not take: a reader that stands still, a full volume.'
  },
  { name: 'weir_raft_term', kind: 'gauge', help: 'Current term of this controller.' },
  { name: 'weir_raft_commit_index', kind: 'gauge', help: 'Last metadata log entry this controller applied.' },
  {
    name: 'weir_log_offline_total',
    kind: 'counter',
    help: 'Partition logs taken offline by a disk error; each is opened again after a pause.'
  },
  {
    name: 'weir_log_compacted_bytes_total',
    kind: 'counter',
    help: 'Size of the segments that compaction has replaced, before it did.'
  },
  {
    name: 'weir_log_cleaner_failing',
    kind: 'gauge',
    labels: ['topic', 'partition'],
    help: 'Is 1 for each partition whose last compaction failed. It is tried again; the log of the broker says why.'
  },
  {
    name: 'weir_log_damaged_records',
    kind: 'gauge',
    labels: ['topic', 'partition', 'offsets'],
    help: 'Number of offsets in each range that is damaged on this broker and not repaired yet.'
  },
  { name: 'weir_log_damage_found_total', kind: 'counter', help: 'Damaged ranges of records found on this broker.' },
  { name: 'weir_log_damage_repaired_total', kind: 'counter', help: 'Damaged ranges replaced by a good copy.' },
  { name: 'weir_log_scrubbed_bytes_total', kind: 'counter', help: 'Bytes that the search for damage has read.' },
  { name: 'weir_log_volume_free_bytes', kind: 'gauge', help: 'Free space on the volume of data.dir of this broker.' },
  {
    name: 'weir_log_volume_min_free_bytes',
    kind: 'gauge',
    help: 'Free space below which this broker takes no records (log.min.free.bytes).'
  },
  {
    name: 'weir_log_lost_durable_total',
    kind: 'counter',
    help: 'Recoveries that found records missing which had been durable. Must stay 0: more means a faulty disk.'
  },
  {
    name: 'weir_truncated_below_high_watermark_total',
    kind: 'counter',
    help: 'Truncations of a replica below its own high watermark. Must stay 0: more means lost committed records.'
  }
]
