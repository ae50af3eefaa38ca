// Runs a failback seed: two clusters, each with a bucket and its own faults, swap the roles of primary and standby four
// times. The time between two switches is a generation.

import { deferred } from '../../../../../src/lib/base/async.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { ServedRecord } from '../../checkers/failover-records.ts'
import { DiskRecovery } from '../../disk-recovery.ts'
import { Nemesis } from '../../nemesis.ts'
import { prefixSteps } from '../../script.ts'
import { findUnderReplicated, resumeAll } from '../../simulate.ts'
import { runStoreFault } from '../bucket/store-faults.ts'
import { CheckedCluster } from '../checked-cluster.ts'
import { cutLinks } from '../mirror/cut-links.ts'
import { MirrorObserver } from '../mirror/mirror-observer.ts'
import { Operator } from '../operator.ts'
import { pick } from '../swarm-plan.ts'
import { createSwarm, type Swarm } from '../swarm.ts'
import { Applications } from './applications.ts'
import { audit, type PromotionResult } from './audit.ts'
import { drawFailbackPlan, drawSecondPlan, type FailbackPlan, type Switch } from './failback-plan.ts'
import { createLedgers, QUEUE, type Ledgers } from './ledgers.ts'
import { Standby, type Side } from './standby.ts'

const RECOVERED_WITHIN_MS = 20_000
const CLOSED_WITHIN_MS = 60_000
const DRAINED_WITHIN_MS = 60_000
/** A promotion and the deletion of the queue wait for the sessions and locks of workers that could not close. */
const QUEUE_SETTINGS = {
  'share.session.timeout.ms': '6000',
  'share.heartbeat.interval.ms': '500',
  'share.record.lock.duration.ms': '5000'
}

interface Site extends Side {
  readonly checked: CheckedCluster
  readonly weir: Weir
}

interface Generation {
  /** Begins the names of its steps. */
  readonly name: string
  readonly random: Random
  readonly applications: Applications
  readonly standby: Standby
}

export class FailbackRun {
  readonly #clusters: readonly CheckedCluster[]
  readonly #first: Swarm
  readonly #plan: FailbackPlan
  readonly #ledgers: Ledgers
  readonly #nemeses: Nemesis[] = []
  readonly #exemption = deferred<void>()
  #primary!: Site
  #standby!: Site
  #observer: MirrorObserver | undefined
  #served: readonly ServedRecord[] = []
  #promotionsWithoutObjections = 0

