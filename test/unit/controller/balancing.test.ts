// Tests load reports and the balance modes on virtual time, with the real planner and the real commands.

import { expect } from 'chai'

import { LoadReporter } from '../../../broker/cluster/load-reporter.ts'
import { AutoBalancer, type BalanceSettings } from '../../../controller/balancing/auto-balancer.ts'
import { Balancer } from '../../../controller/balancing/balancer.ts'
import { LoadReports } from '../../../controller/balancing/load-reports.ts'
import type { Command } from '../../../controller/state/commands.ts'
import { NO_LIMITS } from '../../../controller/state/replica-capacity.ts'
import { fault } from '../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Method } from '../../../src/lib/ports.ts'
import type { ReportLoadRequest } from '../../../src/lib/rpc/messages.ts'
import { failOnInternalError, FakeLogger, FakeMetrics } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { MIB } from './planner/clusters.ts'
import { StateCluster } from './state/cluster.ts'

const INTERVAL_MS = 1_000
const GONE_MS = 20_000
const CAPACITY = { spareBytes: -1, sendBytesPerSecond: 100 * MIB, receiveBytesPerSecond: 100 * MIB }

/** An active controller with brokers 1 to 3, and a topic whose 12 partitions have two replicas each. */
class Fixture {
  readonly time = new FakeTime()
  readonly logger = new FakeLogger()
  readonly cluster = new StateCluster().brokers(1, 2, 3)
  readonly boundary = new ErrorBoundary({ timers: this.time, onInternalError: failOnInternalError }, {})
  readonly reports = new LoadReports({ timers: this.time, image: () => this.cluster.image })
  readonly settings: { -readonly [K in keyof BalanceSettings]: BalanceSettings[K] }
  readonly balancer: Balancer
  readonly auto: AutoBalancer
  /** The brokers that send no load reports. */
  readonly silent = new Set<number>()
  /** The broker whose leaders have all the traffic. */
  busy = -1

  constructor(mode: BalanceSettings['balance.mode']) {
    const { cluster, time, logger, boundary } = this
    const metrics = new FakeMetrics()
    const settings = { 'balance.mode': mode, 'balance.interval.ms': INTERVAL_MS, 'balance.broker.timeout.ms': GONE_MS }
    const controller = () => ({
      get image() {
        return cluster.image
      },
      isActive: true,
      notController: () => fault('NOT_CONTROLLER', ''),
      read: () => Promise.resolve(cluster.image),
      submit: <C extends Command>(command: C) => Promise.resolve(cluster.run(command))
    })
    cluster.create('t', {
      assignment: Array.from({ length: 12 }, (_, at) => [1 + (at % 3), 1 + ((at + 1 + (at % 2)) % 3)])
    })
    this.settings = settings
    const deps = { clock: time, timers: time, metrics, controller, concurrentMovesMax: () => 8 }
    const balancer = (this.balancer = new Balancer(deps, this.reports, () => NO_LIMITS))
    this.auto = new AutoBalancer({
      boundary,
      clock: time,
      logger,
      metrics,
      settings,
      balancer,
      image: () => cluster.image
    })
    this.auto.start()
  }

  get plans(): number {
    return this.logger.texts('info').length
  }
  get queued(): number {
    return this.cluster.image.moveQueue.size
  }

  /** Advances the time. The brokers report their load whenever they are asked for it. */
  async run(ms: number): Promise<void> {
    for (let elapsed = 0; elapsed < ms; elapsed += 500) {
      await this.time.advance(500)
      for (const { id, fenced } of this.cluster.image.brokers.values()) {
        if (!fenced && !this.silent.has(id) && this.reports.isWantedFrom(id)) this.reports.receive(this.page(id))
      }
    }
    await this.time.advance(0)
  }

  page(brokerId: number): ReportLoadRequest {
    const topicId = this.cluster.topicId('t')
    const replicas = this.cluster.image.topics.get(topicId)!.partitions.map((state, partition) => ({
      topicId,
      partition,
      sizeBytes: MIB,
      producedBytesPerSecond: 0,
      fetchedBytesPerSecond: state.replicas[0] === this.busy ? 50 * MIB : 0
    }))
    return {
      brokerId,
      brokerEpoch: this.cluster.epoch(brokerId),
      replicas,
      replicasBefore: 0,
      hasMore: false,
      ...CAPACITY
    }
  }
}

