// One controller and three brokers as real processes, for tests that stop nodes and change their files. By default,
// broker 1 leads the partition `kept-0`. Every record is a batch of its own.

import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { expect } from 'chai'

import { LocalCluster, type LocalClusterOptions, type LocalNode } from '../../src/cli/local/local-cluster.ts'
import { batchesOfFile } from '../../src/cli/log/log-files.ts'
import { changeDisk } from '../../src/cli/local/node-files.ts'
import { scrape } from '../../src/cli/scrape.ts'
import { connect } from '../../src/client/index.ts'
import type { NewTopic, Weir } from '../../src/client/types.ts'
import { baseOffset, batchBytes } from '../../src/lib/records/batch.ts'
import { othersOf } from './cluster-fixture.ts'
import { until } from './ledger.ts'
import { withoutPreallocation } from './log-bytes.ts'
import { PROCESS_TIMEOUT_MS } from './timeouts.ts'

export const KEPT = { topic: 'kept', partition: 0 }
const CLI = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))

export interface OutageOptions
  extends Pick<NewTopic, 'assignment' | 'configs'>,
    Pick<LocalClusterOptions, 'brokerConfig' | 'controllerConfig'> {}

/** Returns a function that starts a cluster, which is closed after the test. Must be called inside a `describe`. */
export function useOutageClusters(): (options?: OutageOptions) => Promise<OutageCluster> {
  let nodes: LocalCluster | undefined
  let weir: Weir | undefined
  afterEach(async () => {
    await weir?.close()
    nodes?.killAll()
    await nodes?.close()
  })
  return async ({ assignment = [[1, 2, 3]], configs, brokerConfig, controllerConfig } = {}) => {
    nodes = await LocalCluster.start({
      controllers: 1,
      brokers: 3,
      port: 'free',
      brokerConfig: { 'drain.timeout.ms': '300', 'log.scrub.interval.ms': '500', ...brokerConfig },
      // A busy machine must not move the leadership before the test injects its fault.
      controllerConfig: { 'broker.session.timeout.ms': '2000', ...controllerConfig }
    })
    weir = await connect({ bootstrap: nodes.bootstrap })
    await weir.admin.createTopic({ name: KEPT.topic, assignment, configs: { 'min.insync.replicas': '2', ...configs } })
    return new OutageCluster(nodes, weir)
  }
}

export class OutageCluster {
  readonly weir: Weir
  readonly #nodes: LocalCluster
  /** The acknowledged values of each partition, indexed by offset. */
  readonly #values: string[][] = []

  constructor(nodes: LocalCluster, weir: Weir) {
    this.#nodes = nodes
    this.weir = weir
  }

  broker(id: number): LocalNode {
    return this.#nodes.brokers[id - 1]!
  }

  async produce(count: number, { bytes = 100, partition = 0 } = {}): Promise<void> {
    const values = (this.#values[partition] ??= [])
    const producer = this.weir.producer({ acks: 'all', lingerMs: 0 })
    for (let index = 0; index < count; index++) {
      const value = `record ${values.length}`.padEnd(bytes, '.')
      const { offset } = await producer.send({ ...KEPT, partition, value })
      expect(offset, 'the offset of a new record').to.equal(values.length)
      values.push(value)
    }
    await producer.close()
  }

  /** Stops the brokers one after another. */
  async stop(ids: readonly number[], signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    for (const id of ids) {
      this.broker(id).kill(signal)
      await this.broker(id).exited
    }
  }

  /** Starts the brokers one after another. */
  async start(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      await this.broker(id).start()
      await this.broker(id).ready()
    }
  }

