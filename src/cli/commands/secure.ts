// `weir secure`: certificates for a cluster and its clients.

import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'

import type { Command } from 'commander'

import { bareHost, parseAddress } from '../../base/address.ts'
import { BROKER_KEYS, CONTROLLER_KEYS } from '../../config/keys.ts'
import { readClientFile } from '../../os/client-file.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { integer, parseAddresses, parseDirectory, parseInteger, quoted, UsageError } from '../parse.ts'
import type { NodeSettings, SecuredNode } from '../secure/secure-files.ts'
import { facts } from '../output/table.ts'

const DAYS = 365
const DAYS_MAX = 3_650
const NAME = /^[A-Za-z0-9._-]{1,64}$/
const HOST_NAME = /^[A-Za-z0-9._-]{1,253}$/

interface InitOptions {
  readonly clusterId: string
  readonly controllers: readonly string[]
  readonly brokers: readonly string[]
  readonly kafka?: readonly string[]
  readonly days: number
}

interface NodeOptions {
  readonly clusterId: string
  readonly hosts: readonly string[]
  readonly days: number
}

export function addSecure(program: Command, cli: CommandLine): void {
  const secure = program.command('secure').description('certificates for nodes and clients')
  const days = ['--days <n>', 'how long the certificates are good', option(integer(1, DAYS_MAX)), DAYS] as const
  const clusterId = ['--cluster-id <id>', 'cluster.id of the nodes', option(parseClusterId)] as const
  secure
    .command('init')
    .argument('<dir>', 'for the authority and all certificates', option(parseDirectory))
    .description(
      'make an authority and a certificate for each node and for a client `admin`; run it again to renew them'
    )
    .requiredOption(...clusterId)
    .requiredOption(
      '--controllers <host:port,…>',
      'addresses of the controllers, in the order of their ids from 1',
      option(parseAddresses)
    )
    .requiredOption('--brokers <host:port,…>', 'the same for the brokers', option(parseAddresses))
    .option(
      '--kafka <host:port,…>',
      'addresses of the brokers for Kafka clients, in the same order',
      option(parseAddresses)
    )
    .option(...days)
    .action(cli.action(init))
  secure
    .command('node')
    .argument('<dir>', 'the directory of `secure init`', option(parseDirectory))
    .argument('<node>', 'such as broker-4 or controller-2', option(parseNode))
    .description('issue or renew the certificate of one node, and leave all others as they are')
    .requiredOption(...clusterId)
    .requiredOption(
      '--hosts <host,…>',
      'all names and IP addresses under which nodes and clients reach it',
      option(parseHosts)
    )
    .option(...days)
    .action(cli.action(node))
  secure
    .command('client')
    .argument('<dir>', 'that of `secure init`', option(parseDirectory))
    .argument('<name>', 'of the client')
    .description('make a certificate and files for one more client')
    .option(...days)
    .action(cli.action(client))
}

async function init(run: CommandRun, dir: string, options: InitOptions): Promise<void> {
  const { secureClient, secureNodes } = await import('../secure/secure-files.ts')
  let note = ''
  const settings = await secureNodes(dir, options.clusterId, nodesOf(options), options.days, (caFile) => {
    note = `Added a key identifier to ${caFile}. It is the same CA; only strict clients need the new copy\n`
  })
  const file = await secureClient(
    dir,
    'admin',
    {
      bootstrap: options.brokers,
      kafkaBootstrap: options.kafka ?? []
    },
    options.days
  )
  await run.print(
    { client: file, nodes: Object.fromEntries(settings) },
    () =>
      `${settingsText(settings)}${facts([['client', file]])}${note}` +
      'Copy each file to its node only. Keep ca.key away from all of them, and put it back to issue certificates\n'
  )
}

/**
 * With one Kafka address for each broker, each broker gets the host of its own. Otherwise they are bootstrap addresses,
 * such as a load balancer's, and every broker gets those that are not the host of a broker.
 */
function nodesOf({ brokers, controllers, kafka = [] }: InitOptions): SecuredNode[] {
  const hostsOf = (addresses: readonly string[]) => addresses.map((address) => bareHost(parseAddress(address)!.host))
  const [brokerHosts, kafkaHosts] = [hostsOf(brokers), hostsOf(kafka)]
  const kafkaHostsOf = (index: number) =>
    kafka.length === brokers.length ? [kafkaHosts[index]!] : kafkaHosts.filter((host) => !brokerHosts.includes(host))
  return [
    ...hostsOf(controllers).map((host, index): SecuredNode => ({ kind: 'controller', id: index + 1, hosts: [host] })),
    ...brokerHosts.map(
      (host, index): SecuredNode => ({
        kind: 'broker',
        id: index + 1,
        hosts: [...new Set([host, ...kafkaHostsOf(index)])]
      })
    )
  ]
}

async function node(
  run: CommandRun,
  dir: string,
  which: Omit<SecuredNode, 'hosts'>,
  { clusterId, days, hosts }: NodeOptions
): Promise<void> {
  const { secureNode } = await import('../secure/secure-files.ts')
  const settings = await secureNode(dir, clusterId, { ...which, hosts }, days)
  await run.print({ nodes: Object.fromEntries(settings) }, () => settingsText(settings))
}

function settingsText(settings: ReadonlyMap<string, NodeSettings>): string {
  return [...settings]
    .map(
      ([name, own]) =>
        `# ${name}\n${Object.entries(own)
          .map(([key, value]) => `${key}: ${value}\n`)
          .join('')}\n`
    )
    .join('')
}

async function client(run: CommandRun, dir: string, name: string, { days }: { readonly days: number }): Promise<void> {
  if (!NAME.test(name)) throw new UsageError(`${name}: a name has up to 64 of [A-Za-z0-9._-]`)
  const admin = join(dir, 'clients', 'admin.json')
  if (!existsSync(admin)) throw new UsageError(`${dir} has no certificates yet`, '`weir secure init` makes them')
  const { secureClient } = await import('../secure/secure-files.ts')
  const kafka = /^bootstrap\.servers=(.*)$/m.exec(readFileSync(join(dir, 'clients', 'admin.properties'), 'utf8'))?.[1]
  const file = await secureClient(
    dir,
    name,
    {
      bootstrap: readClientFile(admin).bootstrap,
      kafkaBootstrap: (kafka ?? '').split(',')
    },
    days
  )
  await run.print({ client: file }, () => facts([['client', file]]))
}

function parseClusterId(text: string): string {
  const { form, like } = BROKER_KEYS['cluster.id']
  if (form.test(text)) return text
  throw new UsageError(`invalid cluster id ${quoted(text)}`, `expected ${like}`)
}

function parseNode(text: string): Omit<SecuredNode, 'hosts'> {
  const [, kind, id = ''] = /^(broker|controller)-(\d+)$/.exec(text) ?? []
  if (kind !== 'broker' && kind !== 'controller') {
    throw new UsageError(`invalid node ${quoted(text)}`, 'expected broker-ID or controller-ID')
  }
  const { max, min } = (kind === 'broker' ? BROKER_KEYS : CONTROLLER_KEYS)['node.id']
  return { kind, id: parseInteger(id, min, max) }
}

function parseHosts(text: string): readonly string[] {
  const hosts = text.split(',').map((host) => host.trim().replace(/^\[(.*)\]$/, '$1'))
  const wrong = hosts.find((host) => !HOST_NAME.test(host) && (isIP(host) === 0 || host.includes('%')))
  if (wrong === undefined) return hosts
  throw new UsageError(`invalid host ${quoted(wrong)}`, 'expected names or IP addresses without ports, with commas')
}