  constructor(first: Swarm) {
    const { world } = first
    const second = createSwarm(world, drawSecondPlan(first.plan), first)
    first.source = second
    this.#first = first
    this.#clusters = [first, second].map((swarm) => new CheckedCluster(swarm, this.#exemption.resolve))
    this.#plan = drawFailbackPlan(first.plan.script)
    this.#ledgers = createLedgers(world)
    world.note('swarm', 'failback', JSON.stringify(this.#plan))
    const check = world.onSettled!
    world.onSettled = (name) => {
      check(name)
      if (!first.isExempt) this.#observer?.check()
    }
  }

  get faults(): number {
    return this.#nemeses.reduce((sum, { faults }) => sum + faults, 0)
  }

  /** A loss that the fault model allows ends the run, because the ledgers cannot tell it from one by a promotion. */
  run(): Promise<void> {
    return Promise.race([this.#runGenerations(), this.#exemption.promise])
  }

  async #runGenerations(): Promise<void> {
    const { switches } = this.#plan
    const [primary, standby] = await Promise.all(this.#clusters.map(startSite))
    this.#primary = primary!
    this.#standby = standby!
    await this.#setUp()
    for (const [generation, kind] of switches.entries()) await this.#runGeneration(generation, kind)
    await this.#drain(switches.length)
    if (this.#promotionsWithoutObjections === 0)
      this.#first.world.fail('failback', 'F6: no promotion has succeeded without objections')
    for (const checked of this.#clusters) await checked.checkAtRest()
    for (const checked of this.#clusters) await checked.checkAtEnd()
    this.#first.world.coverage.reached('failback: a seed completes four switches')
  }

  get #topics() {
    const { deadLetterTopic: name } = this.#plan
    return [...this.#first.plan.topics, ...(name === undefined ? [] : [{ name, partitions: 1, configs: {} }])]
  }

  async #setUp(): Promise<void> {
    const { admin, swarm } = this.#primary
    const operator = new Operator(swarm, admin)
    for (const topic of this.#topics)
      await operator.retryUntilSuccess(() => admin.createTopic({ ...topic, ifNotExists: true }))
    await operator.retryUntilSuccess(() => admin.alterConfigs({ scope: 'group', name: QUEUE }, { set: QUEUE_SETTINGS }))
  }

  #startApplications(generation: number, phase: Swarm['phase']): Applications {
    const { swarm } = this.#primary
    const brokers = this.#clusters.flatMap((checked) => checked.swarm.cluster.brokers)
    const latestAt = () => Math.max(...brokers.map(({ time }) => time.highestWallMs))
    const applications = new Applications(swarm, this.#plan, this.#ledgers, generation, latestAt)
    swarm.phase = phase
    applications.start()
    return applications
  }

  #stopApplications(): Promise<void> {
    const { swarm } = this.#primary
    swarm.world.note('admin', 'stops the applications')
    swarm.phase = 'stopping'
    return swarm.expectNo(
      'every application has closed',
      CLOSED_WITHIN_MS,
      () => [...swarm.running].join() || undefined
    )
  }

  async #runGeneration(generation: number, kind: Switch): Promise<void> {
    const old = this.#primary
    const next = this.#standby
    const { plan, world } = this.#first
    const name = `g${generation}`
    const random = plan.script.randomFor(`${name} switch`)
    world.note('swarm', `generation ${generation}`, kind)
    const applications = this.#startApplications(generation, 'running')
    const standby = new Standby(old, next)
    this.#observer = new MirrorObserver(old.swarm, next.swarm)
    await world.sleep(pick(random, [0, plan.warmupMs]))
    await standby.create()
    const tiering = standby.enableTiering(plan.script.randomFor(`${name} tiering`))
    // Otherwise the first copy is made during the faults.
    if (kind === 'disaster' || kind === 'trial commit' || random.below(2) === 0) await standby.expectCaughtUp()
    if (kind === 'trial commit') await standby.commitOnTrial(random)
    void old.swarm.repeat(`${name}status`, 2_000, async () => {
      await standby.findLag()
    })

    const result = await this.#switch({ applications, name, random, standby }, kind)
    if (standby.hadNoObjections) this.#promotionsWithoutObjections++
    await next.swarm.expectNo('X3: no transaction is open', RECOVERED_WITHIN_MS, () => next.swarm.findOpenTransaction())
    await tiering
    await standby.delete()
    this.#served = await audit(next.swarm, next.weir, this.#ledgers, result)
    old.swarm.writes.check()
    await standby.clearSource(this.#topics.map((topic) => topic.name))
    if (kind === 'disaster') old.swarm.writes.forgetTransactions()
    this.#primary = next
    this.#standby = old
  }

  /** Resolves once the standby is promoted, the applications have exited, and both clusters have recovered. */
  async #switch(generation: Generation, kind: Switch): Promise<PromotionResult> {
    const { applications, name, random, standby } = generation
    const { plan, world } = this.#first
    const sites = [this.#primary, this.#standby]
    const promote = () => this.#stopApplications().then(() => standby.promote(random))
    if (kind === 'faulty') {
      const faults = this.#runFaults(name, sites, 2 * plan.faultsMs).then((recover) => recover())
      return (await Promise.all([world.sleep(plan.faultsMs).then(promote), faults]))[0]
    }
    const recover = await this.#runFaults(name, sites, plan.faultsMs)
    if (kind === 'disaster') return this.#loseCluster(generation, recover)
    await recover()
    return (await Promise.all([promote(), kind === 'straggler' && applications.straggle(random)]))[0]
  }

  async #loseCluster({ applications, name, random, standby }: Generation, recover: () => Promise<void>) {
    const { cluster, plan, world } = this.#primary.swarm
    const heal = cluster.split([...cluster.machines.keys()], [...this.#standby.swarm.cluster.machines.keys()])
    await world.sleep(pick(random, [0, random.below(3_000)]))
    for (const node of cluster.nodes) node.losePower()
    applications.kill()
    const [result, , recoverStandby] = await Promise.all([
      standby.force(),
      this.#stopApplications(),
      this.#runFaults(`${name}late`, [this.#standby], pick(random, [0, plan.faultsMs / 2]))
    ])
    heal()
    for (const node of cluster.nodes) node.start()
    await recover()
    await recoverStandby()
    return result
  }

  /** Injects faults and heals them. Resolves with a function that waits until the clusters have recovered. */
  async #runFaults(name: string, sites: readonly Site[], faultsMs: number): Promise<() => Promise<void>> {
    const { cluster, plan, world } = this.#first
    const nemeses = sites.map(({ checked, swarm }) => {
      const nemesis = new Nemesis(swarm.cluster, {
        ...swarm.plan,
        script: prefixSteps(swarm.plan.script, name),
        faultsMs
      })
      checked.observeDamage(nemesis)
      return { checked, nemesis }
    })
    this.#nemeses.push(...nemeses.map(({ nemesis }) => nemesis))
    const once = async (kind: string, inject: (random: Random) => Promise<void>) => {
      const step = `${name}${kind} 0`
      const random = plan.script.randomFor(name + kind)
      await world.sleep(random.below(1 + faultsMs / 2))
      if (plan.script.take(step)) await inject(random)
    }
    await Promise.all([
      ...nemeses.map(({ checked, nemesis }) => nemesis.run(checked.checkers.replication.losses)),
      ...sites.map(({ swarm }) => once(`${swarm.plan.prefix}bucket`, (random) => runStoreFault(swarm.cluster, random))),
      once('links', (random) => cutLinks(cluster, this.#clusters[1]!.swarm.cluster, random))
    ])
    for (const { nemesis } of nemeses) nemesis.heal()
    return async () => {
      await Promise.all(nemeses.map(({ checked, nemesis }) => expectRecovery(checked, nemesis)))
    }
  }

  /** Shows that the last primary can still deliver every record and run every job that is not finished. */
  async #drain(generation: number): Promise<void> {
    const { admin, swarm } = this.#primary
    const { group, jobs } = this.#ledgers
    const applications = this.#startApplications(generation, 'draining')
    const events = this.#served.filter(({ topic }) => topic === swarm.topics[0])
    await swarm.world.sleep(swarm.plan.warmupMs)
    await swarm.expectNo('the applications have caught up', DRAINED_WITHIN_MS, async () => {
      await applications.releaseJobs(admin).catch(swarm.note)
      return group.findUnread(events) ?? jobs.findUnfinished()
    })
    await this.#stopApplications()
  }
}

async function startSite(checked: CheckedCluster): Promise<Site> {
  const { swarm } = checked
  swarm.cluster.start()
  await expectServing(swarm)
  const weir = await swarm.cluster.connect({ name: `${swarm.plan.prefix}operator1`, timeoutMs: 15_000 })
  return { checked, swarm, weir, admin: weir.admin }
}

function expectServing(swarm: Swarm): Promise<void> {
  return swarm.expectNo('every node is serving', RECOVERED_WITHIN_MS, () => (swarm.cluster.isFullyUp ? undefined : ''))
}

async function expectRecovery({ checkers, swarm }: CheckedCluster, { disks }: Nemesis): Promise<void> {
  const { cluster } = swarm
  await expectServing(swarm)
  await resumeAll(cluster)
  await new DiskRecovery(cluster, disks, checkers.replication.losses).run()
  await swarm.expectNo('every replica is in sync', RECOVERED_WITHIN_MS, () => findUnderReplicated(cluster))
}
