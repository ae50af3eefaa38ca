// `weir up`: runs a complete local cluster in the foreground.

import { dirname, join } from 'node:path'

import type { Command } from 'commander'

import { weirError } from '../../lib/base/error-code.ts'
import { shellWord } from '../../lib/base/shell-word.ts'
import { ignoredVariables } from '../../lib/config/environment.ts'
import { readEnv } from '../../lib/os/process.ts'
import { findConnectFailure, isExposed, parseAdvertisedHost, parseBindHost } from '../local/local-hosts.ts'
import { BASE_MAX, NODES_MAX } from '../local/local-ports.ts'
import { parseBucket, type BucketOptions } from '../parse-bucket.ts'
import { integer, parseDirectory, UsageError } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import { keyValueTable, table } from '../output/table.ts'
import type { LocalCluster, LocalNode } from '../local/local-cluster.ts'

const BASE_MIN = 1_024

interface UpOptions extends BucketOptions {
  readonly controllers: number
  readonly brokers: number
  readonly data?: string
  readonly ephemeral?: boolean
  readonly port: number
  readonly bind?: string
  readonly advertise?: string
  readonly restart?: boolean
  readonly secure?: boolean
}

export function addUp(program: Command, cli: CommandLine): void {
  program
    .command('up')
    .description('run a local cluster with one process per node; press Ctrl-C to stop it')
    .option('--controllers <n>', 'number of controllers', option(integer(1, NODES_MAX)), 3)
    .option('--brokers <n>', 'number of brokers', option(integer(1, NODES_MAX)), 3)
    .option('--data <dir>', 'store data in this directory and keep it after shutdown', option(parseDirectory))
    .option('--ephemeral', 'delete all data on shutdown (default unless --data is set)')
    .option(
      '--port <base>',
      'base port; the ports of node 1 are base+1 (controller gRPC), base+101 (broker gRPC), base+1992 (Kafka), ' +
        'base+981 (schema registry), base+201 (broker HTTP) and base+301 (controller HTTP)',
      option(integer(BASE_MIN, BASE_MAX)),
      7_100
    )
    .option(
      '--bind <address>',
      'IP address to listen on, such as 0.0.0.0 in a container (default: 127.0.0.1)',
      option(parseBindHost)
    )
    .option(
      '--advertise <host>',
      'host at which clients and the brokers themselves reach the brokers (default: the --bind address, or ' +
        '127.0.0.1 for a wildcard)',
      option(parseAdvertisedHost)
    )
    .option('--bucket <url>', 'back up and tier to this directory or s3://BUCKET/PREFIX')
    .option('--endpoint <url>', 'address of the S3-compatible server of --bucket (default: AWS)')
    .option('--secure', 'enable TLS and require authentication on all connections')
    .option('--restart', 'restart nodes that exit')
    .action(cli.action(up))
}

async function up(run: CommandRun, options: UpOptions): Promise<void> {
  if (options.ephemeral === true && options.data !== undefined) {
    throw new UsageError('--ephemeral cannot be used with --data', 'remove one of these options')
  }
  const bucket = parseBucket(options)
  const stop = new AbortController()
  const interrupted = new Promise<void>((resolve) => {
    stop.signal.addEventListener('abort', () => {
      resolve()
    })
  })
  const removeHandler = run.io.onInterrupt(() => {
    stop.abort()
  }, 'withParent')
  const { LocalCluster } = await import('../local/local-cluster.ts')
  for (const reason of ignoredVariables(readEnv(), ['broker', 'controller'])) run.note(`warning: ${reason}`)
  let failures: readonly string[] = []
  try {
    const cluster = await LocalCluster.start({
      controllers: options.controllers,
      brokers: options.brokers,
      port: options.port,
      bucket,
      schemaRegistry: true,
      bind: options.bind,
      advertise: options.advertise,
      restart: options.restart === true,
      secure: options.secure === true,
      signal: stop.signal,
      onNote: (text) => {
        run.note(text)
      },
      ...(options.data === undefined ? {} : { data: options.data })
    })
    const readyMs = Math.round(run.io.nowMs())
    await warnAboutAddresses(run, cluster, options)
    await run.print(documentOf(cluster, readyMs), () => textOf(cluster, readyMs, options.data !== undefined))
    await interrupted
    run.note('draining and stopping all nodes')
    await cluster.close()
    failures = cluster.shutdownFailures
  } catch (error) {
    if (!stop.signal.aborted) throw error
    run.note('interrupted before the cluster was ready')
  } finally {
    removeHandler()
  }
  if (failures.length > 0) throw weirError('UNKNOWN_SERVER_ERROR', `did not shut down cleanly: ${failures.join(', ')}`)
}

