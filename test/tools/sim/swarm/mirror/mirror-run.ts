// Adds a second cluster to a swarm simulation, and mirrors the swarm's topics into it. The target has its own faults,
// checkers and clients. Its producers start long before the promotion, and are rejected until then.

import type { Admin } from '../../../../../src/client/types.ts'
import { TOPIC_KEYS } from '../../../../../src/config/keys.ts'
import type { Random } from '../../../../../src/ports.ts'
import { ClusterCheckers } from '../../checkers/cluster-checkers.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import type { CopiedLog } from '../../checkers/copied-log.ts'
import { SimCluster } from '../../cluster.ts'
import { DiskRecovery } from '../../disk-recovery.ts'
import { Nemesis } from '../../nemesis.ts'
import { prefixSteps } from '../../script.ts'
import { checkMemoryReleased, findUnderReplicated, resumeAll } from '../../simulate.ts'
import { KafkaConnections } from '../kafka-connections.ts'
import { readReplicas, rereadPartitions } from '../kafka-readers.ts'
import { KafkaTransactions } from '../kafka-writers.ts'
import { drawTargetPlan, pick } from '../swarm-plan.ts'
import { Swarm } from '../swarm.ts'
import { IdempotentWriters } from './idempotent-writers.ts'
import { MirrorObserver } from './mirror-observer.ts'
import { MirrorOperator } from './mirror-operator.ts'
import { MirroredGroups } from './mirrored-groups.ts'

const PREFIX = 'm'
const RECOVERED_WITHIN_MS = 20_000
/** A mirror promises to follow its source within a minute. */
const COPIED_WITHIN_MS = 60_000
const PROMOTION_FAULTS_MS = 5_000
const ABORTED = 'aborted a copied transaction that was left open'
const COMPARED_SETTINGS = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'delete.retention.ms'] as const

export class MirrorRun {
  readonly #source: Swarm
  readonly #target: Swarm
  readonly #checkers: ClusterCheckers
  readonly #observer: MirrorObserver
  readonly #groups: MirroredGroups
  readonly #writers: IdempotentWriters
  readonly #random: Random
  readonly #onExempt: () => void
  #admin!: Admin
  #operator!: MirrorOperator
  #faults: Promise<unknown> | undefined

