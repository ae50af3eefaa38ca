// A cluster of real processes, and the shell of its operator, in which `weir` is the real executable.

import { expect } from 'chai'
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'

import { shellWord } from '../../../src/lib/base/shell-word.ts'
import { LocalCluster, type LocalClusterOptions, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Admin, type Weir } from '../../../src/client/index.ts'
import { readClientFile } from '../../../src/lib/os/client-file.ts'
import { until } from '../../support/ledger.ts'
import { builtPath } from '../../support/paths.ts'

const WAIT_MS = 60_000
const WEIR = `weir() { ${shellWord(process.execPath)} ${shellWord(builtPath('src/cli/main.ts'))} "$@"; }`
/** Matches the example paths and hosts of the manual, which a test must never use. */
const EXAMPLE = /\/(etc|var\/lib|var\/backups)\/weir|controller-\d:/

export type ClusterShape = Pick<
  LocalClusterOptions,
  'brokerConfig' | 'brokers' | 'bucket' | 'controllers' | 'schemaRegistry' | 'secure'
>
/** Maps the paths and addresses of an example to those of the test. */
export type Replacements = Readonly<Record<string, string>>

export class OperatedCluster {
  /** The working directory of the shell. */
  readonly dir: string
  readonly controllers: readonly LocalNode[]
  readonly brokers: readonly LocalNode[]
  readonly #local: LocalCluster

  private constructor(dir: string, local: LocalCluster) {
    this.dir = dir
    this.controllers = local.controllers
    this.brokers = local.brokers
    this.#local = local
  }

  static async start(dir: string, shape: ClusterShape): Promise<OperatedCluster> {
    return new OperatedCluster(dir, await LocalCluster.start({ ...shape, data: join(dir, 'cluster'), port: 'free' }))
  }

  close(): Promise<void> {
    this.#local.killAll()
    return this.#local.close()
  }

  controller(id: number): LocalNode {
    return this.controllers[id - 1]!
  }

  broker(id: number): LocalNode {
    return this.brokers[id - 1]!
  }

  /** Runs a shell command. By default, the manual's examples refer to controller 1 and broker 1. */
  shell(command: string, more: Replacements = {}): Promise<{ code: unknown; out: string; err: string }> {
    const defaults = {
      '/etc/weir/controller.yaml': this.controller(1).configFile,
      '/var/lib/weir/broker': this.broker(1).dir,
      '/var/backups/weir': this.dir,
      'controller-1:7101': this.controller(1).grpc
    }
    const script = [...Object.entries(more), ...Object.entries(defaults)].reduce(
      (text, [example, actual]) => text.replaceAll(example, () => shellWord(actual)),
      command
    )
    expect(script).to.not.match(EXAMPLE)
    const { bootstrap, clientFile } = this.#local
    const env = { ...process.env, XDG_CONFIG_HOME: this.dir, WEIR_BOOTSTRAP: bootstrap.join(), WEIR_CLIENT: clientFile }
    return new Promise((resolve) => {
      execFile(
        'bash',
        ['-c', `${WEIR}; ${script}`],
        { cwd: this.dir, env, timeout: 2 * WAIT_MS },
        (error, out, err) => {
          resolve({ code: error === null ? 0 : error.code, out, err })
        }
      ).stdin!.end()
    })
  }

  /** Like `shell`, but expects the command to succeed, and resolves with its stdout. */
  async succeed(command: string, more?: Replacements): Promise<string> {
    const { code, err, out } = await this.shell(command, more)
    expect(code, `${command}: ${out}${err}`).to.equal(0)
    return out
  }

  async start(...nodes: readonly LocalNode[]): Promise<void> {
    for (const node of nodes) await node.start()
    for (const node of nodes) await node.ready()
  }

  async stop(...nodes: readonly LocalNode[]): Promise<void> {
    for (const node of nodes) node.kill('SIGTERM')
    for (const node of nodes) await node.exited
  }

  async kill(...nodes: readonly LocalNode[]): Promise<void> {
    for (const node of nodes) node.kill('SIGKILL')
    for (const node of nodes) await node.exited
  }

  async stopAll(): Promise<void> {
    await this.stop(...this.brokers)
    await this.stop(...this.controllers)
  }

  /** Starts a node, and expects it to exit with `message`. */
  async expectExit(node: LocalNode, message: string): Promise<void> {
    await node.start()
    await until(() => Promise.resolve(node.alive ? node.tail() : undefined), WAIT_MS)
    expect(readFileSync(node.logFile, 'utf8')).to.contain(message)
  }

  /** Empties the data directory of a stopped node, and returns the directory that has the old files. */
  replaceDisk({ configFile, dir, logFile }: LocalNode): string {
    const old = mkdtempSync(join(this.dir, 'disk-'))
    for (const name of readdirSync(dir)) {
      if (![configFile, logFile].includes(join(dir, name))) renameSync(join(dir, name), join(old, name))
    }
    return old
  }

  /** Calls `action` with a new connection, because a procedure may replace every node. */
  async use<T>(action: (weir: Weir) => Promise<T>): Promise<T> {
    const { bootstrap, clientFile } = this.#local
    await using weir = await connect({
      ...(clientFile === undefined ? { bootstrap } : readClientFile(clientFile)),
      timeoutMs: WAIT_MS
    })
    return await action(weir)
  }

  waitUntil(what: string, holds: (admin: Admin) => Promise<boolean>): Promise<void> {
    return this.use(({ admin }) => until(async () => ((await holds(admin)) ? undefined : `expected ${what}`), WAIT_MS))
  }

  waitUntilHealthy(): Promise<void> {
    return this.waitUntil('a healthy cluster', async (admin) => (await admin.describeHealth()).healthy)
  }

  /** Creates a topic with one partition, whose `replicas` all have the record `first`. */
  async createTopic(name: string, replicas: readonly number[]): Promise<void> {
    await this.waitUntil('active brokers', async (admin) =>
      (await admin.describeCluster()).brokers.every(({ state }) => state === 'active')
    )
    await this.use(({ admin }) =>
      admin.createTopic({ name, assignment: [replicas], configs: { 'min.insync.replicas': '1' } })
    )
    await this.send(name, 'first')
    await this.waitUntil('a full ISR', async (admin) => (await admin.listPartitions([name], true)).length === 0)
  }

  async send(topic: string, value: string): Promise<void> {
    await this.use((weir) => weir.producer().send({ topic, partition: 0, value }))
  }

  /** Expects the topic to accept a write, and to have exactly `values` before it. */
  async expectValues(topic: string, values: readonly string[]): Promise<void> {
    await this.send(topic, 'check')
    const found: string[] = []
    await this.use(async (weir) => {
      for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
        found.push(Buffer.from(value!).toString())
      }
    })
    expect(found, topic).to.deep.equal([...values, 'check'])
  }
}
