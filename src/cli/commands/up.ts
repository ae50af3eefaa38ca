// `weir up`: a whole cluster on this machine, in the foreground.

import { dirname } from 'node:path'

import type { Command } from 'commander'

import { BASE_MAX, NODES_MAX } from '../local/local-ports.ts'
import { integer, parseDirectory, UsageError } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import { facts, table } from '../output/table.ts'
import type { LocalCluster, LocalNode } from '../local/local-cluster.ts'

const BASE_MIN = 1_024

interface Options {
  readonly controllers: number
  readonly brokers: number
  readonly data?: string
  readonly ephemeral?: boolean
  readonly port: number
  readonly restart?: boolean
  readonly secure?: boolean
}

export function addUp(program: Command, cli: CommandLine): void {
  program
    .command('up')
    .description('a cluster on this machine, every node a process of its own; Ctrl-C drains and ends it')
    .option('--controllers <n>', 'how many', option(integer(1, NODES_MAX)), 3)
    .option('--brokers <n>', 'how many', option(integer(1, NODES_MAX)), 3)
    .option('--data <dir>', 'keep everything there, for the next time', option(parseDirectory))
    .option('--ephemeral', 'keep nothing (the default without --data)')
    .option(
      '--port <base>',
      'controllers listen on base+1…, brokers on base+101…, for Kafka clients on base+1992…, ' +
        'HTTP of brokers on base+201…, of controllers on base+301…',
      option(integer(BASE_MIN, BASE_MAX)),
      7_100
    )
    .option('--secure', 'encrypt everything, and let nobody in without a certificate')
    .option('--restart', 'start a node again when it dies')
    .action(cli.action(up))
}

async function up(run: CommandRun, options: Options): Promise<void> {
  if (options.ephemeral === true && options.data !== undefined) {
    throw new UsageError('--ephemeral keeps nothing, --data keeps everything', 'give one of them')
  }
  const stop = new AbortController()
  const ended = new Promise<void>((resolve) => {
    stop.signal.addEventListener('abort', () => {
      resolve()
    })
  })
  const forget = run.io.onInterrupt(() => {
    stop.abort()
  }, 'withParent')
  const { LocalCluster } = await import('../local/local-cluster.ts')
  try {
    const cluster = await LocalCluster.start({
      controllers: options.controllers,
      brokers: options.brokers,
      port: options.port,
      restart: options.restart === true,
      secure: options.secure === true,
      signal: stop.signal,
      onNote: (text) => {
        run.note(text)
      },
      ...(options.data === undefined ? {} : { data: options.data })
    })
    const readyMs = Math.round(run.io.nowMs())
    await run.print(documentOf(cluster, readyMs), () => textOf(cluster, readyMs, options.data !== undefined))
    await ended
    run.note('drains and stops all nodes')
    await cluster.close()
  } catch (error) {
    if (!stop.signal.aborted) throw error
    run.note('stopped before it was ready')
  } finally {
    forget()
  }
}

function documentOf(cluster: LocalCluster, readyMs: number): unknown {
  return {
    readyMs,
    data: cluster.data,
    ...(cluster.clientFile === undefined ? {} : { client: cluster.clientFile }),
    controllers: cluster.controllers.map(({ id, grpc, http, pid }) => ({ id, grpc, http, pid })),
    brokers: cluster.brokers.map(({ id, grpc, kafka, http, pid, dir }) => ({ id, grpc, kafka, http, pid, dir }))
  }
}

function textOf(cluster: LocalCluster, readyMs: number, kept: boolean): string {
  const { clientFile } = cluster
  const scheme = clientFile === undefined ? 'http' : 'https'
  const row = ({ name, grpc, kafka, http, pid }: LocalNode) => [name, grpc, kafka, `${scheme}://${http}`, pid]
  const nodes = [...cluster.controllers, ...cluster.brokers]
  return (
    table(['node', 'grpc', 'kafka', 'http', 'process'], nodes.map(row)) +
    '\n' +
    facts([
      ['ready in', `${readyMs} ms`],
      ['bootstrap', cluster.bootstrap.join(',')],
      ['for Kafka clients', cluster.kafkaBootstrap.join(',')],
      ...(clientFile === undefined
        ? []
        : [
            ['for this command line', `export WEIR_CLIENT=${clientFile}`] as const,
            ['for others', `${dirname(clientFile)}/admin.*`] as const
          ]),
      ['data', kept ? cluster.data : `${cluster.data} (removed at the end; --data DIR keeps it)`]
    ]) +
    'Ctrl-C drains and stops all nodes\n'
  )
}