  /** `onExempt` ends the run after a loss in the target that the fault model allows. */
  constructor(source: Swarm, onExempt: () => void) {
    const { world } = source
    const plan = drawTargetPlan(source.plan, PREFIX)
    this.#random = plan.script.randomFor('run')
    const beside = { network: source.cluster.network, prefix: PREFIX }
    const cluster = new SimCluster(world, { ...plan, beside, controllers: pick(this.#random, [1, 1, 3]) })
    for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
    const target = new Swarm(cluster, plan)
    this.#source = source
    this.#target = target
    this.#onExempt = onExempt
    this.#checkers = new ClusterCheckers(cluster)
    this.#observer = new MirrorObserver(source, target)
    this.#groups = new MirroredGroups(source, target, this.#observer)
    this.#writers = new IdempotentWriters(target)
    const check = world.onSettled!
    world.onSettled = (name) => {
      check(name)
      if (this.#checkers.replication.losses.exemptions.size > 0) return onExempt()
      const node = cluster.machines.get(name)
      if (node !== undefined) target.recorder.observe(node)
      this.#observer.check()
    }
  }

  /** Starts the target, its clients and its faults. The source must be serving. */
  async start(): Promise<void> {
    const [source, target] = [this.#source, this.#target]
    target.cluster.start()
    await this.#expectServing()
    this.#admin = (await target.cluster.connect({ name: 'moperator', timeoutMs: 15_000 })).admin
    this.#operator = new MirrorOperator(source, target, this.#observer, this.#admin)
    source.start('idempotent', () => new IdempotentWriters(source).run())
    source.start('committer', () => this.#groups.commitInSource())
    source.start('mirror-links', () => source.repeat('mirror-links', 7_000, (random) => this.#cutLinks(random)))
    target.start('idempotent', () => this.#writers.run())
    target.start('transactions', () => new KafkaTransactions(target, pick(this.#random, ['old', 'new'])).run())
    target.start('rereader', () => rereadPartitions(target))
    target.start('committer', () => this.#groups.watchTarget())
    const nemesis = new Nemesis(target.cluster, { ...target.plan, faultsMs: 2 * source.plan.faultsMs })
    this.#faults = Promise.all([this.#operator.run(target.plan.script.randomFor('operator')), this.#runFaults(nemesis)])
  }

  /** Lets the mirror catch up, promotes it during more faults, and checks the result. The source must be idle. */
  async finish(): Promise<void> {
    const [target, operator, observer] = [this.#target, this.#operator, this.#observer]
    await this.#faults
    const mirrored = () => observer.pairs.filter(({ copy }) => observer.isMirrored(copy))
    await this.#expectNo('X9: the mirror has caught up', COPIED_WITHIN_MS, async () => {
      await operator.repair(this.#random)
      return (
        mirrored()
          .map((pair) => this.#findDifference(pair))
          .find(Boolean) ??
        (await operator.findLag()) ??
        (await this.#groups.findDifference(mirrored())) ??
        (await operator.verify().then(() => undefined))
      )
    })
    const last = mirrored()
    await this.#expectNo('a last commit succeeds', RECOVERED_WITHIN_MS, () => this.#groups.rewind(last))
    await this.#promoteDuringFaults()
    await this.#expectNo('X6: the groups are copied', RECOVERED_WITHIN_MS, () => this.#groups.findDifference(last))
    await operator.delete()
    await this.#checkTarget()
    for (const { compactedRecords, copy } of observer.pairs) {
      if (copy.copiedEnd > 0) this.#source.used('mirrors', copy.identity.topic)
      if (compactedRecords > 0) target.world.coverage.reached('mirror: a compaction gap is copied')
    }
    if (target.cluster.brokers.some(({ loggedProblems }) => loggedProblems.has(ABORTED))) {
      target.world.coverage.reached('mirror: a promotion aborts a transaction')
    }
  }

  async #promoteDuringFaults(): Promise<void> {
    const { cluster, plan, world } = this.#target
    const script = prefixSteps(plan.script, 'late')
    const nemesis = new Nemesis(cluster, { ...plan, script, faultsMs: PROMOTION_FAULTS_MS, faultEveryMs: 1_000 })
    const delay = world.sleep(pick(this.#random, [0, this.#random.below(PROMOTION_FAULTS_MS / 2)]))
    await Promise.all([this.#runFaults(nemesis), delay.then(() => this.#operator.promoteAll())])
  }

  async #checkTarget(): Promise<void> {
    const target = this.#target
    target.phase = 'stopping'
    await this.#expectNo(
      'every client and transaction has finished',
      RECOVERED_WITHIN_MS,
      () => [...target.running][0] ?? target.findOpenTransaction()
    )
    await this.#expectNo('X8: every promoted partition accepts writes', RECOVERED_WITHIN_MS, async () => {
      // A forced promotion may have preserved a setting that rejects every batch.
      for (const { identity } of this.#source.has('extreme settings') ? target.recorder.liveLogs : []) {
        await this.#admin.alterConfigs({ scope: 'topic', name: identity.topic }, { unset: Object.keys(TOPIC_KEYS) })
      }
      await this.#writers.writeAll(this.#random)
      return undefined
    })
    target.writes.check()
    const connections = new KafkaConnections(target, 'last')
    await this.#expectNo(
      'every replica has the same content',
      RECOVERED_WITHIN_MS,
      () => this.#checkers.behind ?? readReplicas(target, connections)
    )
    this.#checkers.checkAtEnd()
    await checkMemoryReleased(target.cluster)
  }

  #findDifference(pair: CopiedLog): string | undefined {
    const [original, copied] = [leaderOf(this.#source, pair.source), leaderOf(this.#target, pair.copy)]
    if (original === undefined || copied === undefined) return `${pair.copy.name} or its source has no leader`
    const setting = COMPARED_SETTINGS.find((name) => String(original.config[name]) !== String(copied.config[name]))
    const isTrimmed = copied.log.logStartOffset >= original.log.logStartOffset
    const other = setting ?? (isTrimmed ? undefined : 'log start')
    return pair.findDifference() ?? (other && `the copy of ${pair.copy.name} has a different ${other}`)
  }

  async #cutLinks(random: Random): Promise<void> {
    const { cluster, world } = this.#source
    const [some, others] = [cluster, this.#target.cluster].map(({ brokers }) =>
      pick(random, [brokers, [pick(random, brokers)]]).map(({ name }) => name)
    ) as [string[], string[]]
    const [way, ms] = [pick(random, ['both', 'in', 'out'] as const), random.below(pick(random, [500, 5_000]))]
    world.note('nemesis', 'cut', `${some.join()} | ${others.join()} ${way} for ${ms} ms`)
    await world.sleep(ms).finally(cluster.split(some, others, way))
  }

  async #runFaults(nemesis: Nemesis): Promise<void> {
    const { cluster, world } = this.#target
    const { losses } = this.#checkers.replication
    nemesis.disks.onDamage = (node) => losses.observe(node)
    await nemesis.run()
    // Healing restores every link of the shared network, so it waits for the end of the source's faults.
    await world.until(() => !this.#source.isRunning, Infinity, 250)
    nemesis.heal()
    await this.#expectServing()
    await resumeAll(cluster)
    if (!(await new DiskRecovery(cluster, nemesis.disks, losses).run())) this.#onExempt()
    await this.#expectNo('every replica is in sync', RECOVERED_WITHIN_MS, () => findUnderReplicated(cluster))
  }

  #expectServing(): Promise<void> {
    return this.#expectNo('every node is serving', RECOVERED_WITHIN_MS, () =>
      this.#target.cluster.isFullyUp ? undefined : ''
    )
  }

  /** Like `Swarm.expectNo` for the target, but a failed request also counts as a problem. */
  #expectNo(...[goal, withinMs, findProblem]: Parameters<Swarm['expectNo']>): Promise<void> {
    return this.#target.expectNo(goal, withinMs, async () => {
      try {
        return await findProblem()
      } catch (error) {
        this.#target.note(error)
        return String(error)
      }
    })
  }
}

function leaderOf(swarm: Swarm, log: CommittedLog) {
  const node = swarm.cluster.brokers.find(({ id }) => id === swarm.stateOf(log)?.leader)
  return node?.broker?.replicas.partition(log.identity.topicId, log.identity.partition)
}