  /** Kills all nodes at once, and restarts the controller. */
  async crash(): Promise<void> {
    const controller = this.#nodes.controllers[0]!
    const all = [controller, ...this.#nodes.brokers]
    for (const node of all) node.kill('SIGKILL')
    await Promise.all(all.map((node) => node.exited))
    await controller.start()
    await controller.ready()
  }

  /**
   * Resolves with the ids of the brokers, starting with the one that was fenced last. Each fencing passes the
   * leaderships on, so that broker is the last leader of every partition.
   */
  async untilAllFenced(): Promise<[number, ...number[]]> {
    const { http, logFile } = this.#nodes.controllers[0]!
    await until(async () =>
      /^weir_cluster_brokers\{.*state="fenced".*\} 3$/m.test(await scrape(http)) ? undefined : 'a broker is not fenced'
    )
    const last = Number([...readFileSync(logFile, 'utf8').matchAll(/"broker":(\d).*"fencing broker"/g)].at(-1)![1])
    return [last, ...othersOf(last)]
  }

  /** Runs `weir` with the space-separated arguments. */
  command(line: string): { readonly status: number | null; readonly stderr: string } {
    const args = [CLI, ...line.split(' '), '--bootstrap', this.#nodes.bootstrap.join()]
    return spawnSync(process.execPath, args, { encoding: 'utf8', timeout: PROCESS_TIMEOUT_MS })
  }

  partitionDir(id: number): string {
    return join(this.broker(id).dir, 'kept-0')
  }

  segments(id: number): string[] {
    const names = readdirSync(this.partitionDir(id)).filter((name) => name.endsWith('.log'))
    return names.sort().map((name) => join(this.partitionDir(id), name))
  }

  storedRecords(id: number): number {
    return this.segments(id).flatMap((path) => [...batchesOfFile(path)]).length
  }

  emptyDisk(id: number): void {
    changeDisk(this.broker(id), { path: '', removes: true, writes: new Map() })
  }

  /** Flips the lowest bit of a byte of the batch at `offset`, which must be in the first segment. */
  flipBit(id: number, offset: number, byteInBatch: number): void {
    const path = this.segments(id)[0]!
    const bytes = readFileSync(path)
    let at = 0
    while (baseOffset(bytes, at) !== offset) at += batchBytes(bytes, at)
    bytes[at + byteInBatch]! ^= 1
    writeFileSync(path, bytes)
  }

  async untilHealthy(): Promise<void> {
    await until(async () => (await this.weir.admin.describeHealth()).problems[0]?.message)
  }

  async untilLed(timeoutMs?: number): Promise<void> {
    await until(async () => {
      const partitions = await this.weir.admin.listPartitions([KEPT.topic])
      const leaderless = partitions.filter(({ leader }) => leader === -1 || !this.broker(leader).alive)
      return leaderless.length === 0 ? undefined : `${leaderless.length} of ${partitions.length} partitions are offline`
    }, timeoutMs)
  }

  async makeLeader(id: number): Promise<void> {
    const { admin } = this.weir
    await admin.movePartitions([{ ...KEPT, replicas: [id, ...othersOf(id)] }])
    await until(async () => {
      await admin.electLeaders([KEPT])
      const { leader } = (await admin.listPartitions([KEPT.topic]))[0]!
      return leader === id ? undefined : `broker ${leader} leads instead of broker ${id}`
    })
  }

  /** Checks that a consumer reads exactly the acknowledged records from offset `from` on. */
  async expectRecords({ from = 0, partition = 0 } = {}): Promise<void> {
    const values = this.#values[partition]!
    let next = from
    const consumer = this.weir.consumer({ partitions: [{ ...KEPT, partition }], from, until: 'end' })
    for await (const { offset, value } of consumer) {
      expect(offset, 'the next offset').to.equal(next++)
      expect(Buffer.from(value!).toString()).to.equal(values[offset])
    }
    expect(next, 'the end offset').to.equal(values.length)
  }

  /** Checks that every replica serves the acknowledged records, accepts another, and stores the same batches. */
  async expectHealed(from = 0): Promise<void> {
    await this.untilLed()
    await this.expectRecords({ from })
    for (const id of [1, 2, 3]) {
      await this.untilHealthy()
      await this.makeLeader(id)
      await this.produce(1)
      await this.expectRecords({ from })
    }
    await this.untilHealthy()
    const stored = (id: number) =>
      Buffer.concat(this.segments(id).map((path) => withoutPreallocation(readFileSync(path))))
    await until(() =>
      Promise.resolve([2, 3].every((id) => stored(id).equals(stored(1))) ? undefined : 'the replicas differ')
    )
  }
}
