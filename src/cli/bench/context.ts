// The types shared by all benchmarks: their dependencies and their load parameters.

import type { CodecName, Weir } from '../../client/types.ts'
import type { Clock, Network, Random, Timers } from '../../lib/ports.ts'

export interface BenchContext {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  /** The network used by the `--raw` benchmarks, which bypass the SDK. */
  readonly network: Network
  /** Returns the CPU time that this process has used, in seconds. */
  readonly ownCpuSeconds: () => number
  /** Fetches /metrics from the node whose HTTP endpoint is `address`. Rejects if the node does not respond. */
  readonly scrape: (address: string) => Promise<string>
  /** The nodes whose CPU time is measured. Default: all brokers. */
  readonly nodes?: readonly { readonly name: string; readonly http: string }[]
  /** Aborting this signal stops the benchmark early. The report then covers only the time until the abort. */
  readonly signal: AbortSignal
  /** Called with the number of records (or partitions) processed so far. */
  readonly onProgress: (done: number) => void
}

/** The load parameters of a benchmark. */
export interface Load {
  /** The name of an existing topic, or undefined to create a temporary topic. */
  readonly topic: string | undefined
  readonly partitions: number
  readonly replicationFactor: number
  readonly flushMode: 'sync' | 'replicated'
  /** The number of records to send, or Infinity if only `durationMs` limits the run. */
  readonly records: number
  /** The maximum duration of the run, or Infinity if only `records` limits the run. */
  readonly durationMs: number
  /** The size of each record value, from 16 bytes to 1 MiB. */
  readonly recordBytes: number
  readonly batchBytes: number
  readonly acks: 'all' | 1 | 0
  readonly compression: CodecName
  readonly lingerMs: number
}
