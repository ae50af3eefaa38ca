// Defines the `weir bench` commands, which benchmark a running cluster. The implementation is in run-bench.ts.

import type { Command } from 'commander'

import type { Load } from '../bench/context.ts'
import type { CodecName } from '../../client/types.ts'
import { integer, oneOf, parseDuration } from '../parse.ts'
import { option, type CommandLine } from '../command-run.ts'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const satisfies readonly CodecName[]
const RECORDS = 500_000
const LATENCY_MS = 10_000
const RECORD_BYTES_MAX = 1024 * 1024
const BATCH_BYTES_MAX = 1024 * 1024

interface BenchOptions {
  readonly topic?: string
  readonly records?: number
  readonly duration?: number
  readonly recordBytes: number
  readonly batchBytes: number
  readonly linger: number
  readonly partitions: number
  readonly replicationFactor: number
  readonly acks: '0' | '1' | 'all'
  readonly compression: CodecName
  readonly flushMode: 'sync' | 'replicated'
  readonly raw?: boolean
  readonly batches?: boolean
  readonly rate: number
}

export function addBench(program: Command, cli: CommandLine): void {
  const bench = program.command('bench').description('benchmark a running cluster')
  withLoad(bench.command('produce').description('measure produce throughput'))
    .option('--raw', 'bypass the SDK and send prebuilt batches to measure maximum broker throughput')
    .action(
      cli.action(async (run, options: BenchOptions) =>
        (await runners()).benchProduceCommand(run, loadOf(options), options.raw === true)
      )
    )
  withLoad(
    bench
      .command('fetch')
      .description('measure fetch throughput by reading a whole topic (without --topic, first fills a temporary topic)')
  )
    .option('--raw', 'measure maximum broker throughput: bypass the SDK and do not decode records')
    .option('--batches', "read with the SDK's batches() instead of poll() (ignored with --raw)")
    .action(
      cli.action(async (run, options: BenchOptions) =>
        (await runners()).benchFetchCommand(
          run,
          loadOf(options),
          options.raw === true ? 'raw' : options.batches === true ? 'batches' : 'poll'
        )
      )
    )
  withLoad(
    bench
      .command('latency')
      .description('send records at a fixed rate and measure the latency of each record from its scheduled send time')
  )
    .option('--rate <n>', 'records per second', option(integer(1, 100_000)), 1_000)
    .action(
      cli.action(async (run, options: BenchOptions) => {
        const load = loadOf({ duration: options.records === undefined ? LATENCY_MS : 24 * 3_600_000, ...options })
        await (await runners()).benchLatencyCommand(run, load, options.rate)
      })
    )
  bench
    .command('partitions')
    .description('measure the time to create and delete a topic with many partitions')
    .option('--partitions <n>', 'number of partitions', option(integer(1, 100_000)), 1_000)
    .option('--replication-factor <n>', 'number of replicas per partition', option(integer(1, 32)), 3)
    .action(
      cli.action(async (run, options: BenchOptions) =>
        (await runners()).benchPartitionsCommand(run, options.partitions, options.replicationFactor)
      )
    )
}

const runners = () => import('../run-bench.ts')

function withLoad(command: Command): Command {
  return command
    .option('--topic <name>', 'existing topic to use (default: a temporary topic that is deleted afterwards)')
    .option(
      '--records <n>',
      `number of records (default: ${RECORDS}, or unlimited with --duration)`,
      option(integer(1, 1e9))
    )
    .option('--duration <duration>', 'stop after this time, such as 10s or 2m', option(parseDuration))
    .option('--record-bytes <n>', 'size of each record value', option(integer(16, RECORD_BYTES_MAX)), 1_024)
    .option(
      '--batch-bytes <n>',
      'send a batch when it reaches this size',
      option(integer(1_024, BATCH_BYTES_MAX)),
      65_536
    )
    .option(
      '--linger <ms>',
      'maximum time to wait for more records before sending a batch',
      option(integer(0, 60_000)),
      2
    )
    .option('--partitions <n>', 'number of partitions of the temporary topic', option(integer(1, 100_000)), 6)
    .option('--replication-factor <n>', 'replication factor of the temporary topic', option(integer(1, 32)), 3)
    .option(
      '--acks <acks>',
      'required acknowledgments: 0, 1 or all',
      option((text) => oneOf(['0', '1', 'all'], text)),
      'all'
    )
    .option(
      '--compression <codec>',
      `compression codec: ${CODECS.join(', ')}`,
      option((text) => oneOf(CODECS, text)),
      'none'
    )
    .option(
      '--flush-mode <mode>',
      'flush mode of the temporary topic: sync (fdatasync before acknowledging) or replicated (page cache only)',
      option((text) => oneOf(['sync', 'replicated'], text)),
      'sync'
    )
}

function loadOf(options: BenchOptions): Load {
  const { topic, records, duration, linger, acks, ...rest } = options
  return {
    ...rest,
    topic,
    lingerMs: linger,
    acks: acks === 'all' ? 'all' : (Number(acks) as 0 | 1),
    records: records ?? (duration === undefined ? RECORDS : Infinity),
    durationMs: duration ?? Infinity
  }
}
