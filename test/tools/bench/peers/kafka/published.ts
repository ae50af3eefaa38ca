// Lists the results that the manual publishes. By default, `make bench-kafka` runs exactly their benchmarks.

/** The benchmark of the scaling table. It runs only on request and for one round, so it has its own results file. */
export const MANY_LEADERS = 'many-leaders'

export interface PublishedRow {
  readonly label: string
  readonly benchmark: string
  readonly key: string
  readonly unit: string
  /** The metric of the same run that holds the servers' CPU time per record, if there is one. */
  readonly cpuKey?: string
}

function rate(label: string, benchmark: string): PublishedRow {
  return { label, benchmark, key: 'perSecond', unit: 'records/s', cpuKey: 'cpuMicros' }
}

function throughput(label: string, benchmark: string, key = 'mibPerSecond', cpuKey = 'cpuMicros'): PublishedRow {
  return { label, benchmark, key, unit: 'MiB/s', cpuKey }
}

/** The rows of the chart, which are also the first rows of the README's table. */
export const LOAD_HEADLINES: readonly PublishedRow[] = [
  rate('Produce JSON events with zstd', 'zstd'),
  rate('Produce JSON events with gzip', 'gzip'),
  rate('Produce JSON events with lz4', 'lz4'),
  rate('100 producers that wait for each record', 'waiting-producers'),
  rate('One producer, 8 live consumers', 'fanout'),
  rate('4 consumers replay a backlog', 'replay'),
  throughput('Keyed records to 100 partitions', 'keyed-100'),
  throughput('Keyed records to 1,000 partitions', 'keyed-1000')
]

export const HEADLINES: readonly PublishedRow[] = [
  ...LOAD_HEADLINES,
  { label: 'Broker memory under that load', benchmark: 'keyed-1000', key: 'rss', unit: 'MiB' },
  { label: 'Produce p50 at 500 records/s', benchmark: 'latency', key: 'p50', unit: 'ms' },
  { label: 'Produce p99 at 500 records/s', benchmark: 'latency', key: 'p99', unit: 'ms' },
  { label: 'Write outage after `kill -9` of a partition leader', benchmark: 'kill-leader', key: 'gapMs', unit: 'ms' },
  { label: 'Start a new cluster and acknowledge the first record', benchmark: 'start', key: 'seconds', unit: 's' }
]

export const PUBLISHED: readonly PublishedRow[] = [
  ...HEADLINES,
  throughput('Produce with client defaults', 'rf3-default'),
  throughput('The same, Kafka with `flush.messages=1`', 'rf3-fsync-default'),
  throughput('Produce with a light client', 'light-produce'),
  throughput('Fetch with a light client', 'light-fetch'),
  throughput('Produce over TLS', 'tls', 'produced', 'producedCpu'),
  throughput('Consume over TLS', 'tls', 'consumed', 'consumedCpu'),
  { label: "Produce with each system's own client", benchmark: 'sdk', key: 'produce', unit: 'MB/s' },
  { label: "Consume with each system's own client", benchmark: 'sdk', key: 'consume', unit: 'MB/s' },
  { label: 'Replay from disk', benchmark: 'cold-replay', key: 'mibPerSecond', unit: 'MiB/s' },
  { label: 'Produce p99 during that replay', benchmark: 'cold-replay', key: 'p99', unit: 'ms' }
]
