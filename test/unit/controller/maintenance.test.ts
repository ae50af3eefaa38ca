// Tests which commands the active controller's background tasks submit, when they submit them, and how partition
// leaders change as a result. The simulated Raft log commits entries immediately.

import { expect } from 'chai'

import { ActiveController, OutcomeUnknown, type CommittedEntry } from '../../../controller/active-controller.ts'
import { Maintenance, type MaintenanceDependencies } from '../../../controller/maintenance.ts'
import type { Command } from '../../../controller/state/commands.ts'
import type { BrokerStorage } from '../../../controller/failover/broker-sessions.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import type { Metrics } from '../../../src/lib/ports.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { failureOf } from '../../support/failures.ts'
import { failOnInternalError, FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { creation, newTopic, registration } from './state/cluster.ts'

const SESSION_MS = 600
const REBALANCE_MS = 2_000
/** The interval between session checks, in milliseconds. */
const CHECK_MS = 50
const HEARTBEAT_MS = 100

class MaintenanceFixture {
  readonly time = new FakeTime()
  readonly logger = new FakeLogger()
  /** The kinds of the commands that the maintenance tasks have submitted. */
  readonly submitted: string[] = []
  readonly metrics = new Map<string, number>()
  readonly controller: ActiveController
  readonly maintenance: Maintenance
  /** The storage state of each broker that sends heartbeats. */
  readonly beating = new Map<number, BrokerStorage>()
  /** If false, proposed entries are not committed. */
  commits = true
  readonly #log: CommittedEntry[] = []
  #committed = 0
  #term = 0
  #leads = false

  constructor(more: Partial<MaintenanceDependencies> = {}, queueMax = 100) {
    const { time, logger } = this
    const metrics: Metrics = {
      count: (name) => {
        this.metrics.set(name, (this.metrics.get(name) ?? 0) + 1)
      },
      gauge: (name, value) => {
        this.metrics.set(name, Number(value))
      },
      observe: () => {},
      onScrape: () => {}
    }
    this.controller = new ActiveController({
      wallMs: () => 1_000,
      nodeId: 1,
      logger,
      metrics,
      queueMax,
      propose: (data) => {
        if (this.#leads) this.#append(data)
        return this.#leads
      },
      lastIndex: () => this.#log.length,
      readBarrier: () => Promise.resolve(),
      addressOf: () => '',
      observe: () => this.maintenance.observe(),
      activated: () => {
        this.maintenance.start()
      },
      deactivated: () => {
        this.maintenance.stop()
      },
      applied: (_data, delta) => {
        if (this.controller.isActive) this.maintenance.committed(delta)
      },
      restored: () => {}
    })
    const { controller, submitted } = this
    const watched = {
      get image() {
        return controller.image
      },
      isActive: true,
      notController: () => controller.notController(),
      read: () => controller.read(),
      submit: <C extends Command>(command: C) => {
        submitted.push(command.kind)
        return controller.submit(command)
      }
    }
    this.maintenance = new Maintenance({
      recoveryTimeoutMs: () => 30_000,
      concurrentMovesMax: () => 8,
      balanceSettings: { 'balance.mode': 'off', 'balance.interval.ms': 86_400_000, 'balance.broker.timeout.ms': 1_000 },
      clusterId: 'c',
      initialFeatureLevel: () => NEWEST_FEATURE_LEVEL,
      clock: time,
      timers: time,
      logger,
      metrics,
      sessionTimeoutMs: SESSION_MS,
      fenceOnHints: false,
      graceMs: 20,
      rebalanceDelayMs: REBALANCE_MS,
      controller: () => watched,
      onInternalError: failOnInternalError,
      ...more
    })
  }

  #append(data: Uint8Array): void {
    this.#log.push({ index: this.#log.length + 1, term: this.#term, data })
    this.time.soon(() => {
      if (this.commits) this.commit()
    })
  }

  /** Commits the next entry, and then simulates a failover that discards the other uncommitted entries. */
  async failOverAfterOneEntry(): Promise<void> {
    expect(this.#log.length - this.#committed, 'uncommitted entries').to.be.above(1)
    this.#log.length = this.#committed + 1
    this.commit()
    await this.depose()
    this.commits = true
    await this.elect()
  }

  commit(): void {
    const entries = this.#log.slice(this.#committed)
    this.#committed = this.#log.length
    this.controller.committed(entries)
  }

  async elect(): Promise<this> {
    this.#leads = true
    this.controller.leadershipChanged({ leaderId: 1, term: ++this.#term })
    this.#append(new Uint8Array(0))
    await this.time.settle()
    return this
  }

  async depose(): Promise<void> {
    this.#leads = false
    this.controller.leadershipChanged({ leaderId: 2, term: ++this.#term })
    await this.time.settle()
  }

  /** Registers and unfences a broker, which sends heartbeats from now on. */
  async join(id: number): Promise<void> {
    const { controller, time } = this
    const command = { ...registration(id), incarnationId: `${id} at ${time.monotonicMs()}` }
    const { brokerEpoch } = await time.result(controller.submit(command))
    this.beating.set(id, { full: false, replicasMax: 0, failedReplicas: 0, damaged: [] })
    await time.result(controller.submit({ kind: 'unfenceBroker', brokerId: id, brokerEpoch }))
  }

  /**
   * Creates brokers 1 to 3 and topic `t`. The topic has one partition, which has a replica on each broker and is led by
   * broker 1.
   */
  async cluster(): Promise<this> {
    await this.elect()
    for (const id of [1, 2, 3]) await this.join(id)
    await this.time.result(this.controller.submit(creation([{ ...newTopic('t'), assignment: [[1, 2, 3]] }])))
    this.submitted.length = 0
    return this
  }

  /** Advances time while the brokers send heartbeats. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += HEARTBEAT_MS) {
      for (const [id, storage] of this.beating) {
        const { epoch } = this.controller.image.brokers.get(id)!
        this.maintenance.sessions.heartbeat(id, epoch, this.controller.image.offset)
        this.maintenance.sessions.storage(id, epoch, storage)
      }
      await this.time.advance(HEARTBEAT_MS)
    }
  }

  get leader(): number {
    return topicByName(this.controller.image, 't')!.partitions[0]!.leader
  }
  get isr(): readonly number[] {
    return topicByName(this.controller.image, 't')!.partitions[0]!.isr
  }
  isFenced(id: number): boolean {
    return this.controller.image.brokers.get(id)!.fenced
  }

  /** Adds a previously fenced broker back to the ISR, as the leader of `t` would. */
  async rejoin(id: number): Promise<void> {
    await this.join(id)
    const { controller, time } = this
    const {
      id: topicId,
      partitions: [partition]
    } = topicByName(controller.image, 't')!
    const { leader, leaderEpoch, partitionEpoch, isr } = partition!
    const epochOf = (brokerId: number) => controller.image.brokers.get(brokerId)!.epoch
    const newIsr = [...isr, id].map((brokerId) => ({ brokerId, brokerEpoch: epochOf(brokerId) }))
    const [result] = await time.result(
      controller.submit({
        kind: 'alterPartition',
        brokerId: leader,
        brokerEpoch: epochOf(leader),
        partitions: [{ topicId, partition: 0, leaderEpoch, partitionEpoch, newIsr }]
      })
    )
    expect(result!.fault).to.equal(undefined)
  }
}

describe('controller maintenance', () => {
  it('assigns the id of a new cluster only once', async () => {
    const fixture = await new MaintenanceFixture().elect()
    expect(fixture.controller.image.clusterId).to.equal('c')
    await fixture.depose()
    await fixture.elect()
    expect(fixture.submitted).to.deep.equal(['formCluster'])
  })

  it('reports in its metrics whether this controller is active', async () => {
    const fixture = await new MaintenanceFixture().elect()
    expect(fixture.metrics.get('weir_controller_active')).to.equal(1)
    await fixture.depose()
    expect(fixture.metrics.get('weir_controller_active')).to.equal(0)
  })

  describe('a failover between the entries of one command', () => {
    /**
     * Creates 300 partitions whose only replica is on broker 1. The topic ids are very large, so the records that fence
     * the broker do not fit in one Raft entry.
     */
    async function largeBroker() {
      const fixture = await new MaintenanceFixture().elect()
      await fixture.join(1)
      const { controller, time } = fixture
      for (const name of ['a', 'b']) {
        const assignment = Array.from({ length: 150 }, () => [1])
        const topic = { ...newTopic(name), topicId: name.padEnd(30_000, 'x'), assignment }
        await time.result(controller.submit(creation([topic])))
      }
      const own = { brokerId: 1, brokerEpoch: controller.image.brokers.get(1)!.epoch }
      const submit = (kind: 'fenceBroker' | 'unfenceBroker') => controller.submit({ kind, ...own })
      const interrupt = async (kind: 'fenceBroker' | 'unfenceBroker') => {
        fixture.commits = false
        const failure = failureOf(submit(kind))
        await fixture.failOverAfterOneEntry()
        expect(await failure).to.be.instanceOf(OutcomeUnknown)
      }
      const leaders = () => [
        ...new Set(
          [...controller.image.topics.values()].flatMap(({ partitions }) => partitions.map(({ leader }) => leader))
        )
      ]
      return { fixture, submit, interrupt, leaders }
    }

    it('leaves no partition leaderless when the broker that was being fenced returns', async () => {
      const { fixture, submit, interrupt, leaders } = await largeBroker()
      await interrupt('fenceBroker')
      // If the broker is now fenced, unfence it, as its next heartbeat would.
      if (fixture.isFenced(1)) await fixture.time.result(submit('unfenceBroker'))
      await fixture.pass(2 * SESSION_MS)
      expect([fixture.isFenced(1), leaders()]).to.deep.equal([false, [1]])
    })

    for (const kind of ['fenceBroker', 'unfenceBroker'] as const) {
      it(`leaves no partition with a dead leader (${kind})`, async () => {
        const { fixture, submit, interrupt, leaders } = await largeBroker()
        if (kind === 'unfenceBroker') await fixture.time.result(submit('fenceBroker'))
        fixture.beating.delete(1)
        await interrupt(kind)
        await fixture.pass(2 * SESSION_MS)
        expect([fixture.isFenced(1), leaders()]).to.deep.equal([true, [-1]])
      })
    }
  })

  describe('brokers whose heartbeats stop at the same time (feature level 2)', () => {
    async function allSilent() {
      const fixture = await new MaintenanceFixture({ initialFeatureLevel: () => 2 }).cluster()
      const storage = fixture.beating.get(1)!
      for (const id of [1, 2, 3]) {
        await fixture.pass(HEARTBEAT_MS)
        fixture.beating.delete(id)
      }
      await fixture.pass(2 * SESSION_MS)
      const comeBack = async (brokerId: number) => {
        const { controller, time } = fixture
        fixture.beating.set(brokerId, storage)
        await fixture.pass(HEARTBEAT_MS)
        const brokerEpoch = controller.image.brokers.get(brokerId)!.epoch
        await time.result(controller.submit({ kind: 'unfenceBroker', brokerId, brokerEpoch }))
      }
      return { fixture, comeBack }
    }

    it('stay in the ISR until three session timeouts after the first has returned', async () => {
      const { fixture, comeBack } = await allSilent()
      expect([fixture.leader, fixture.isr]).to.deep.equal([-1, [1, 2, 3]])
      await comeBack(2)
      await fixture.pass(3 * SESSION_MS - 3 * HEARTBEAT_MS)
      await comeBack(1)
      expect([fixture.leader, fixture.isr]).to.deep.equal([2, [1, 2, 3]])
      await fixture.pass(3 * HEARTBEAT_MS)
      expect([fixture.leader, fixture.isr]).to.deep.equal([2, [1, 2]])
    })

    it('are removed from the ISR by the next active controller', async () => {
      const { fixture, comeBack } = await allSilent()
      await comeBack(2)
      await fixture.pass(SESSION_MS / 2)
      await fixture.depose()
      await fixture.elect()
      expect(fixture.isr).to.deep.equal([1, 2, 3])
      await fixture.pass(3 * SESSION_MS)
      expect(fixture.isr).to.deep.equal([2])
    })

    it('leave the ISR on the next heartbeat of a member that was merely late', async () => {
      const fixture = await new MaintenanceFixture({ initialFeatureLevel: () => 2 }).cluster()
      const storage = fixture.beating.get(1)!
      await fixture.pass(2 * SESSION_MS)
      fixture.beating.delete(1)
      await fixture.pass(SESSION_MS / 2)
      fixture.beating.clear()
      await fixture.pass(SESSION_MS / 3)
      expect([fixture.isFenced(1), fixture.isr]).to.deep.equal([true, [1, 2, 3]])
      fixture.beating.set(2, storage)
      await fixture.pass(HEARTBEAT_MS / 2)
      expect([fixture.leader, fixture.isr.includes(1)]).to.deep.equal([2, false])
    })
  })

  describe('fencing', () => {
    it('shrinks the ISR in the same command while another member is responsive', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      await fixture.pass(HEARTBEAT_MS)
      fixture.beating.delete(1)
      await fixture.pass(2 * SESSION_MS)
      expect([fixture.submitted, fixture.isr]).to.deep.equal([['fenceBroker'], [2, 3]])
    })

    it('fences a silent broker after the session timeout, and moves leadership away from it', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      await fixture.pass(1_000)
      fixture.beating.delete(1)
      // The last heartbeat was one interval ago.
      await fixture.pass(SESSION_MS - 2 * HEARTBEAT_MS)
      expect([fixture.isFenced(1), fixture.leader]).to.deep.equal([false, 1])
      await fixture.pass(HEARTBEAT_MS + CHECK_MS)
      expect([1, 2, 3].map((id) => fixture.isFenced(id))).to.deep.equal([true, false, false])
      expect(fixture.leader).to.equal(2)
    })

    it('submits one command for each failure, however long its commit takes', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      fixture.commits = false
      fixture.beating.delete(1)
      await fixture.pass(5_000)
      expect(fixture.isFenced(1)).to.equal(false)
      fixture.commits = true
      fixture.commit()
      await fixture.pass(5_000)
      expect(fixture.isFenced(1)).to.equal(true)
      expect(fixture.submitted.filter((kind) => kind === 'fenceBroker')).to.have.length(1)
      expect(fixture.metrics.get('weir_broker_fences_total')).to.equal(1)
    })

    it('resubmits a command that was rejected', async () => {
      const fixture = await new MaintenanceFixture({}, 1).cluster()
      fixture.commits = false
      const other = fixture.controller.submit({ kind: 'drainBroker', brokerId: 3 })
      fixture.beating.delete(1)
      await fixture.pass(1_000)
      expect(fixture.logger.lines.find(({ text }) => text === 'maintenance command rejected')?.fields).to.include({
        code: 'THROTTLING_QUOTA_EXCEEDED'
      })
      fixture.commits = true
      fixture.commit()
      await other
      await fixture.pass(CHECK_MS)
      expect(fixture.isFenced(1)).to.equal(true)
    })

    it('gives every broker a full session timeout when this controller becomes active', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      await fixture.depose()
      fixture.beating.clear()
      await fixture.pass(10_000)
      await fixture.elect()
      await fixture.pass(SESSION_MS - HEARTBEAT_MS)
      expect([1, 2, 3].map((id) => fixture.isFenced(id))).to.deep.equal([false, false, false])
      await fixture.pass(HEARTBEAT_MS + CHECK_MS)
      expect([1, 2, 3].map((id) => fixture.isFenced(id))).to.deep.equal([true, true, true])
    })

    it('stops once another controller is active', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      await fixture.depose()
      await fixture.pass(10_000)
      expect(fixture.submitted).to.deep.equal([])
      expect(fixture.time.pending).to.equal(0)
    })
  })

  it('does not wait for a broker that is fenced or unregistered', async () => {
    const fixture = await new MaintenanceFixture().cluster()
    const {
      controller,
      maintenance: { sessions },
      time
    } = fixture
    for (const kind of ['fenceBroker', 'unregisterBroker'] as const) {
      let isDone = false
      void sessions.waitForOffset(controller.image.offset + 10, [3], 60_000).then(() => {
        isDone = true
      })
      await time.settle()
      expect(isDone).to.equal(false)
      await time.result(controller.submit({ kind, brokerId: 3, brokerEpoch: controller.image.brokers.get(3)!.epoch }))
      await time.settle()
      expect(isDone, kind).to.equal(true)
    }
    expect(sessions.hasRecentContact(3)).to.equal(false)
  })

  describe('preferred leaders', () => {
    /** Fences broker 1, so that broker 2 becomes the leader. Then adds broker 1 back to the ISR. */
    const afterRestart = async (more: Partial<MaintenanceDependencies> = {}): Promise<MaintenanceFixture> => {
      const fixture = await new MaintenanceFixture(more).cluster()
      fixture.beating.delete(1)
      await fixture.pass(SESSION_MS + HEARTBEAT_MS)
      await fixture.rejoin(1)
      expect(fixture.leader).to.equal(2)
      return fixture
    }

    it('regain leadership only after the delay', async () => {
      const fixture = await afterRestart()
      await fixture.pass(REBALANCE_MS - HEARTBEAT_MS)
      expect(fixture.leader).to.equal(2)
      // The rebalancer runs every REBALANCE_MS / 4. It can take one such interval to notice that the broker is back,
      // and another to notice that the delay has expired.
      await fixture.pass(REBALANCE_MS / 2 + HEARTBEAT_MS)
      expect(fixture.leader).to.equal(1)
    })

    it('wait for the full delay again after a restart', async () => {
      const fixture = await afterRestart()
      await fixture.pass(REBALANCE_MS / 2)
      await fixture.rejoin(1)
      await fixture.pass(REBALANCE_MS - HEARTBEAT_MS)
      expect(fixture.leader).to.equal(2)
    })

    it('do not regain leadership when the delay is 0', async () => {
      const fixture = await afterRestart({ rebalanceDelayMs: 0 })
      await fixture.pass(60_000)
      expect(fixture.leader).to.equal(2)
    })
  })

  describe('brokers with a full disk', () => {
    const full = { full: true, replicasMax: 0, failedReplicas: 0, damaged: [] }
    const free = { full: false, replicasMax: 0, failedReplicas: 0, damaged: [] }

    it('lose leadership after 2 s to a broker that has space', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      fixture.beating.set(1, full)
      await fixture.pass(1_000)
      // Broker 2 would be the next leader, but now its disk fills up too.
      fixture.beating.set(2, full)
      await fixture.pass(900)
      expect(fixture.leader).to.equal(1)
      await fixture.pass(700)
      expect(fixture.leader).to.equal(3)
    })

    it('keep leadership when no other replica has space', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      for (const id of [1, 2, 3]) fixture.beating.set(id, full)
      await fixture.pass(10_000)
      expect(fixture.leader).to.equal(1)
    })

    it('regain leadership once they have had space for the rebalance delay', async () => {
      const fixture = await new MaintenanceFixture().cluster()
      fixture.beating.set(1, full)
      await fixture.pass(10_000)
      expect(fixture.leader).to.equal(2)
      fixture.beating.set(1, free)
      await fixture.pass(REBALANCE_MS - HEARTBEAT_MS)
      expect(fixture.leader).to.equal(2)
      await fixture.pass(REBALANCE_MS / 2 + HEARTBEAT_MS)
      expect(fixture.leader).to.equal(1)
    })
  })
})
