// The two clusters of a migration, their clients, and the `weir mirror` command.

import { expect } from 'chai'
import { join } from 'node:path'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../../src/client/index.ts'
import { repoPath } from '../../../support/paths.ts'
import { CLIENTS } from '../clients.ts'
import { run, skip, type ProgramResult } from '../external-program.ts'
import { findJars } from '../jars.ts'
import type { ClientProgram, ClientRecord } from '../program.ts'
import { within } from '../within.ts'
import { findProbe, Probe, type Isolation, type ProbedLog } from './probe.ts'
import { SourceKafka, writeProperties, type SourceKind } from './source-kafka.ts'
import { clientSettings, PASSWORD, USER } from './source-security.ts'

export const WAIT_MS = 120_000
export const WAIT = ['--wait', '2m']
export const GROUP_CLIENTS = ['java', 'confluent-kafka', 'kafkajs']
/** All that a mirror needs at the source. The last is only for sizes and ACLs. */
const RIGHTS = ['READ TOPIC *', 'DESCRIBE_CONFIGS TOPIC *', 'DESCRIBE GROUP *', 'DESCRIBE CLUSTER kafka-cluster']

export function record(key: string, value: string | null, time = Date.now()): ClientRecord {
  return { key: btoa(key), value: value === null ? null : btoa(value), headers: [{ key: 'h', value: btoa(key) }], time }
}

export function numbered(prefix: string, count: number, time?: number): ClientRecord[] {
  return Array.from({ length: count }, (_, index) => record(`${prefix}${index}`, `value of ${prefix}${index}`, time))
}

/** Skips the suite or test if a program is not available. */
export function required<T extends object>(context: Mocha.Context, found: T | { readonly missing: string }): T {
  return 'missing' in found ? skip(context, found.missing) : found
}

export class Migration {
  kafka!: SourceKafka
  cluster!: LocalCluster
  weir!: Weir
  probe!: Probe
  readonly #starters = new Map<string, (bootstrap: string) => ClientProgram>()
  readonly #clients = new Map<string, ClientProgram>()
  readonly #cleanups: (() => Promise<void> | void)[] = []

  async start(context: Mocha.Context, pom: string, dir: string, kind: SourceKind): Promise<void> {
    for (const { name, find } of CLIENTS) {
      if (GROUP_CLIENTS.includes(name)) this.#starters.set(name, required(context, await find()).start)
    }
    const { classpath } = required(context, await findProbe())
    this.kafka = new SourceKafka(required(context, await findJars(pom)).classpath, dir, kind)
    this.#cleanups.push(() => this.kafka.kill())
    await this.kafka.start()
    this.probe = new Probe(classpath, this.kafka.bootstrap)
    this.#cleanups.push(() => this.probe.kill())
    this.cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free' })
    this.#cleanups.push(() => this.cluster.close())
    this.weir = await connect({ bootstrap: this.cluster.bootstrap })
    this.#cleanups.push(() => this.weir.close())
    if (kind.isSecure) await this.probe.run({ op: 'allow', user: USER, rights: RIGHTS })
  }

  async close(): Promise<void> {
    for (const client of this.#clients.values()) client.kill()
    for (const cleanup of this.#cleanups.toReversed()) await cleanup()
  }

  bootstrap(side: 'kafka' | 'weir'): string {
    return side === 'kafka' ? this.kafka.bootstrap : this.cluster.kafkaBootstrap.join()
  }

  /** Returns a client program, which starts on first use. */
  client(side: 'kafka' | 'weir', name = 'java'): ClientProgram {
    const key = `${side} ${name}`
    if (!this.#clients.has(key)) this.#clients.set(key, this.#starters.get(name)!(this.bootstrap(side)))
    return this.#clients.get(key)!
  }

  /** Creates a topic at the source, and waits until its leaders serve it. */
  async createTopic(name: string, partitions = 1, settings: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.client('kafka').create(name, partitions, this.kafka.kind.brokers, settings)
    for (let partition = 0; partition < partitions; partition++) await this.client('kafka').offset(name, -1, partition)
  }

  /** Returns the options of `weir mirror create` that name the source. */
  from(settings: Readonly<Record<string, string>> = {}): string[] {
    const { bootstrap, dir, kind, secureAddress } = this.kafka
    if (!kind.isSecure) return ['--from', bootstrap]
    const file = writeProperties(join(dir, 'client.properties'), { ...clientSettings(dir), ...settings })
    return ['--from', secureAddress, '--source-config', file]
  }

  /** Runs `weir mirror`, expects it to succeed, and returns its JSON output. */
  async mirror<T>(...args: readonly string[]): Promise<T> {
    const { code, out, err } = await this.#run([...args, '--format', 'json'])
    expect(code, `weir mirror ${args.join(' ')}: ${err}${out}`).to.equal(0)
    return JSON.parse(out) as T
  }

  /** Runs `weir mirror`, expects it to fail, and returns all of its output. */
  async failure(...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.#run(args)
    expect(code, `weir mirror ${args.join(' ')}: ${err}${out}`).to.be.above(0)
    return out + err
  }

  async read(side: 'kafka' | 'weir', topic: string, isolation: Isolation = 'read_committed'): Promise<ProbedLog[]> {
    return Object.values(await this.probe.read(this.bootstrap(side), [topic], isolation))
  }

  /** Compares what Java's consumer reads on both sides, in both isolation levels. */
  async expectIdentical(topics: readonly string[]): Promise<void> {
    for (const isolation of ['read_uncommitted', 'read_committed'] as const) {
      const original = await this.probe.read(this.bootstrap('kafka'), topics, isolation)
      expect(Object.keys(original)).to.have.length.at.least(topics.length)
      const copy = await this.probe.read(this.bootstrap('weir'), topics, isolation)
      expect(copy).to.have.all.keys(Object.keys(original))
      for (const [name, log] of Object.entries(original)) {
        expect(copy[name], `${name}, ${isolation}`).to.include({ start: log.start, end: log.end }).and.deep.equal(log)
      }
    }
  }

  /** Waits until the mirror has stopped a topic, and returns the code of the reason. */
  async stopCode(mirror: string, topic: string): Promise<string> {
    const status = async () => (await this.weir.admin.describeMirror(mirror)).topics.find(({ name }) => name === topic)
    await within(WAIT_MS, async () => ((await status())?.state === 'stopped' ? undefined : `${topic} has not stopped`))
    return (await status())!.code
  }

  async #run(args: readonly string[]): Promise<ProgramResult> {
    const command = [repoPath('dist/src/cli/main.js'), 'mirror', ...args, '--bootstrap', this.cluster.bootstrap.join()]
    const result = await run(process.execPath, command, { timeoutMs: 2 * WAIT_MS })
    expect(result.out + result.err).not.to.include(PASSWORD)
    return result
  }
}
