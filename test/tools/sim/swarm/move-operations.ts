// The operations of a swarm simulation that reassign partitions: directly, throttled, through the queue, and canceled.

import type { BrokerConfig } from '../../../../src/lib/config/keys.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { queuedMoveOf } from '../../../../src/lib/metadata/move-queue.ts'
import { copyingReplicas, isReassigning } from '../../../../src/lib/metadata/reassignment.ts'
import {
  DEAD_JOBS_NAMES,
  DEAD_JOBS_TOPIC,
  isReservedName,
  SCHEMAS_TOPIC
} from '../../../../src/lib/metadata/topic-name.ts'
import type { SimCluster } from '../cluster.ts'
import type { Feature } from './features.ts'
import {
  movesText,
  type Move,
  type Operation,
  type OperationGroup,
  type OperationStep,
  type Operator
} from './operator.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const KAFKA_RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const KAFKA_LISTS = { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' }
const INTERNAL_FACTOR_KEYS = [
  ['__consumer_offsets', 'offsets.topic.replication.factor'],
  [SCHEMAS_TOPIC, 'offsets.topic.replication.factor'],
  ...DEAD_JOBS_NAMES.map((name) => [name, 'offsets.topic.replication.factor'] as const),
  ['__transaction_state', 'transaction.state.log.replication.factor']
] as const

export class MoveOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [
    ['added broker', 5_000, () => this.#addBroker()],
    ['moved replicas', 4_000, (step) => this.#move('moved replicas', step, (name) => name === step.topic.name)],
    [
      'moved internal replicas',
      4_000,
      (step) => this.#move('moved internal replicas', step, (name) => isReservedName(name) || name === DEAD_JOBS_TOPIC)
    ],
    ['throttled moves', 4_000, (step) => this.#moveThrottled(step)],
    ['queued moves', 5_000, (step) => this.#queue(step)],
    ['canceled moves', 3_000, (step) => this.#moveAndCancel(step)]
  ]
  readonly #operator: Operator
  readonly #swarm: Swarm
  #hasAddedBroker = false

  constructor(operator: Operator) {
    this.#operator = operator
    this.#swarm = operator.swarm
  }

  /** Starts the last broker, and makes it the preferred leader of the first partition of each topic. */
  async #addBroker(): Promise<void> {
    if (this.#hasAddedBroker) return
    const { cluster, topics, world } = this.#swarm
    const node = cluster.brokers.at(-1)!
    if (node.startCount === 0) node.start()
    if (!(await world.until(() => node.isServing, 3_000, 200))) return
    const firsts = topics.map((topic) => ({ topic, partition: 0 }))
    await this.#operator.move(
      'added broker',
      firsts.map((one) => ({ ...one, replicas: [node.id, 1, 2] }))
    )
    this.#hasAddedBroker = true
    await world.sleep(1_000)
    await this.#operator.admin.electLeaders(firsts)
  }

  async #move(feature: Feature, step: OperationStep, isChosen: (topic: string) => boolean): Promise<void> {
    const moves = this.#drawMoves(step, isChosen)
    if (moves.length > 0) await this.#operator.move(feature, moves)
  }

  /** Queues moves of all topics, so that they compete for the brokers' slots. */
  async #queue(step: OperationStep): Promise<void> {
    const moves = this.#drawMoves(step, () => true)
    if (moves.length === 0) return
    if (this.#swarm.cluster.image!.featureLevel > 1) await this.#operator.move('queued moves', moves, { queue: true })
    else await this.#operator.admin.movePartitions(moves, { queue: true })
  }

  /** Moves a topic while Weir's or Kafka's throttle is briefly set to a rate that may be below the inflow. */
  async #moveThrottled(step: OperationStep): Promise<void> {
    const { random, topic, trace } = step
    const operator = this.#operator
    const { cluster, world } = this.#swarm
    const key = pick(random, ['move.max.bytes.per.second', ...KAFKA_RATES])
    const set = { [key]: pick(random, ['1', '1000', '5000']) }
    const name = pick(random, ['', '', String(pick(random, cluster.brokers).id)])
    trace(`${name || 'cluster'} ${JSON.stringify(set)}`)
    const move = async (isThrottled: boolean) => {
      const moves = this.#drawMoves(step, (one) => one === topic.name)
      if (moves.length > 0) await operator.admin.movePartitions(moves)
      await world.sleep(300)
      const isCopying = topicByName(cluster.image!, topic.name)?.partitions.some(
        (one) => copyingReplicas(one).length > 0
      )
      if (isThrottled && isCopying === true) this.#swarm.used('throttled moves', topic.name)
      await world.sleep(random.below(2_500))
      await operator.admin.listMoves()
    }
    await operator.withSettings({ scope: 'broker', name }, set, (isThrottled) =>
      KAFKA_RATES.includes(key)
        ? operator.withSettings({ scope: 'topic', name: topic.name }, KAFKA_LISTS, () => move(isThrottled))
        : move(isThrottled)
    )
  }

  /** Cancels moves shortly after submitting them, so that they may be queued, copying or about to complete. */
  async #moveAndCancel(step: OperationStep): Promise<void> {
    const { random, topic } = step
    const { admin } = this.#operator
    const moves = this.#drawMoves(step, (name) => name === topic.name)
    if (moves.length === 0) return
    await admin.movePartitions(moves, { queue: random.below(2) === 0 })
    await this.#swarm.world.sleep(pick(random, [0, 0, 20, 80, 500]))
    const outcomes = await admin.movePartitions(moves.map((move) => ({ ...move, replicas: [] })))
    if (outcomes.some(({ error }) => error === undefined)) this.#swarm.used('canceled moves', topic.name)
  }

  /** Returns a move to random brokers for every partition of the chosen topics. */
  #drawMoves({ random, trace }: OperationStep, isChosen: (topic: string) => boolean): readonly Move[] {
    const { brokers, image } = this.#swarm.cluster
    const moves = [...image!.topics.values()]
      .filter(({ name }) => isChosen(name))
      .flatMap(({ name, partitions }) =>
        partitions.map((_, partition) => {
          const left = brokers.map(({ id }) => id).filter((id) => image!.brokers.has(id))
          const replicas = Array.from(
            { length: pick(random, [1, 2, 3, 3]) },
            () => left.splice(random.below(left.length), 1)[0]!
          )
          return { topic: name, partition, replicas }
        })
      )
    if (moves.length > 0) trace(movesText(moves))
    return moves
  }
}

