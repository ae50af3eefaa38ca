// A test fixture of Raft voters without metadata. Each voter runs the real driver, transport and store on fake ports,
// and uses a list of strings as its state machine.

import type { CommittedEntry, LeaderAndTerm } from '../../../controller/active-controller.ts'
import { RaftDriver, type RaftDriverDependencies } from '../../../controller/quorum/raft-driver.ts'
import { RaftTransport } from '../../../controller/quorum/raft-transport.ts'
import type { Message } from '../../../controller/raft/types.ts'
import { raftService } from '../../../controller/service/raft-service.ts'
import { RaftStore, type StoreUpdate } from '../../../controller/store/raft-store.ts'
import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import type { Listener } from '../../../src/lib/ports.ts'
import { bytes, text } from '../../support/bytes.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { fakeData, fakePorts, type FakeData, type FakePorts } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

export type DriverOptions = Partial<Pick<RaftDriverDependencies, 'snapshotBytes' | 'snapshotEntries' | 'tuning'>>

export class RaftFixture {
  readonly time = new FakeTime()
  readonly network = new FakeNetwork(this.time)
  readonly nodes: Voter[]

  constructor(count: number, options: DriverOptions = {}) {
    const voters = Array.from({ length: count }, (_unset, at) => at + 1)
    this.nodes = voters.map((id) => new Voter(this, id, voters, options))
  }

  async start(): Promise<this> {
    for (const node of this.nodes) await node.start()
    return this
  }

  node(id: number): Voter {
    return this.nodes[id - 1]!
  }

  /** The running leader with the highest term, if any. */
  get leader(): Voter | undefined {
    return this.nodes
      .filter(({ running, leads }) => running && leads)
      .sort((a, b) => b.leadership.term - a.leadership.term)[0]
  }

  async elected(): Promise<Voter> {
    await this.time.until('a leader is elected', () => this.leader !== undefined)
    return this.leader!
  }

  others(node: Voter): Voter[] {
    return this.nodes.filter((other) => other !== node)
  }

  /** Cuts the links between one node and all others. */
  isolate(node: Voter): void {
    for (const other of this.others(node)) this.network.cut(node.name, other.name)
  }

  /**
   * Proposes an entry on the leader, and waits until the nodes in `on` (default: all running nodes) have applied it.
   */
  async commit(content: string, on: readonly Voter[] = this.nodes.filter(({ running }) => running)): Promise<void> {
    const leader = await this.elected()
    if (!leader.driver.propose(bytes(content))) throw new Error(`${leader.name} rejected the proposal`)
    await this.time.until(`${content} is applied on all nodes`, () =>
      on.every(({ applied }) => applied.includes(content))
    )
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) if (node.running) await node.stop()
  }
}

export class Voter {
  readonly id: number
  readonly name: string
  readonly address: string
  data: FakeData
  readonly #fixture: RaftFixture
  readonly #voters: readonly number[]
  readonly #options: DriverOptions
  /** The fields below are reset on every start. */
  ports!: FakePorts
  driver!: RaftDriver
  transport!: RaftTransport
  store!: RaftStore
  leadership: LeaderAndTerm = { leaderId: -1, term: 0 }
  applied: string[] = []
  running = false
  /** `saves` and `sent` record the node's store updates and outgoing messages since its last start. */
  saves: StoreUpdate[] = []
  sent: Message[] = []
  restores = 0
  #listener: Listener | undefined
  #runs = 0
  #appliedIndex = 0

  constructor(fixture: RaftFixture, id: number, voters: readonly number[], options: DriverOptions) {
    this.id = id
    this.name = `c${id}`
    this.address = `c${id}:1`
    this.data = fakeData(fixture.time)
    this.#fixture = fixture
    this.#voters = voters
    this.#options = options
  }

  get leads(): boolean {
    return this.leadership.leaderId === this.id
  }

  async start(): Promise<void> {
    const { time, network } = this.#fixture
    const seed = this.id * 1000 + this.#runs++
    this.ports = fakePorts({ time, network, name: this.name, data: this.data, seed })
    const { clock, timers, logger, metrics } = this.ports
    this.leadership = { leaderId: -1, term: 0 }
    this.applied = []
    this.saves = []
    this.sent = []
    this.restores = 0
    this.store = await time.result(
      RaftStore.open({
        disk: this.data.disk,
        openKeyValueStore: this.data.openKeyValueStore,
        dir: '/data',
        nodeId: this.id,
        clusterId: 'c',
        votersHash: this.#voters.join(','),
        logger,
        timers,
        random: this.ports.random
      })
    )
    this.#recordSaves()
    this.transport = new RaftTransport({
      nodeId: this.id,
      clusterId: 'c',
      voters: this.#voters,
      clock,
      network: this.ports.network,
      logger,
      addressOf: (id) => `c${id}:1`,
      raft: () => this.driver.raft,
      die: this.ports.die,
      isNearlyFull: () => false,
      receive: (messages) => {
        this.driver.step(messages)
      },
      unreachable: (id) => {
        this.driver.unreachable(id)
      },
      connectionLost: (id) => {
        this.driver.connectionLost(id)
      },
      snapshotSent: (id, ok) => {
        this.driver.snapshotSent(id, ok)
      }
    })
    this.driver = new RaftDriver(
      {
        nodeId: this.id,
        voters: this.#voters,
        timers,
        random: seededRandom(seed),
        logger,
        metrics,
        store: this.store,
        heartbeatIntervalMs: 45,
        recoveryTimeoutMs: 2_000,
        electionTimeoutMs: 150,
        snapshotBytes: this.#options.snapshotBytes ?? 1e6,
        snapshotEntries: this.#options.snapshotEntries ?? 1e6,
        tuning: this.#options.tuning ?? {},
        send: (messages) => {
          this.sent.push(...messages)
          this.transport.send(messages)
        },
        die: (reason, cause) => {
          this.running = false
          this.ports.die(reason, cause)
        }
      },
      {
        leadershipChanged: (leadership) => {
          this.leadership = leadership
        },
        committed: (entries) => {
          this.#apply(entries)
        },
        takeSnapshot: () => ({ index: this.#appliedIndex, data: bytes(JSON.stringify(this.applied)) }),
        restore: (index, data) => {
          this.#appliedIndex = index
          this.restores++
          this.applied = JSON.parse(text(data)) as string[]
        }
      }
    )
    this.#listener = await this.ports.network.listen(this.address, raftService(this.transport))
    this.driver.start()
    this.running = true
  }

  /** Shuts the node down gracefully, without a leadership transfer. */
  async stop(): Promise<void> {
    this.running = false
    this.transport.close()
    await this.#fixture.time.result(this.driver.close())
    await this.#fixture.time.result(this.#listener!.close(0))
    await this.#fixture.time.result(this.store.close())
  }

  /** Simulates a power loss, which discards all unsynced writes. */
  async powerLoss(): Promise<void> {
    this.running = false
    this.#fixture.network.kill(this.name)
    this.data.disk.losePower()
    this.data.stores.losePower('/data/meta')
    this.transport.close()
    await this.#fixture.time.result(this.driver.close())
  }

  /** Empties the data directory while the node is down. */
  wipe(): void {
    this.data = fakeData(this.#fixture.time)
  }

  #apply(entries: readonly CommittedEntry[]): void {
    for (const { data } of entries) if (data.length > 0) this.applied.push(text(data))
    this.#appliedIndex = entries.at(-1)!.index
  }

  #recordSaves(): void {
    const { store } = this
    const save = store.save.bind(store)
    store.save = (change) => {
      this.saves.push(change)
      return save(change)
    }
  }
}
