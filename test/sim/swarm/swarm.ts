// What the clients of a swarm seed share: the plan, the histories that they report to, and the phase of the run.

import { WeirError, weirError } from '../../../src/base/error-code.ts'
import type { PartitionImage } from '../../../src/metadata/image.ts'
import { NetworkError, type Random } from '../../../src/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { Reading, type ReadingRules } from '../checkers/reading.ts'
import { WriteHistory } from '../checkers/write-history.ts'
import type { SimCluster } from '../cluster.ts'
import { Refused } from '../group-coordinator-client.ts'
import type { World } from '../world.ts'
import type { Feature, FeatureUse } from './features.ts'
import { LogRecorder } from './log-recorder.ts'
import { pick, type SwarmPlan } from './swarm-plan.ts'

export class Swarm {
  readonly cluster: SimCluster
  readonly world: World
  readonly plan: SwarmPlan
  readonly topics: readonly string[]
  readonly recorder: LogRecorder
  readonly writes: WriteHistory
  /** By the name of a client. Each describes what it has yet to do after the healing; undefined: nothing. */
  readonly goals = new Map<string, () => string | undefined>()
  readonly errors = new Map<string, number>()
  /** While `draining`, nobody writes new records, and programs neither stall nor close. */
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
    this.writes = new WriteHistory(this.recorder.logs, (what) => {
      this.fail(what)
    })
  }

  get isRunning(): boolean {
    return this.phase === 'running'
  }
  get isStopping(): boolean {
    return this.phase === 'stopping'
  }
  get featureUse(): FeatureUse {
    return [...this.#used.values()].map((features) => [...features])
  }

  has(feature: Feature): boolean {
    return this.plan.features.has(feature)
  }

  /** The feature has had an effect on the topic, or on all topics. */
  used(feature: Feature, topic?: string): void {
    for (const name of topic === undefined ? this.topics : [topic]) this.#used.get(name)?.add(feature)
  }

  fail(what: string): void {
    this.world.fail('swarm', what)
  }

  /** Counts an error of the cluster or the network. Any other is a violation. */
  readonly note = (error: unknown): void => {
    if (!(error instanceof WeirError || error instanceof NetworkError || error instanceof Refused)) {
      return this.world.fail('client', `rejected with ${String(error)}`, error)
    }
    const name = error instanceof Refused ? error.message : error.name
    this.errors.set(name, (this.errors.get(name) ?? 0) + 1)
  }

  reading(name: string, rules: ReadingRules): Reading {
    return new Reading(name, this.recorder.logs, rules, (what) => {
      this.fail(what)
    })
  }

  /** Throws WeirError while every topic is being re-created. */
  pickLog(random: Random): CommittedLog {
    const { liveLogs } = this.recorder
    if (liveLogs.length === 0) throw weirError('UNKNOWN_TOPIC_OR_PARTITION', 'no partition exists')
    return pick(random, liveLogs)
  }

  /** Undefined once the topic is deleted. */
  stateOf({ identity: { partition, topicId } }: CommittedLog): PartitionImage | undefined {
    return this.cluster.image?.topics.get(topicId)?.partitions[partition]
  }

  /** Runs one step after the other, `meanMs` apart, until the end of the `running` phase. Errors are counted. */
  async repeat(client: string, meanMs: number, act: (random: Random, step: string) => Promise<void>): Promise<void> {
    const { script } = this.plan
    for (let round = 0; this.isRunning; round++) {
      const step = `${client} ${round}`
      const random = script.randomFor(step)
      await this.world.sleep(meanMs / 5 + random.below(1.6 * meanMs))
      if (this.isRunning && script.take(step)) await act(random, step).catch(this.note)
    }
  }
}
