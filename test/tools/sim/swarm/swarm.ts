// The state that the clients of a swarm simulation share: the plan, the recorded histories, and the phase of the run.

import type { Partition } from '../../../../broker/replica/partition.ts'
import { WeirError, weirError } from '../../../../src/lib/base/error-code.ts'
import type { MetadataImage, PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { NetworkError, type Random } from '../../../../src/lib/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { ReaderChecker, type ReaderGuarantees } from '../checkers/reader-checker.ts'
import { WriteHistory } from '../checkers/write-history.ts'
import { SimCluster } from '../cluster.ts'
import { KafkaResponseError } from '../group-coordinator-client.ts'
import type { SimNode } from '../sim-node.ts'
import type { World } from '../world.ts'
import { holdLabel, type Feature, type FeatureUse, type HoldCase } from './features.ts'
import { LogRecorder } from './log-recorder.ts'
import { pick, type SwarmPlan } from './swarm-plan.ts'

/** Without this limit, the cluster would idle after the faults until a rare operation finds that they have ended. */
const SLEEP_MS_MAX = 3_000

/** Creates the cluster of `plan` without starting it. It shares the network of `source`, from which it gets records. */
export function createSwarm(world: World, plan: SwarmPlan, source?: Swarm): Swarm {
  const cluster = new SimCluster(world, {
    ...plan,
    ...(source && { beside: { network: source.cluster.network, prefix: plan.prefix } }),
    brokers: plan.initialBrokers + Number(plan.features.has('added broker')),
    hasRacks: plan.features.has('follower fetch')
  })
  // Remove the open file limit, because a low limit lets a broker accept only a few Kafka connections.
  for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
  const swarm = new Swarm(cluster, plan)
  swarm.source = source
  source?.targets.push(swarm)
  return swarm
}

export class Swarm {
  readonly cluster: SimCluster
  readonly world: World
  readonly plan: SwarmPlan
  readonly topics: readonly string[]
  readonly recorder: LogRecorder
  readonly writes: WriteHistory
  /**
   * One function per client. Each function describes its client's remaining work, or returns undefined if the client is
   * done.
   */
  readonly goals = new Map<string, () => string | undefined>()
  /** The committed images that a controller has had at the end of an event, keyed by offset. */
  readonly images = new Map<number, MetadataImage>()
  /** The names of the clients that have not finished. */
  readonly running = new Set<string>()
  /** The clusters into which this one is mirrored or restored. */
  readonly targets: Swarm[] = []
  /** The cluster that this one mirrors, or was restored from. */
  source: Swarm | undefined
  readonly holdCases = new Set<HoldCase>()
  readonly errors = new Map<string, number>()
  /** In the `draining` phase, clients write no new records, and SDK programs neither stall nor close. */
  phase: 'running' | 'draining' | 'stopping' = 'running'
  reads = 0
  readonly #used: ReadonlyMap<string, Set<Feature>>

  constructor(cluster: SimCluster, plan: SwarmPlan) {
    this.cluster = cluster
    this.world = cluster.world
    this.plan = plan
    this.topics = plan.topics.map(({ name }) => name)
    this.#used = new Map(this.topics.map((topic) => [topic, new Set()]))
    this.recorder = new LogRecorder(cluster, plan, (feature, topic) => {
      this.used(feature, topic)
    })
    this.writes = new WriteHistory(this.recorder.logs, (what) => this.fail(what), cluster.prefix)
  }

  /** True once any cluster of the run has had a loss that the fault model allows. */
  get isExempt(): boolean {
    return this.world.excuses.length > 0
  }
  get isRunning(): boolean {
    return this.phase === 'running'
  }
  get isStopping(): boolean {
    return this.phase === 'stopping'
  }
  get reusesTopicNames(): boolean {
    // An operator deletes stopped copies, and the mirror creates them again.
    return this.plan.role === 'mirror target' || this.has('re-created topic') || this.has('undelete')
  }
  get featureUse(): FeatureUse {
    const own = [...this.#used.values()].map((features) => [this.plan.role, ...features])
    return [...own, Array.from(this.holdCases, holdLabel), ...this.targets.flatMap(({ featureUse }) => featureUse)]
  }

  has(feature: Feature): boolean {
    return this.plan.features.has(feature)
  }

  /** Marks the feature as having had an effect on `topic`, or on all topics if `topic` is omitted. */
  used(feature: Feature, topic?: string): void {
    for (const name of topic === undefined ? this.topics : [topic]) this.#used.get(name)?.add(feature)
  }

  hasUsed(feature: Feature, topic: string): boolean {
    return this.#used.get(topic)?.has(feature) === true
  }

  fail(what: string): void {
    this.world.fail('swarm', this.plan.role === 'source' ? what : `${what} (in the ${this.plan.role})`)
  }

  /** Counts a cluster or network error. Any other type of error is reported as a violation. */
  readonly note = (error: unknown): void => {
    if (!(error instanceof WeirError || error instanceof NetworkError || error instanceof KafkaResponseError)) {
      return this.world.fail('client', `unexpected client error: ${String(error)}`, error)
    }
    const name = error instanceof KafkaResponseError ? error.message : error.name
    this.errors.set(name, (this.errors.get(name) ?? 0) + 1)
  }

  /** Waits until `findProblem` returns undefined, and fails the run after `withinMs` and any wait for a retired broker. */
  async expectNo(
    goal: string,
    withinMs: number,
    findProblem: () => string | undefined | Promise<string | undefined>
  ): Promise<void> {
    const { cluster, world } = this
    const limitMs = withinMs + cluster.electionDelayMs
    let problem: string | undefined
    if (await world.until(async () => (problem = await findProblem()) === undefined, limitMs, 250)) return
    // Except for those of the queue, a goal may depend on an exempt partition, and the caller relies on the goal.
    if (this.isExempt && !/^Q\d+:/.test(goal)) return new Promise(() => undefined)
    world.fail('liveness', `timed out after ${limitMs} ms waiting until ${goal}: ${problem} (${cluster.detail})`)
    await world.sleep(0)
  }

  /** Starts a client in the background, unless its step is omitted. */
  readonly start = (name: string, run: () => Promise<void>): void => {
    if (!this.plan.script.take(`client ${name}`)) return
    this.running.add(name)
    void run().then(() => this.running.delete(name))
  }

  findOpenTransaction(): string | undefined {
    const log = this.recorder.liveLogs.find(({ hasOpenTransaction }) => hasOpenTransaction)
    return log && `${log.name} has an open transaction`
  }

  findUnmetGoal(): string | undefined {
    return [...this.goals.values()].map((goal) => goal()).find((left) => left !== undefined)
  }

  reading(name: string, rules: ReaderGuarantees): ReaderChecker {
    return new ReaderChecker(name, this.recorder.logs, rules, (what) => {
      this.fail(what)
    })
  }

  /** Returns a random partition. Throws `WeirError` if all topics are currently deleted. */
  pickLog(random: Random): CommittedLog {
    const { liveLogs } = this.recorder
    if (liveLogs.length === 0) throw weirError('UNKNOWN_TOPIC_OR_PARTITION', 'no partition exists')
    return pick(random, liveLogs)
  }

  /** Returns the partition's metadata, or undefined if its topic has been deleted. */
  stateOf({ identity: { partition, topicId } }: CommittedLog): PartitionImage | undefined {
    return this.cluster.image?.topics.get(topicId)?.partitions[partition]
  }

  broker(id: number): SimNode | undefined {
    return this.cluster.machines.get(`${this.cluster.prefix}b${id}`)
  }

  /** Returns the replica on the committed leader, if that is running. */
  leaderOf(log: CommittedLog): Partition | undefined {
    const { partition, topicId } = log.identity
    return this.broker(this.stateOf(log)?.leader ?? -1)?.broker?.replicas.partition(topicId, partition)
  }

  /** Runs `act` repeatedly, about `meanMs` apart, until the `running` phase ends. Errors are passed to `note`. */
  async repeat(client: string, meanMs: number, act: (random: Random, step: string) => Promise<void>): Promise<void> {
    const { script } = this.plan
    for (let round = 0; this.isRunning; round++) {
      const step = `${client} ${round}`
      const random = script.randomFor(step)
      for (let leftMs = meanMs / 5 + random.below(1.6 * meanMs); leftMs > 0 && this.isRunning; leftMs -= SLEEP_MS_MAX) {
        await this.world.sleep(Math.min(leftMs, SLEEP_MS_MAX))
      }
      if (this.isRunning && script.take(step)) await act(random, step).catch(this.note)
    }
  }
}
