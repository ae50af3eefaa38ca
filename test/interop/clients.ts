// The clients that the interop suite tests: how each is installed and started, and which abilities it lacks.

import { delimiter, join } from 'node:path'

import { repoPath } from '../support/paths.ts'
import { installOnce, buildGo, installNode, installPython, type Installed } from './installed.ts'
import { run, versionOf } from './external-program.ts'
import { findJars } from './jars.ts'
import { Program } from './program.ts'
import { installPythonStubs } from './python-stubs.ts'

const COMPILE_MS = 60_000

/** Abilities that some clients lack with any broker. */
export type Ability =
  | 'administer'
  | 'set timestamps'
  | 'write null headers'
  | 'write idempotently'
  | 'reset'
  | 'tell null from empty'
  /** The form of snappy that Java and others write. */
  | 'read framed snappy'
  /** With offsets of a group, and with aborts. */
  | 'transactions'
  /** A consume-transform-produce loop in a group. */
  | 'copy'
  /** KIP-848, in which the coordinator assigns partitions. */
  | 'new group protocol'
  /** It must send its member epoch with the offsets of a transaction. */
  | 'transactions in the new protocol'
  | 'static members'
  | 'cooperative rebalances'
  | 'commit by hand'
  | 'commit metadata'

/** `env` has what a client needs for a secure cluster: see test/interop/clients/README.md. */
type Start = (bootstrap: string, env?: Environment) => Program
type Environment = Readonly<Record<string, string>>
export type Found = { readonly start: Start } | { readonly missing: string }

export interface Client {
  readonly name: string
  readonly lacks: readonly Ability[]
  /** The protocol that it uses. */
  readonly protocol: 'kafka' | 'grpc'
  /** Fetches and builds what it needs; slow the first time. */
  readonly find: () => Promise<Found>
}

const folder = (name: string) => `test/interop/clients/${name}`

function found(
  installed: Installed,
  start: (directory: string, bootstrap: string, env?: Environment) => Program
): Found {
  return 'missing' in installed ? installed : { start: (bootstrap, env) => start(installed.directory, bootstrap, env) }
}

/** One source for all versions, compiled against each. */
export function java(name: string, ...lacks: readonly Ability[]): Client {
  const pom = `${folder(name)}/pom.xml`
  const sources = ['Client', 'Copier'].map((file) => `${folder('java')}/${file}.java`)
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
          new Program(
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

function python(name: string, ...lacks: readonly Ability[]): Client {
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () =>
      found(
        await installPython(`${folder(name)}/requirements.txt`),
        (directory, bootstrap, env) =>
          new Program(join(directory, 'bin', 'python'), ['-B', repoPath(folder(name), 'client.py'), bootstrap], env)
      )
  }
}

function go(name: string, ...lacks: readonly Ability[]): Client {
  return {
    name,
    protocol: 'kafka',
    lacks,
    find: async () =>
      found(
        await buildGo(folder(name)),
        (directory, bootstrap, env) => new Program(join(directory, 'program'), [bootstrap], env)
      )
  }
}

/** `runtime`: the Node among its packages, for a client that needs a newer one than we do. */
function node(name: string, options: { readonly runtime?: string; readonly lacks?: readonly Ability[] } = {}): Client {
  return {
    name,
    protocol: 'kafka',
    lacks: options.lacks ?? [],
    find: async () =>
      found(await installNode(folder(name)), (directory, bootstrap, env) => {
        const packages = join(directory, 'node_modules')
        const runtime =
          options.runtime === undefined ? process.execPath : join(packages, options.runtime, 'bin', 'node')
        return new Program(runtime, [repoPath(folder(name), 'client.cjs'), bootstrap], { ...env, NODE_PATH: packages })
      })
  }
}

const kcat: Client = {
  name: 'kcat',
  protocol: 'kafka',
  lacks: ['administer', 'set timestamps', 'transactions', 'new group protocol', 'commit by hand', 'copy'],
  find: () =>
    Promise.resolve(
      versionOf('kcat', '-V') === undefined
        ? { missing: 'no kcat on the PATH: it is a package of most systems' }
        : {
            start: (bootstrap, env) =>
              new Program(process.execPath, [repoPath(folder('kcat'), 'client.cjs'), bootstrap], env)
          }
    )
}

/** A gRPC client generated from proto/. It reads what Kafka clients wrote, and the reverse. */
const grpc: Client = {
  name: 'weir-grpc',
  protocol: 'grpc',
  lacks: ['administer', 'write idempotently', 'reset'],
  find: async () => {
    const installed = await installPythonStubs()
    if ('missing' in installed) return installed
    const { python: command, stubs } = installed
    const source = repoPath(folder('python'), 'records.py')
    return { start: (bootstrap, env) => new Program(command, ['-B', source, bootstrap, stubs], env) }
  }
}

export const CLIENTS: readonly Client[] = [
  java('java'),
  ...['3.9', '3.7', '3.4', '2.8'].map((version) => java(`java-${version}`, 'new group protocol')),
  python('confluent-kafka'),
  kcat,
  python('kafka-python', 'write null headers', 'new group protocol'),
  python(
    'kafka-python-2.0',
    'write null headers',
    'write idempotently',
    'transactions',
    'new group protocol',
    'static members',
    'cooperative rebalances'
  ),
  python('aiokafka', 'new group protocol', 'cooperative rebalances'),
  go('franz-go'),
  go('sarama', 'reset', 'new group protocol', 'cooperative rebalances'),
  go(
    'kafka-go',
    'write idempotently',
    'transactions',
    'reset',
    'tell null from empty',
    'new group protocol',
    'static members',
    'cooperative rebalances',
    'commit metadata'
  ),
  node('kafkajs', { lacks: ['write null headers', 'new group protocol', 'static members', 'cooperative rebalances'] }),
  node('platformatic', {
    runtime: `node-${process.platform}-${process.arch}`,
    lacks: ['read framed snappy', 'cooperative rebalances', 'commit metadata', 'transactions in the new protocol']
  }),
  grpc
]

const asked = process.env['CLIENTS'] ?? ''

/** Whether CLIENTS has this name, or is not set. */
export function isSelected(name: string): boolean {
  return asked === '' || asked.split(',').includes(name)
}

export const SELECTED = CLIENTS.filter(({ name }) => isSelected(name))
