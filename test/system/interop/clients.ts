// The clients that the interop suite tests: how each is installed and started, and which capabilities it lacks.

import { delimiter, join } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { installOnce, buildGo, installNode, installPython, type Installed } from './installed.ts'
import { run, versionOf } from './external-program.ts'
import { findJars } from './jars.ts'
import { ClientProgram } from './program.ts'
import { installPythonStubs } from './python-stubs.ts'

const COMPILE_MS = 60_000

/** Capabilities that some clients lack, regardless of the broker. */
export type Capability =
  | 'administer'
  | 'set timestamps'
  | 'write null headers'
  | 'write idempotently'
  | 'reset'
  | 'distinguish null from empty'
  /** The client can read the framed snappy format, which Java and some other clients write. */
  | 'read framed snappy'
  /** The client supports transactions, including aborts and transactional offset commits. */
  | 'transactions'
  /** The client can run a consume-transform-produce loop as a member of a group. */
  | 'copy'
  /** The client supports the KIP-848 group protocol, in which the coordinator assigns partitions. */
  | 'consumer protocol'
  /**
   * The client supports transactions in a KIP-848 group. To do so, it must send its member epoch with transactional
   * offset commits.
   */
  | 'transactions in the consumer protocol'
  | 'static members'
  | 'cooperative rebalances'
  | 'manual commits'
  | 'commit metadata'

/**
 * Starts a client program. `env` holds the settings for a secure cluster (see test/system/interop/clients/README.md).
 */
type ClientStarter = (bootstrap: string, env?: Environment) => ClientProgram
export type Environment = Readonly<Record<string, string>>
export type ClientLookup = { readonly start: ClientStarter } | { readonly missing: string }

export interface Client {
  readonly name: string
  readonly lacks: readonly Capability[]
  /** The protocol that the client uses to connect. */
  readonly protocol: 'kafka' | 'grpc'
  /** Downloads and builds the client. The first call is slow, and later calls use the cache. */
  readonly find: () => Promise<ClientLookup>
}

export const folder = (name: string) => `test/system/interop/clients/${name}`

function found(
  installed: Installed,
  start: (directory: string, bootstrap: string, env?: Environment) => ClientProgram
): ClientLookup {
  return 'missing' in installed ? installed : { start: (bootstrap, env) => start(installed.directory, bootstrap, env) }
}

/** Returns a Java client. The same source files are compiled against each client version. */
export function java(name: string, ...lacks: readonly Capability[]): Client {
  const pom = `${folder(name)}/pom.xml`
  const sources = ['Client', 'Copier', 'SubjectCredentials'].map((file) => `${folder('java')}/${file}.java`)
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () => {
      const jars = await findJars(pom)
      if ('missing' in jars) return jars
      const compiled = await installOnce({
        kind: 'java',
        inputs: [pom, ...sources],
        fill: (directory) =>
          run('javac', ['-cp', jars.classpath, '-d', directory, ...sources.map((file) => repoPath(file))], {
            timeoutMs: COMPILE_MS
          })
      })
      return found(
        compiled,
        (directory, bootstrap, env) =>
          new ClientProgram(
            'java',
            [
              '-Xmx256m',
              '-XX:TieredStopAtLevel=1',
              '-cp',
              [jars.classpath, directory].join(delimiter),
              'Client',
              bootstrap
            ],
            env
          )
      )
    }
  }
}

function python(name: string, ...lacks: readonly Capability[]): Client {
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () =>
      found(
        await installPython(`${folder(name)}/requirements.txt`),
        (directory, bootstrap, env) =>
          new ClientProgram(
            join(directory, 'bin', 'python'),
            ['-B', repoPath(folder(name), 'client.py'), bootstrap],
            env
          )
      )
  }
}

function go(name: string, ...lacks: readonly Capability[]): Client {
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () =>
      found(
        await buildGo(folder(name)),
        (directory, bootstrap, env) => new ClientProgram(join(directory, 'program'), [bootstrap], env)
      )
  }
}

function node(name: string, ...lacks: readonly Capability[]): Client {
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () =>
      found(await installNode(folder(name)), (directory, bootstrap, env) => {
        const args = [repoPath(folder(name), 'client.cjs'), bootstrap]
        return new ClientProgram(process.execPath, args, { ...env, NODE_PATH: join(directory, 'node_modules') })
      })
  }
}

const kcat: Client = {
  name: 'kcat',
  protocol: 'kafka',
  lacks: ['administer', 'set timestamps', 'transactions', 'consumer protocol', 'manual commits', 'copy'],
  find: () =>
    Promise.resolve(
      versionOf('kcat', '-V') === undefined
        ? { missing: 'kcat not found on the PATH: install it with your system package manager' }
        : {
            start: (bootstrap, env) =>
              new ClientProgram(process.execPath, [repoPath(folder('kcat'), 'client.cjs'), bootstrap], env)
          }
    )
}

/**
 * A gRPC client generated from proto/. It reads records written by Kafka clients, and writes records for them to read.
 */
const grpc: Client = {
  name: 'weir-grpc',
  protocol: 'grpc',
  lacks: ['administer', 'write idempotently', 'reset'],
  find: async () => {
    const installed = await installPythonStubs()
    if ('missing' in installed) return installed
    const { python: command, stubs } = installed
    const source = repoPath(folder('python'), 'records.py')
    return { start: (bootstrap, env) => new ClientProgram(command, ['-B', source, bootstrap, stubs], env) }
  }
}

export const CLIENTS: readonly Client[] = [
  java('java'),
  ...['3.9', '3.7', '3.4', '2.8'].map((version) => java(`java-${version}`, 'consumer protocol')),
  python('confluent-kafka'),
  kcat,
  python('kafka-python', 'write null headers', 'consumer protocol'),
  python(
    'kafka-python-2.0',
    'write null headers',
    'write idempotently',
    'transactions',
    'consumer protocol',
    'static members',
    'cooperative rebalances'
  ),
  python('aiokafka', 'consumer protocol', 'cooperative rebalances'),
  go('franz-go'),
  go('sarama', 'reset', 'consumer protocol', 'cooperative rebalances'),
  go(
    'kafka-go',
    'write idempotently',
    'transactions',
    'reset',
    'distinguish null from empty',
    'consumer protocol',
    'static members',
    'cooperative rebalances',
    'commit metadata'
  ),
  node('kafkajs', 'write null headers', 'consumer protocol', 'static members', 'cooperative rebalances'),
  node(
    'platformatic',
    'read framed snappy',
    'cooperative rebalances',
    'commit metadata',
    'transactions in the consumer protocol'
  ),
  grpc
]

const selection = process.env['CLIENTS'] ?? ''

/** True if the CLIENTS variable includes `name` or is not set. */
export function isSelected(name: string): boolean {
  return selection === '' || selection.split(',').includes(name)
}

export const SELECTED = CLIENTS.filter(({ name }) => isSelected(name))
