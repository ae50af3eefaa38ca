// `weir secure`: creates a certificate authority (CA) and issues TLS certificates for nodes and clients.

import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'

import type { Command } from 'commander'

import { bareHost, parseAddress } from '../../lib/base/address.ts'
import { BROKER_KEYS, CONTROLLER_KEYS } from '../../lib/config/keys.ts'
import { readClientFile } from '../../lib/os/client-file.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { integer, parseAddresses, parseDirectory, parseInteger, quoted, UsageError } from '../parse.ts'
import type { NodeSettings, SecuredNode } from '../secure/secure-files.ts'
import { keyValueTable } from '../output/table.ts'
import { brokerIdOf, PROCESSES_MAX } from '../supervisor/process-numbers.ts'

const DAYS = 365
const DAYS_MAX = 3_650
const NAME = /^[A-Za-z0-9._-]{1,64}$/
const HOST_NAME = /^[A-Za-z0-9._-]{1,253}$/

interface InitOptions {
  readonly clusterId: string
  readonly controllers: readonly string[]
  readonly brokers: readonly string[]
  readonly kafka?: readonly string[]
  readonly processes: number
  readonly days: number
}

interface SecureNodeOptions {
  readonly clusterId: string
  readonly hosts: readonly string[]
  readonly days: number
}

export function addSecure(program: Command, cli: CommandLine): void {
  const secure = program.command('secure').description('create TLS certificates for nodes and clients')
  const days = ['--days <n>', 'certificate validity period in days', option(integer(1, DAYS_MAX)), DAYS] as const
  const clusterId = [
    '--cluster-id <id>',
    'cluster.id of the cluster that will use the certificates',
    option(parseClusterId)
  ] as const
  secure
    .command('init')
    .argument('<dir>', 'output directory for the CA and the certificates', option(parseDirectory))
    .description(
      'create a CA, a certificate for each node, and a client certificate named `admin`; run again to renew the certificates'
    )
    .requiredOption(...clusterId)
    .requiredOption(
      '--controllers <host:port,…>',
      'controller addresses, in node id order starting at 1',
      option(parseAddresses)
    )
    .requiredOption(
      '--brokers <host:port,…>',
      'broker addresses, in node id order starting at 1',
      option(parseAddresses)
    )
    .option(
      '--kafka <host:port,…>',
      'Kafka listener addresses of the brokers, in the same order as --brokers',
      option(parseAddresses)
    )
    .option(
      '--processes <n>',
      'number of brokers at each address, as in `weir broker`',
      option(integer(1, PROCESSES_MAX)),
      1
    )
    .option(...days)
    .action(cli.action(init))
  secure
    .command('node')
    .argument('<dir>', 'directory created by `weir secure init`', option(parseDirectory))
    .argument('<node>', 'node name, such as broker-4 or controller-2', option(parseNode))
    .description('issue or renew the certificate of a single node')
    .requiredOption(...clusterId)
    .requiredOption(
      '--hosts <host,…>',
      'all host names and IP addresses that nodes and clients use to reach this node',
      option(parseHosts)
    )
    .option(...days)
    .action(cli.action(node))
  secure
    .command('client')
    .argument('<dir>', 'directory created by `weir secure init`', option(parseDirectory))
    .argument('<name>', 'client name')
    .description('issue a certificate and write configuration files for a client')
    .option(...days)
    .action(cli.action(client))
}

async function init(run: CommandRun, dir: string, options: InitOptions): Promise<void> {
  const { secureClient, secureNodes } = await import('../secure/secure-files.ts')
  let note = ''
  const settings = await secureNodes(dir, options.clusterId, nodesOf(options), options.days, (caFile) => {
    note = `Added a key identifier to ${caFile}. The CA is unchanged; only clients with strict certificate validation need the new file\n`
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
      `${settingsText(settings)}${keyValueTable([['client', file]])}${note}` +
      'Copy each node certificate only to its own node. Store ca.key offline, and copy it back when you need to issue more certificates\n'
  )
}

/**
 * Returns the nodes, each with the host names to include in its certificate.
 * If there is one Kafka address per broker, each broker's certificate includes the host of its own Kafka address.
 * Otherwise the Kafka addresses are treated as shared, as with a load balancer. Every broker's certificate then
 * includes all of these hosts, except those that belong to another broker.
 */
function nodesOf({ brokers, controllers, kafka = [], processes }: InitOptions): SecuredNode[] {
  const hostsOf = (addresses: readonly string[]) => addresses.map((address) => bareHost(parseAddress(address)!.host))
  const brokerHosts = hostsOf(brokers)
  const kafkaHosts = hostsOf(kafka)
  const kafkaHostsOf = (index: number) =>
    kafka.length === brokers.length ? [kafkaHosts[index]!] : kafkaHosts.filter((host) => !brokerHosts.includes(host))
  return [
    ...hostsOf(controllers).map((host, index): SecuredNode => ({ kind: 'controller', id: index + 1, hosts: [host] })),
    ...brokerHosts.flatMap((host, index) =>
      Array.from(
        { length: processes },
        (_, process): SecuredNode => ({
          kind: 'broker',
          id: brokerIdOf(index + 1, process),
          hosts: [...new Set([host, ...kafkaHostsOf(index)])]
        })
      )
    )
  ]
}

async function node(
  run: CommandRun,
  dir: string,
  identity: Omit<SecuredNode, 'hosts'>,
  { clusterId, days, hosts }: SecureNodeOptions
): Promise<void> {
  const { secureNode } = await import('../secure/secure-files.ts')
  const settings = await secureNode(dir, clusterId, { ...identity, hosts }, days)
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
  if (!NAME.test(name))
    throw new UsageError(`invalid client name "${name}": use 1 to 64 characters from [A-Za-z0-9._-]`)
  const admin = join(dir, 'clients', 'admin.json')
  if (!existsSync(admin)) throw new UsageError(`no certificates found in ${dir}`, 'run `weir secure init` first')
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
  await run.print({ client: file }, () => keyValueTable([['client', file]]))
}

function parseClusterId(text: string): string {
  const { form, expected } = BROKER_KEYS['cluster.id']
  if (form.test(text)) return text
  throw new UsageError(`invalid cluster id ${quoted(text)}`, `expected ${expected}`)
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
  const invalid = hosts.find((host) => !HOST_NAME.test(host) && (isIP(host) === 0 || host.includes('%')))
  if (invalid === undefined) return hosts
  throw new UsageError(
    `invalid host ${quoted(invalid)}`,
    'expected comma-separated host names or IP addresses, without ports'
  )
}
