// The operations of a swarm simulation that use the planner: balancing by command and automatically, changing a
// replication factor, and decommissioning a broker.

import type { MovePlan } from '../../../../src/client/types.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { findColocation } from '../checkers/host-placement.ts'
import type { SimNode } from '../sim-node.ts'
import type { Feature } from './features.ts'
import { assignmentOf, findPendingMove } from './move-operations.ts'
import {
  ignoring,
  movesText,
  type Operation,
  type OperationGroup,
  type OperationStep,
  type Operator
} from './operator.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const CLUSTER = { scope: 'broker', name: '' } as const
const MOVED_WITHIN_MS = 15_000
/** Continuous mode waits longer after each plan that it executes. */
const BALANCED_WITHIN_MS = 60_000
/** How long a balanced cluster is watched for further moves. */
const STABLE_MS = 3_000
const DECOMMISSIONED_WITHIN_MS = 90_000

export class BalanceOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [
    ['balancing', 4_000, (step) => this.#balance(step)],
    ['automatic balancing', 5_000, (step) => this.#balanceAutomatically(step)],
    ['replication factor', 4_000, (step) => this.#alterReplicationFactor(step)],
    ['decommission', 7_000, (step) => this.#decommission(step)]
  ]
  readonly #operator: Operator
  readonly #swarm: Swarm
  #decommissioned: SimNode | undefined

  constructor(operator: Operator) {
    this.#operator = operator
    this.#swarm = operator.swarm
  }

  /** Checks that one plan, or continuous mode, balances the idle cluster, and that nothing moves afterward (B3). */
  async checkAtEnd(): Promise<void> {
    const swarm = this.#swarm
    const { admin } = this.#operator
    const { cluster, world } = swarm
    const isAutomatic = swarm.has('automatic balancing')
    if (!isAutomatic && !swarm.has('balancing')) return
    const gone = this.#decommissioned
    // The network can deliver a registration after its broker has been stopped and unregistered.
    if (gone?.isRetired && cluster.image!.brokers.has(gone.id)) await this.#awaitDecommission(gone)
    if (isAutomatic) await admin.alterConfigs(CLUSTER, { set: { 'balance.mode': 'continuous' } })
    let isPlanned = isAutomatic
    const findProblem = async () => {
      // A broker can still be fenced briefly, and a plan leaves out the partitions that are under-replicated then.
      if (!isPlanned) isPlanned = (await admin.executeBalance()).skippedPartitions === 0
      return (
        findPendingMove(cluster.image!) ??
        findColocation(cluster) ??
        findImbalance(await admin.planBalance(), isAutomatic)
      )
    }
    await swarm.expectNo('the cluster is balanced', isAutomatic ? BALANCED_WITHIN_MS : MOVED_WITHIN_MS, () =>
      findProblem().catch(this.#describeError)
    )
    if (!isAutomatic) return
    // A broker that has joined triggers one plan even if the imbalance is small.
    await world.sleep(STABLE_MS / 3)
    await swarm.expectNo('every move has finished', MOVED_WITHIN_MS, () => findPendingMove(cluster.image!))
    const before = assignmentOf(cluster.image!)
    if (await world.until(() => assignmentOf(cluster.image!) !== before, STABLE_MS, 250)) {
      swarm.fail(`B3: a balanced cluster keeps moving partitions: ${before}, then ${assignmentOf(cluster.image!)}`)
    }
  }

  readonly #describeError = (error: unknown): string => {
    this.#swarm.note(error)
    return String(error)
  }

  async #balance(step: OperationStep): Promise<void> {
    await this.#skew(step)
    this.#follow('balancing', await this.#operator.admin.executeBalance(), step)
  }

  async #balanceAutomatically(step: OperationStep): Promise<void> {
    const { cluster } = this.#swarm
    const { name } = step.topic
    const set = { 'balance.mode': pick(step.random, ['continuous', 'continuous', 'continuous', 'on-join']) }
    await this.#operator.admin.alterConfigs(CLUSTER, { set })
    await this.#skew(step)
    const plans = () => [...cluster.machines.values()].reduce((sum, { automaticPlans }) => sum + automaticPlans, 0)
    const plansBefore = plans()
    const skewed = assignmentOf(cluster.image!, name)
    const hasMoved = () => plans() > plansBefore && assignmentOf(cluster.image!, name) !== skewed
    this.#operator.usedOnce('automatic balancing', name, hasMoved)
  }

  /** Gives the planner something to do, by moving all partitions of a topic to the same brokers. */
  async #skew({ random, topic: { name }, trace }: OperationStep): Promise<void> {
    const { cluster, world } = this.#swarm
    const replicas = pick(random, [
      [1, 2],
      [2, 1, 3]
    ])
    const { partitions = [] } = topicByName(cluster.image!, name) ?? {}
    const moves = partitions.map((_, partition) => ({ topic: name, partition, replicas }))
    if (moves.length === 0) return
    trace(movesText(moves))
    await this.#operator.admin.movePartitions(moves)
    await world.sleep(random.below(500))
  }

  async #alterReplicationFactor(step: OperationStep): Promise<void> {
    const factor = pick(step.random, [1, 2, 2, 3, 3])
    step.trace(`${step.topic.name} ${factor}`)
    const plan = await this.#operator.admin.alterReplicationFactor(step.topic.name, factor)
    const wrong = plan.moves.find(({ after }) => new Set(after).size !== factor)
    if (wrong !== undefined) this.#swarm.fail(`B4: a plan for ${factor} replicas assigns ${wrong.after.join()}`)
    this.#follow('replication factor', plan, step)
  }

  /** Marks `feature` as used for each move of the plan that completes. */
  #follow(feature: Feature, { moves }: MovePlan, { trace }: OperationStep): void {
    trace(`planned ${movesText(moves.map((move) => ({ ...move, replicas: move.after })))}`)
    for (const { after, partition, topic } of moves) {
      const replicas = () => topicByName(this.#swarm.cluster.image!, topic)?.partitions[partition]?.replicas
      this.#operator.usedOnce(feature, topic, () => replicas()?.join() === after.join())
    }
  }

  /** Decommissions one broker, which is running or has been shut down for good, by the steps in the manual. */
  async #decommission({ random, trace }: OperationStep): Promise<void> {
    if (this.#decommissioned !== undefined) return
    const swarm = this.#swarm
    const { cluster } = swarm
    const node = cluster.node(pick(random, ['b3', 'b4']))
    this.#decommissioned = node
    const hosted = swarm.recorder.liveLogs.filter((log) => swarm.stateOf(log)!.replicas.includes(node.id))
    trace(node.name)
    if (random.below(3) === 0) cluster.retire(node)
    // The broker may be unregistered while a fault keeps it fenced or down. If all of its topics are then deleted, the
    // controllers cannot tell it from a broker of another cluster.
    node.excusesFailure = (reason) => {
      if (!reason.includes('no record of its data directory') || cluster.image?.brokers.has(node.id)) return false
      cluster.retire(node)
      return true
    }
    await this.#awaitDecommission(node)
    for (const { identity } of hosted) swarm.used('decommission', identity.topic)
    if (isAssigned(cluster.image!, node.id)) swarm.fail(`B4: ${node.name} is unregistered, but still has replicas`)
  }

  #awaitDecommission(node: SimNode): Promise<void> {
    return this.#swarm.expectNo(`${node.name} is decommissioned`, DECOMMISSIONED_WITHIN_MS, () =>
      this.#continueDecommission(node).catch(this.#describeError)
    )
  }

  /** Sends one request, and describes what is left to do. */
  async #continueDecommission(node: SimNode): Promise<string | undefined> {
    const { cluster, phase } = this.#swarm
    // A throttle that took effect only after it was undone would block the moves.
    if (phase === 'draining') await this.#operator.repeatUndoCommands()
    const reply = await this.#operator.admin.decommissionBroker(node.id).catch(ignoring('BROKER_ID_NOT_REGISTERED'))
    if (reply === undefined || reply.forgotten) {
      if (node.isRetired) return undefined
      cluster.retire(node)
      return 'a running broker may have registered again'
    }
    // Only this broker has the records of a partition whose last in-sync replica it is.
    if (node.isRetired && reply.firstLeaderless.some(({ isr }) => isr.join() === String(node.id)))
      cluster.reinstate(node)
    // Another operation may have assigned a replica to the broker since the reply.
    else if (!node.isRetired && reply.remaining === 0 && !isAssigned(cluster.image!, node.id)) cluster.retire(node)
    return `${reply.remaining} replicas remain: ${findPendingMove(cluster.image!) ?? 'no move is pending'}`
  }
}