async function warnAboutAddresses(run: CommandRun, cluster: LocalCluster, options: UpOptions): Promise<void> {
  if (options.bind !== undefined && isExposed(options.bind) && cluster.clientFile === undefined) {
    run.note(`warning: anyone who can reach the ports on ${options.bind} has full access; --secure prevents this`)
  }
  if (options.advertise === undefined) return
  const address = cluster.bootstrap[0]!
  const failure = await findConnectFailure(address)
  if (failure === undefined) return
  run.note(
    `warning: cannot connect to the advertised address ${address} from here (${failure}), so the brokers cannot ` +
      'reach each other; pass --advertise a host that leads to the --bind address, also from this machine or container'
  )
}

function consoleUrl({ brokers, clientFile }: LocalCluster): string {
  return `${clientFile === undefined ? 'http' : 'https'}://${brokers[0]!.http}/console/`
}

function documentOf(cluster: LocalCluster, readyMs: number): unknown {
  return {
    readyMs,
    console: consoleUrl(cluster),
    schemaRegistry: cluster.schemaRegistries[0],
    data: cluster.data,
    ...(cluster.clientFile === undefined ? {} : { client: cluster.clientFile }),
    controllers: cluster.controllers.map(({ id, grpc, http, pid }) => ({ id, grpc, http, pid })),
    brokers: cluster.brokers.map(({ id, grpc, kafka, http, pid, dir }, index) => ({
      id,
      grpc,
      kafka,
      http,
      schemaRegistry: cluster.schemaRegistries[index],
      pid,
      dir
    }))
  }
}

function textOf(cluster: LocalCluster, readyMs: number, isPersistent: boolean): string {
  const { clientFile } = cluster
  const scheme = clientFile === undefined ? 'http' : 'https'
  const row = ({ name, grpc, kafka, http, pid }: LocalNode) => [name, grpc, kafka, `${scheme}://${http}`, pid]
  const nodes = [...cluster.controllers, ...cluster.brokers]
  return (
    table(['node', 'grpc', 'kafka', 'http', 'process'], nodes.map(row)) +
    '\n' +
    keyValueTable([
      ['ready in', `${readyMs} ms`],
      ['console', consoleUrl(cluster)],
      ['bootstrap', cluster.bootstrap.join(',')],
      ['Kafka bootstrap', cluster.kafkaBootstrap.join(',')],
      ['schema registry', cluster.schemaRegistries[0]!],
      ...(clientFile === undefined
        ? []
        : [
            ['CLI credentials', `export WEIR_CLIENT=${shellWord(clientFile)}`] as const,
            ['client files', `${dirname(clientFile)}/admin.*`] as const,
            [
              'console login',
              'as admin, with the password that `weir user set admin` prints after that export'
            ] as const,
            [
              'console CA',
              `${join(clientFile, '../../ca.pem')} (trust it in the browser, or accept the warning)`
            ] as const
          ]),
      ['data', isPersistent ? cluster.data : `${cluster.data} (deleted on shutdown; use --data DIR to keep data)`]
    ]) +
    'Press Ctrl-C to drain and stop all nodes\n'
  )
}
