// Lists the interfaces of a running cluster as `name = description` lines. The listing covers ports, HTTP routes,
// metrics, settings and Kafka API versions. It also covers the CLI's exit codes and the fields in its JSON output.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { apiVersions } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { NODE_FLAGS } from '../../../../src/lib/node/flags.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { builtPath } from '../../../support/paths.ts'
import { startMirrorSource } from './mirror-source.ts'
import type { Release, UpDocument } from './release.ts'

const HTTP_PATHS = ['/metrics', '/health', '/status', '/nowhere']
/** A topic that exists only while its settings are described. */
const PROBE = 'probe'
const TIMEOUT_MS = 10_000
/** A long timeout, so that a busy machine does not change an exit code. */
const LONG_TIMEOUT = ['--timeout', '30s']
/** Metrics whose labels appear only after the garbage collector has run. */
const LATE_LABELS = /_gc_/

/** A ready cluster that was started with `weir up --port BASE`. */
export interface RunningCluster {
  readonly release: Release
  readonly base: number
  readonly document: UpDocument
}

export async function nodeLines(running: RunningCluster): Promise<readonly string[]> {
  const { base, document } = running
  const settings = await settingLines(running)
  const apis = await kafkaLines(running)
  const nodes = [
    ...document.controllers.map((node) => ({ kind: 'controller', ...node, kafka: undefined })),
    ...document.brokers.map((node) => ({ kind: 'broker', ...node }))
  ]
  const ports = nodes.flatMap(({ kind, id, grpc, http, kafka }) =>
    Object.entries({ grpc, http, kafka }).flatMap(([protocol, address]) =>
      address === undefined
        ? []
        : [`${kind} ${id} ${protocol} = port ${address.split(':')[0]}:BASE+${Number(address.split(':')[1]) - base}`]
    )
  )
  // Only the active controller exports the metrics of the cluster.
  const activeId = await activeController(running)
  const pages = await Promise.all(
    [nodes.find(({ id }) => id === activeId)!, nodes.at(-1)!].map(async ({ kind, http }) =>
      (await Promise.all(HTTP_PATHS.map((path) => pageLines(kind, http, path)))).flat()
    )
  )
  return [...ports, ...pages.flat(), ...settings, ...apis]
}

async function activeController({ release, document }: RunningCluster): Promise<number> {
  const { connect } = await release.sdk()
  await using weir = await connect({ bootstrap: document.brokers.map(({ grpc }) => grpc) })
  return (await weir.admin.describeQuorum()).leaderId
}

async function pageLines(kind: string, address: string, path: string): Promise<string[]> {
  const response = await fetch(`http://${address}${path}`)
  const body = await response.text()
  const type = response.headers.get('content-type') ?? ''
  return [
    `${kind} ${path} = ${response.status}, ${type}`,
    ...(type.startsWith('application/json')
      ? fieldLines(`${kind} ${path}`, [JSON.parse(body)])
      : metricLines(kind, body))
  ]
}

