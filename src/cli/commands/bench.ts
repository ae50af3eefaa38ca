// `weir bench`: measures a running cluster under load from this process. run-bench.ts does it.

import type { Command } from 'commander'

import type { Load } from '../../bench/context.ts'
import type { CodecName } from '../../client/types.ts'
import { integer, oneOf, parseDuration } from '../parse.ts'
import { option, type CommandLine } from '../command-run.ts'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const satisfies readonly CodecName[]
const RECORDS = 500_000
const LATENCY_MS = 10_000
const RECORD_BYTES_MAX = 1024 * 1024
const BATCH_BYTES_MAX = 1024 * 1024

interface Options {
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
  readonly rate: number
}

export function addBench(program: Command, cli: CommandLine): void {
  const bench = program.command('bench').description('load from this process, and what it took')
  withLoad(bench.command('produce').description('records as fast as they are acknowledged'))
    .option('--raw', 'batches made beforehand, past the SDK: the ceiling')
    .action(
      cli.action(async (run, options: Options) =>
        (await runners()).benchProduceCommand(run, loadOf(options), options.raw === true)
      )
    )
  withLoad(bench.command('fetch').description('everything that is in a topic; one of its own is filled first'))
    .option('--raw', 'batches counted and not read, past the SDK: the ceiling')
    .action(
      cli.action(async (run, options: Options) =>
        (await runners()).benchFetchCommand(run, loadOf(options), options.raw === true)
      )
    )
  withLoad(bench.command('latency').description('a fixed rate; each record is timed from when it was due'))
    .option('--rate <n>', 'records per second', option(integer(1, 100_000)), 1_000)
    .action(
      cli.action(async (run, options: Options) => {
        const load = loadOf({ duration: options.records === undefined ? LATENCY_MS : 24 * 3_600_000, ...options })
        await (await runners()).benchLatencyCommand(run, load, options.rate)
      })
    )
  bench
    .command('partitions')
    .description('a topic with many partitions: made, led, deleted')
    .option('--partitions <n>', 'how many', option(integer(1, 100_000)), 1_000)
    .option('--replication-factor <n>', 'replicas of each', option(integer(1, 32)), 3)
    .action(
      cli.action(async (run, options: Options) =>
        (await runners()).benchPartitionsCommand(run, options.partitions, options.replicationFactor)
      )
    )
}

const runners = () => import('../run-bench.ts')

function withLoad(command: Command): Command {
  return command
    .option('--topic <name>', 'an existing one (default: one of its own, deleted at the end)')
    .option('--records <n>', `how many (default ${RECORDS}, or what --duration allows)`, option(integer(1, 1e9)))
    .option('--duration <duration>', 'end then: 10s, 2m', option(parseDuration))
    .option('--record-bytes <n>', 'of each value', option(integer(16, RECORD_BYTES_MAX)), 1_024)
    .option(
      '--batch-bytes <n>',
      'a batch is sent when it is this large',
      option(integer(1_024, BATCH_BYTES_MAX)),
      65_536
    )
    .option('--linger <ms>', 'how long a record waits for others', option(integer(0, 60_000)), 2)
    .option('--partitions <n>', 'of its own topic', option(integer(1, 100_000)), 6)
    .option('--replication-factor <n>', 'of its own topic', option(integer(1, 32)), 3)
    .option(
      '--acks <acks>',
      '0, 1 or all in-sync replicas',
      option((text) => oneOf(['0', '1', 'all'], text)),
      'all'
    )
    .option(
      '--compression <codec>',
      CODECS.join(', '),
      option((text) => oneOf(CODECS, text)),
      'none'
    )
    .option(
      '--flush-mode <mode>',
      'of its own topic: sync (fdatasync before an answer) or replicated (page cache)',
      option((text) => oneOf(['sync', 'replicated'], text)),
      'sync'
    )
}

function loadOf(options: Options): Load {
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