/** Describes a running or queued move, or returns undefined if there is none. */
export function findPendingMove({ moveQueue, topics }: MetadataImage): string | undefined {
  for (const { name, partitions } of topics.values()) {
    const partition = partitions.findIndex(isReassigning)
    if (partition >= 0) return `${name}-${partition} is being moved: ${JSON.stringify(partitions[partition])}`
  }
  const [queued] = moveQueue.values()
  return queued && `${movesText([{ ...queued, topic: topics.get(queued.topicId)!.name }])} is queued`
}

/**
 * Like `findPendingMove`, but also describes a move that the brokers are about to request: they restore the configured
 * replication factor of an internal topic if another broker is available (B5).
 */
export function findDueMove({ brokers }: SimCluster, image: MetadataImage): string | undefined {
  const pending = findPendingMove(image)
  if (pending !== undefined) return pending
  const available = brokers.filter(({ id }) => image.brokers.get(id)?.draining === false)
  for (const [name, key] of INTERNAL_FACTOR_KEYS) {
    const factor = (brokers[0]!.config as BrokerConfig)[key]
    for (const [partition, { replicas }] of topicByName(image, name)?.partitions.entries() ?? []) {
      if (replicas.length >= factor || available.every(({ id }) => replicas.includes(id))) continue
      return `B5: ${name}-${partition} has ${replicas.length} of ${factor} replicas`
    }
  }
  return undefined
}

/**
 * Returns the time that move.max.bytes.per.second alone requires for the largest moving partition, which a queue's
 * delivery states can grow to megabytes. A move copies it twice, and restoring the replication factor afterward once more.
 */
export function throttledMoveMs({ brokers, image }: SimCluster): number {
  const sizes = brokers
    .flatMap(({ broker }) => [...(broker?.replicas.partitions() ?? [])])
    .filter((one) => isReassigning(one.image) || queuedMoveOf(image!, one.topicId, one.index) !== undefined)
    .map(({ log }) => log.sizeBytes)
  const bytesPerSecond = (brokers[0]!.config as BrokerConfig)['move.max.bytes.per.second']
  return Math.floor((3 * Math.max(0, ...sizes) * 1_000) / bytesPerSecond)
}

/** Describes the replicas of all partitions, or of those of the topic `only`. */
export function assignmentOf({ topics }: MetadataImage, only?: string): string {
  return [...topics.values()]
    .filter(({ name }) => name === (only ?? name))
    .map(({ name, partitions }) => `${name} ${partitions.map(({ replicas }) => replicas.join('')).join()}`)
    .sort()
    .join(' ')
}