function metricLines(kind: string, page: string): string[] {
  const lines = new Set<string>()
  for (const line of page.split('\n')) {
    const [, name, type] = /^# TYPE (\S+) (\S+)$/.exec(line) ?? []
    if (name !== undefined) lines.add(`${kind} metric ${name} = ${type}`)
    const [, sample, labels = ''] = /^(\w+)\{(.*)\} /.exec(line) ?? []
    if (sample === undefined || LATE_LABELS.test(sample)) continue
    for (const [, label] of labels.matchAll(/(\w+)="/g)) lines.add(`${kind} metric ${sample} {${label}} = label`)
  }
  return [...lines]
}

/** Lists the topic and broker settings, including those that exist only for compatibility with Kafka's tools. */
async function settingLines({ release, document }: RunningCluster): Promise<string[]> {
  const { connect } = await release.sdk()
  const weir = await connect({ bootstrap: document.brokers.map(({ grpc }) => grpc) })
  try {
    await weir.admin.createTopic({ name: PROBE, replicationFactor: 1 })
    await weir.admin.waitForTopic(PROBE, TIMEOUT_MS)
    const resources = [
      { scope: 'topic', name: PROBE },
      { scope: 'broker', name: '1' }
    ] as const
    const lines = await Promise.all(
      resources.map(async (resource) => {
        const values = await weir.admin.describeConfigs(resource)
        return values.flatMap(({ key, type, unit, defaultValue, readOnly }) => {
          const name = `${resource.scope} setting ${key}`
          return [
            `${name} = ${type}${unit === '' ? '' : ` in ${unit}`}, default "${defaultValue}"`,
            ...(readOnly ? [] : [`${name} changes = while it runs`])
          ]
        })
      })
    )
    await weir.admin.deleteTopic(PROBE)
    return lines.flat()
  } finally {
    await weir.close()
  }
}

async function kafkaLines({ document }: RunningCluster): Promise<string[]> {
  const client = await KafkaClient.connect(document.brokers[0]!.kafka)
  try {
    const { apiKeys } = await client.send(apiVersions, 0, {})
    return apiKeys.map(
      ({ apiKey, minVersion, maxVersion }) => `Kafka API ${apiKey} = range ${minVersion} to ${maxVersion}`
    )
  } finally {
    client.close()
  }
}

// ---- the command line -------------------------------------------------------------------------------------

/**
 * Runs each command in `directory`/commands.txt with `--format json`, and lists its exit code and JSON fields. Skips
 * the command `omitted`.
 */
export async function commandOutput(
  { release, document }: RunningCluster,
  directory: string,
  omitted?: string
): Promise<readonly string[]> {
  const commands = readFileSync(join(directory, 'commands.txt'), 'utf8')
    .trimEnd()
    .split('\n')
    .filter((command) => command !== omitted)
  await using source = commands.some((command) => command.includes('$SOURCE')) ? await startMirrorSource() : undefined
  const placed = (word: string) =>
    word
      .replace('$BROKER_DIR', document.brokers[0]!.dir)
      .replace('$SAMPLE', directory)
      .replace('$SOURCE', () => source!.kafkaBootstrap.join())
  const args = commands.map((command) => [
    ...command.split(' ').slice(1).map(placed),
    '--format',
    'json',
    ...(command.includes('--timeout') ? [] : LONG_TIMEOUT)
  ])
  const child = spawn(
    process.execPath,
    // Without the flags, the first command that needs them would replace the process.
    [...NODE_FLAGS, builtPath('test/system/compat/take/run-commands/main.ts'), release.main, JSON.stringify(args)],
    {
      stdio: ['ignore', 'pipe', 'ignore'],
      env: { ...process.env, WEIR_BOOTSTRAP: document.brokers.map(({ grpc }) => grpc).join(',') }
    }
  )
  let out = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    out += text
  })
  await once(child, 'close')
  const outputs = [...out.matchAll(/((?:\{.*\n)*)exit (.*)\n/g)]
  return commands.flatMap((command, index) => {
    const [, documents = '', code] = outputs[index] ?? []
    const lines = documents
      .split('\n')
      .slice(0, -1)
      .map((line): unknown => JSON.parse(line))
    return [`${command} = exit ${code}`, ...fieldLines(' ', lines)]
  })
}

/** Lists the path and the value types of every field in the JSON documents. All elements of an array share one path. */
function fieldLines(name: string, documents: readonly unknown[]): string[] {
  const types = new Map<string, Set<string>>()
  const visit = (path: string, value: unknown) => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value
    types.set(path, (types.get(path) ?? new Set()).add(type))
    if (Array.isArray(value)) for (const one of value) visit(`${path}[]`, one)
    else if (typeof value === 'object' && value !== null) {
      for (const [key, field] of Object.entries(value)) visit(path === '' ? key : `${path}.${key}`, field)
    }
  }
  for (const document of documents) visit('', document)
  types.delete('')
  return [...types].map(([path, kinds]) => `${name} ${path} = ${[...kinds].sort().join(' or ')}`)
}