function isAssigned({ topics }: MetadataImage, brokerId: number): boolean {
  return [...topics.values()].some(({ partitions }) => partitions.some(({ replicas }) => replicas.includes(brokerId)))
}

/**
 * Describes what is unbalanced according to the planner, or according to the replica counts that it reports. A plan
 * leaves the counts within 1 of each other. Continuous mode acts only if a plan would bring a broker more than one
 * replica closer to the mean. If hosts are shared, only the brokers of one host can be expected to be even.
 */
function findImbalance({ brokers, imbalance, skippedPartitions }: MovePlan, isAutomatic: boolean): string | undefined {
  if (imbalance !== '') return imbalance
  if (skippedPartitions > 0) return `the planner skips ${skippedPartitions} partitions`
  if (new Set(brokers.map(({ host }) => host)).size < brokers.length) {
    const fuller = brokers.find((a) =>
      brokers.some((b) => a.host === b.host && a.before.replicas > b.before.replicas + 1)
    )
    return isAutomatic ? undefined : fuller && `broker ${fuller.id} has too many of the replicas on ${fuller.host}`
  }
  const counts = brokers.map(({ before }) => before.replicas)
  const mean = counts.reduce((sum, count) => sum + count) / counts.length
  const isEven = counts.every((count) => Math.abs(count - mean) < (isAutomatic ? 2 : 1))
  return isEven ? undefined : `the brokers have ${counts.join(', ')} replicas`
}
