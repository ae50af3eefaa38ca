// Stages a state in a simulated cluster, and connects the real command line to it. Commands use the host's timers and
// files, so they run outside the simulator, whose time advances only while they wait for the SDK or sleep.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { connect } from '../../../../src/client/index.ts'
import type { Admin, OutgoingRecord, Weir } from '../../../../src/client/types.ts'
import { SimCluster, type SimClusterOptions } from '../../../tools/sim/cluster.ts'
import { takeSnapshot, type DirectorySnapshot } from '../../../tools/sim/file-faults.ts'
import { SimFile } from '../../../tools/sim/sim-file.ts'
import type { SimNode } from '../../../tools/sim/sim-node.ts'
import { World } from '../../../tools/sim/world.ts'
import type { Operator, Remedy } from './remedy.ts'

export const HOUR_MS = 3_600_000
export type Settings = Readonly<Record<string, string>>

const BROKER_CONFIG = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'log.retention.check.interval.ms': '1000'
}

export interface SimulatedRemedy extends Remedy {
  /** Default: one controller and three brokers. */
  readonly cluster?: SimClusterOptions
  readonly stage?: (state: SimulatedState) => Promise<unknown>
  readonly finish?: (state: SimulatedState, output: string) => unknown
  /** Copies a broker's directory to the host as DATA_DIR. DIR is the directory in it that matches the pattern. */
  readonly files?: readonly [broker: number, dir: RegExp]
}

export class SimulatedState {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  readonly admin: Admin

  private constructor(cluster: SimCluster, weir: Weir) {
    this.world = cluster.world
    this.cluster = cluster
    this.weir = weir
    this.admin = weir.admin
  }

  static async start(world: World, options: SimClusterOptions = {}): Promise<SimulatedState> {
    const brokerConfig = { ...BROKER_CONFIG, ...options.brokerConfig }
    const cluster = new SimCluster(world, { controllers: 1, ...options, brokerConfig })
    for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
    cluster.start()
    expect(await world.until(() => cluster.isFullyUp, 10_000)).to.equal(true)
    return new SimulatedState(cluster, await cluster.connect())
  }

  startOther(options: SimClusterOptions = {}): Promise<SimulatedState> {
    return SimulatedState.start(this.world, { ...options, beside: { network: this.cluster.network, prefix: 'o' } })
  }

  broker(id: number): SimNode {
    return this.cluster.brokers[id - 1]!
  }

  /** Creates the topic `t` with one partition. */
  async create(replicas: readonly number[], configs: Settings = {}, records = 3): Promise<void> {
    await this.admin.createTopic({ name: 't', assignment: [replicas], configs })
    await this.write(records)
  }

  /** Writes each record to `t` in a batch of its own. */
  async write(records: number, { ageMs = 0, ...record }: Partial<OutgoingRecord> & { ageMs?: number } = {}) {
    const producer = this.weir.producer()
    const timestamp = Math.round(this.cluster.clientPorts('clock').clock.wallMs() - ageMs)
    for (let index = 0; index < records; index++)
      await producer.send({ topic: 't', key: 'k', value: 'v'.repeat(300), timestamp, ...record })
    await producer.close()
  }

  async commit(offset: number): Promise<void> {
    await this.admin.resetGroup('g', offset, { partitions: [{ topic: 't' }], execute: true })
  }

  async kill(...ids: number[]): Promise<void> {
    for (const id of ids) this.broker(id).kill()
    await this.world.sleep(3_000)
  }

  async start(...ids: number[]): Promise<void> {
    for (const id of ids) this.broker(id).start()
    await this.world.sleep(3_000)
  }
}

export async function stageSimulated(remedy: SimulatedRemedy, newDirectory: () => string): Promise<Operator> {
  const world = new World(1)
  let last: Promise<unknown> = Promise.resolve()
  const drive = <T>(act: () => Promise<T>): Promise<T> => {
    const result = last.then(() => world.run(act))
    last = result.catch(noop)
    return result
  }
  const state = await drive(() => SimulatedState.start(world, remedy.cluster))
  await drive(async () => remedy.stage?.(state))
  const bootstrap = state.cluster.brokers.map(({ address }) => address)
  let clients = 0
  return {
    values: remedy.files === undefined ? {} : copyFiles(state.broker(remedy.files[0]), remedy.files[1], newDirectory()),
    finish: (output) => drive(async () => await remedy.finish?.(state, output)),
    io: {
      nowMs: () => world.nowMs,
      sleep: (ms) => drive(() => world.sleep(ms)),
      connect: async (options) => {
        const ports = state.cluster.clientPorts(`cli${++clients}`)
        return driven(await connect({ ...options, bootstrap, lazy: true, ports }), drive)
      }
    }
  }
}

/** Wraps an SDK object so that the simulator runs until each promise from it has settled. */
function driven<T extends object>(target: T, drive: (act: () => Promise<unknown>) => Promise<unknown>): T {
  return new Proxy({} as T, {
    get(_, key) {
      const member: unknown = Reflect.get(target, key)
      if (key === 'admin') return driven(member as object, drive)
      if (typeof member !== 'function') return member
      return (...args: unknown[]): unknown => {
        const result: unknown = Reflect.apply(member, target, args)
        if (key === 'consumer' || key === 'producer') return driven(result as object, drive)
        if (!(result instanceof Promise)) return result
        result.catch(noop)
        return drive(() => result)
      }
    }
  })
}

function copyFiles({ dir, disk }: SimNode, pattern: RegExp, root: string): Settings {
  const copy = (snapshot: DirectorySnapshot, to: string): string[] => {
    mkdirSync(to, { recursive: true })
    const directories = [to]
    for (const [name, entry] of snapshot) {
      if (entry instanceof SimFile) writeFileSync(join(to, name), entry.copy())
      else directories.push(...copy(entry, join(to, name)))
    }
    return directories
  }
  const directories = copy(takeSnapshot(disk, dir), root)
  return { DATA_DIR: root, DIR: directories.find((one) => pattern.test(one)) ?? expect.fail(directories.join()) }
}