describe('balance modes', () => {
  it('off only reports an imbalance, until the mode is changed', async () => {
    const fixture = new Fixture('off')
    await fixture.run(5 * INTERVAL_MS)
    expect(fixture.balancer.imbalance).to.equal('')
    fixture.cluster.brokers(4)
    await fixture.run(10 * INTERVAL_MS)
    expect([fixture.queued, fixture.balancer.imbalance]).to.deep.equal([
      0,
      'broker 4 has 0 replicas, and the average is 6 replicas'
    ])
    fixture.settings['balance.mode'] = 'on-join'
    await fixture.run(3 * INTERVAL_MS)
    expect([fixture.queued, fixture.balancer.imbalance]).to.deep.equal([6, ''])
  })

  it('on-join ignores restarts and load, and does not miss a join before a failover', async () => {
    const fixture = new Fixture('on-join')
    fixture.busy = 1
    fixture.cluster.fence(2)
    await fixture.run(2 * GONE_MS)
    fixture.cluster.brokers(2)
    await fixture.run(10 * INTERVAL_MS)
    expect(fixture.plans).to.equal(0)
    const other = new Fixture('on-join')
    other.auto.stop()
    other.cluster.brokers(4)
    other.auto.start()
    await other.run(10 * INTERVAL_MS)
    expect([other.plans, other.queued]).to.deep.equal([1, 6])
  })

  it('continuous replaces a broker only after it has been gone for the timeout', async () => {
    const fixture = new Fixture('continuous')
    fixture.cluster.fence(3)
    await fixture.run(GONE_MS - INTERVAL_MS)
    fixture.cluster.brokers(3).fence(3)
    await fixture.run(GONE_MS - INTERVAL_MS)
    expect(fixture.queued).to.equal(0)
    await fixture.run(10 * INTERVAL_MS)
    expect([fixture.plans, fixture.queued]).to.deep.equal([1, 8])
  })

  it('continuous ignores a short peak, and backs off from a load that keeps shifting', async () => {
    const fixture = new Fixture('continuous')
    fixture.busy = 1
    await fixture.run(2 * INTERVAL_MS)
    fixture.busy = -1
    await fixture.run(3 * INTERVAL_MS)
    expect(fixture.plans).to.equal(0)
    // Whichever partitions broker 1 leads are busy, so no plan ever helps.
    fixture.busy = 1
    await fixture.run((3 + 6 + 12 + 20) * INTERVAL_MS)
    expect(fixture.plans).to.equal(3)
  })

  it('nothing is planned while a load report is missing', async () => {
    const fixture = new Fixture('continuous')
    fixture.cluster.brokers(4)
    fixture.silent.add(2)
    const requested = fixture.balancer.plan({ kind: 'balance' }, () => true).catch((error: Error) => error.message)
    await fixture.run(30 * INTERVAL_MS)
    expect(await requested)
      .to.contain('did not report their load')
      .and.to.contain('ids: 2')
    expect(fixture.queued).to.equal(0)
  })

  it('a long plan lets other work run', async () => {
    const fixture = new Fixture('off')
    const { balancer, cluster, time } = fixture
    cluster.image = { ...cluster.image, featureLevel: 1 }
    // Every reading of the clock takes a millisecond, so the planner uses up several slices.
    const monotonicMs = time.monotonicMs.bind(time)
    time.monotonicMs = () => {
      time.advanceWithoutTimers(1)
      return monotonicMs()
    }
    const planned = balancer.decommission(3, '')
    let wasDrainingMeanwhile: boolean | undefined
    time.soon(() => time.soon(() => (wasDrainingMeanwhile = cluster.image.brokers.get(3)!.draining)))
    await time.advance(0)
    await planned
    expect([wasDrainingMeanwhile, cluster.image.brokers.get(3)!.draining]).to.deep.equal([false, true])
  })

  it('balancing needs feature level 2, but decommissioning does not', async () => {
    const { balancer, cluster } = new Fixture('continuous')
    cluster.image = { ...cluster.image, featureLevel: 1 }
    const message = await balancer.plan({ kind: 'balance' }, () => true).catch((error: Error) => error.message)
    expect(message).to.contain('needs feature level 2')
    await balancer.decommission(3, '')
    expect(cluster.records.filter(({ kind }) => kind === 'partitionChange')).to.have.length(8)
  })
})

describe('load reports', () => {
  it('are sent in pages, with the recent traffic of each replica', async () => {
    const { boundary, cluster, logger, reports, time, auto } = new Fixture('off')
    auto.stop()
    for (const id of [2, 3]) cluster.fence(id)
    cluster.create('many', { assignment: Array.from({ length: 2_001 }, () => [1]) })
    const log = { offline: false, sizeBytes: 7 }
    const topicId = cluster.topicId('many')
    const replicas = Array.from({ length: 2_001 }, (_, index) => ({
      topicId,
      index,
      log,
      producedBytes: 0,
      fetchedBytes: 0
    }))
    const pages: number[] = []
    const reporter = new LoadReporter({
      brokerId: 1,
      boundary,
      clock: time,
      logger,
      brokerEpoch: () => cluster.epoch(1),
      replicas: () => replicas,
      capacity: () => CAPACITY,
      link: {
        call: <Req, Res>(_method: Method<Req, Res>, page: Req) => {
          pages.push((page as ReportLoadRequest).replicas.length)
          reports.receive(page as ReportLoadRequest)
          return Promise.resolve({} as Res)
        }
      }
    })
    const rateAfter = async (ms: number, bytes: number) => {
      replicas.at(-1)!.producedBytes += bytes
      await time.advance(ms)
      const collected = reports.collect()
      reporter.report()
      return (await collected).get(1)!.replicas[2_000]!.producedBytesPerSecond
    }
    expect(await rateAfter(30_000, 30_000)).to.equal(1_000)
    expect(pages).to.deep.equal([2_000, 1])
    expect(await rateAfter(10_000, 0)).to.equal(750)
    expect(await rateAfter(20_000, 0)).to.equal(0)
  })

  it('ignore a page out of order or from an earlier registration, and reject a negative size', () => {
    const fixture = new Fixture('off')
    const { reports } = fixture
    void reports.collect()
    const page = fixture.page(1)
    reports.receive({ ...page, replicasBefore: 5 })
    reports.receive({ ...page, brokerEpoch: page.brokerEpoch - 1 })
    expect(() => reports.receive({ ...page, replicas: [{ ...page.replicas[0]!, sizeBytes: -1 }] })).to.throw('negative')
    expect(reports.isWantedFrom(1)).to.equal(true)
    reports.receive(page)
    expect(reports.isWantedFrom(1)).to.equal(false)
  })
})
