// Compares `weir broker --processes 1` with `--processes 2` under a load that is limited by the broker's event loop.

import { availableParallelism } from 'node:os'

import { noop } from '../../../src/lib/base/async.ts'
import type { BenchContext, Load } from '../../../src/cli/bench/context.ts'
import type { ProduceReport } from '../../../src/cli/bench/produce.ts'
import { benchRawProduce } from '../../../src/cli/bench/raw-produce.ts'
import { ownCpuSeconds } from '../../../src/cli/run-bench.ts'
import { scrape } from '../../../src/cli/scrape.ts'
import { brokerIdOf } from '../../../src/cli/supervisor/process-numbers.ts'
import { systemClock, systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { BrokerHosts, untilActive } from '../../support/broker-hosts.ts'
import { median } from '../../support/numbers.ts'
import { countFromEnvironment, setPriority } from './environment.ts'
import type { Harness } from './harness.ts'
import type { Measurement } from './measurement.ts'
import { reduced } from './peers/kafka/options.ts'

const WARM_UP_MS = reduced(3_000)

/** Small prebuilt batches cost the broker much more than the client, and without fsync the disk is not the limit. */
const LOAD: Load = {
  topic: undefined,
  partitions: 64,
  replicationFactor: 1,
  flushMode: 'replicated',
  records: Infinity,
  durationMs: reduced(7_000),
  recordBytes: 16,
  batchBytes: 2_048,
  acks: 'all',
  compression: 'none',
  lingerMs: 0
}

/** PAIRS=n sets the number of pairs of runs (default 3). */
export async function processesRow({ options }: Harness): Promise<Measurement[]> {
  const reports = { 1: [] as ProduceReport[], 2: [] as ProduceReport[] }
  for (let pair = 0; pair < countFromEnvironment('PAIRS', 3); pair++) {
    for (const processes of pair % 2 === 0 ? ([1, 2] as const) : ([2, 1] as const)) {
      const report = await measure(processes)
      options.report(`--processes ${processes}: ${report.recordsPerSecond} records/s`)
      reports[processes].push(report)
    }
  }
  return [
    ...linesOf('one process', reports[1]),
    ...linesOf('two processes', reports[2]),
    {
      figure: 'two processes ÷ one',
      value: median(reports[2].map((two, pair) => two.recordsPerSecond / reports[1][pair]!.recordsPerSecond)),
      unit: '×',
      note: `the brokers share ${availableParallelism()} cores with the client and the controller`
    }
  ]
}

function linesOf(what: string, reports: readonly ProduceReport[]): Measurement[] {
  const cores = (secondsPerGb: (cost: ProduceReport['cpuSecondsPerGb']) => number) =>
    median(
      reports.map(({ bytes, cpuSecondsPerGb, ms }) => (secondsPerGb(cpuSecondsPerGb) * (bytes / 1e9)) / (ms / 1000))
    )
  return [
    {
      key: what,
      rounds: reports.length,
      figure: `${what}: produce ${LOAD.recordBytes} B, ${LOAD.partitions} partitions, RF 1, ${LOAD.flushMode}`,
      value: median(reports.map(({ recordsPerSecond }) => recordsPerSecond)),
      unit: 'records/s'
    },
    {
      figure: '  CPU of the brokers',
      value: cores(({ nodes = {} }) => Object.values(nodes).reduce((a, b) => a + b, 0)),
      unit: 'cores'
    },
    { figure: '  CPU of the client', value: cores(({ client }) => client), unit: 'cores' }
  ]
}

async function measure(processes: number): Promise<ProduceReport> {
  const hosts = await BrokerHosts.start()
  try {
    const host = await hosts.add(1, {}, { detached: false })
    const run = await host.start('--processes', String(processes)).logged('all brokers are listening')
    const ids = Array.from({ length: processes }, (_, index) => brokerIdOf(1, index))
    setPriority([hosts.cluster.controllers[0]!.pid, ...ids.map((id) => run.pidOf(id))])
    await using weir = await hosts.connect(host)
    await untilActive(weir, ids)
    const context: BenchContext = {
      weir,
      clock: systemClock(),
      timers: systemTimers(),
      random: systemRandom(),
      network: grpcNetwork(),
      ownCpuSeconds,
      scrape,
      signal: new AbortController().signal,
      onProgress: noop
    }
    await benchRawProduce(context, { ...LOAD, durationMs: WARM_UP_MS })
    return await benchRawProduce(context, LOAD)
  } finally {
    await hosts.close()
  }
}
