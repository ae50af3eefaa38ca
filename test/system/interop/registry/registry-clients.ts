// The schema registry clients that the suite tests: how each is installed and started, and what it cannot do.

import { readdirSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../../support/paths.ts'
import { CLIENTS, folder, type Environment } from '../clients.ts'
import { run } from '../external-program.ts'
import { buildGo, installNode, installOnce, installPython, type Installed } from '../installed.ts'
import { LineProcess } from '../line-process.ts'
import type { ClientProgram } from '../program.ts'
import { RegistryProgram } from './registry-program.ts'
import { SCHEMA_FOLDER, type SampleName } from './samples.ts'

const COMPILE_MS = 60_000
const REQUIREMENTS = `${folder('registry-python')}/requirements.txt`

export interface RegistryClient {
  readonly name: string
  /** The name of its folder, which selects it in CLIENTS. */
  readonly selector: string
  /** The Kafka client that produces and consumes its records. */
  readonly transport: string
  /** The samples that it cannot handle with any registry. */
  readonly lacks: readonly SampleName[]
  /** The samples that it reads from other writers only if their schema was registered as text. */
  readonly needsText?: readonly SampleName[]
  readonly install: () => Promise<Installed>
  readonly start: (directory: string, args: readonly string[], env: Environment) => LineProcess
}

/** A registry client and a Kafka client with the same credentials. */
export interface Programs {
  readonly registry: RegistryProgram
  readonly kafka: ClientProgram
}

export type RegistryClientLookup =
  { readonly start: (url: string, bootstrap: string, env: Environment) => Programs } | { readonly missing: string }

function node(name: string, script: string, ...lacks: readonly SampleName[]): RegistryClient {
  return {
    name,
    selector: 'registry-node',
    transport: 'kafkajs',
    // avsc and JSON.parse use doubles.
    lacks: ['avro-64-bit', 'json-64-bit', ...lacks],
    install: () => installNode(folder('registry-node')),
    start: (directory, args, env) =>
      new LineProcess(process.execPath, [repoPath(folder('registry-node'), script), ...args], {
        ...env,
        NODE_PATH: join(directory, 'node_modules')
      })
  }
}

export const REGISTRY_CLIENTS: readonly RegistryClient[] = [
  {
    name: 'confluent-kafka',
    selector: 'registry-python',
    transport: 'confluent-kafka',
    lacks: [],
    install: () => installPython(REQUIREMENTS),
    start: (directory, args, env) =>
      new LineProcess(
        join(directory, 'bin', 'python'),
        ['-B', repoPath(folder('registry-python'), 'client.py'), ...args],
        env
      )
  },
  {
    // Its deserializer does not find its own copy of confluent/type/decimal.proto.
    ...node('@confluentinc/schemaregistry', 'confluent.cjs', 'protobuf-decimal'),
    // It registers descriptors, but does not count their map entries in message indexes.
    needsText: ['protobuf-nested-after-map']
  },
  // It has no message indexes and no built-in imports.
  node(
    '@kafkajs/confluent-schema-registry',
    'kafkajs.cjs',
    'protobuf-second-message',
    'protobuf-nested-message',
    'protobuf-nested-after-map',
    'protobuf-timestamp',
    'protobuf-decimal'
  ),
  {
    name: 'franz-go',
    selector: 'registry-go',
    transport: 'franz-go',
    // Only Confluent's clients include confluent/type/decimal.proto.
    lacks: ['protobuf-decimal'],
    install: () => buildGo(folder('registry-go')),
    start: (directory, args, env) => new LineProcess(join(directory, 'program'), args, env)
  }
]

/** Runs protoc on the samples, which generates Python modules and `descriptors.pb`. */
async function generateMessages(): Promise<Installed> {
  const python = await installPython(REQUIREMENTS)
  if ('missing' in python) return python
  const protos = readdirSync(repoPath(SCHEMA_FOLDER), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.proto'))
    .sort()
  return installOnce({
    kind: 'registry-messages',
    inputs: [...protos.map((name) => `${SCHEMA_FOLDER}/${name}`), REQUIREMENTS],
    fill: (directory) =>
      run(
        join(python.directory, 'bin', 'python'),
        [
          '-m',
          'grpc_tools.protoc',
          `--proto_path=${repoPath(SCHEMA_FOLDER)}`,
          `--python_out=${directory}`,
          `--descriptor_set_out=${join(directory, 'descriptors.pb')}`,
          '--include_imports',
          ...protos
        ],
        { timeoutMs: COMPILE_MS }
      )
  })
}

/** Downloads and builds a client. The first call is slow, and later calls use the cache. */
export async function findRegistryClient(client: RegistryClient): Promise<RegistryClientLookup> {
  const [installed, generated, transport] = await Promise.all([
    client.install(),
    generateMessages(),
    CLIENTS.find(({ name }) => name === client.transport)!.find()
  ])
  if ('missing' in installed) return installed
  if ('missing' in generated) return generated
  if ('missing' in transport) return transport
  return {
    start: (url, bootstrap, env) => ({
      registry: new RegistryProgram(client.start(installed.directory, [url, generated.directory], env)),
      kafka: transport.start(bootstrap, env)
    })
  }
}
