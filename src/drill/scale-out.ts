// The `scale-out` drill. Each trial adds brokers, balances the cluster, and decommissions those brokers again. While the
// replicas are being moved in each direction, it kills one broker and the active controller.

import { sleep } from '../lib/base/async.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import type { GapTracker } from './gap-tracker.ts'
import { STEADY_MS, until } from './polling.ts'

const THROTTLE = 'move.max.bytes.per.second'
/** The throttle per record that the workload produces each second. It is below the inflow of a single partition. */
const THROTTLE_BYTES_PER_RECORD = 10
const KILL_DELAY_MS_MAX = 400

interface ScaledNode {
  readonly id: number
  kill(signal: 'SIGKILL' | 'SIGTERM'): void
  readonly exited: Promise<unknown>
  start(): Promise<void>
  ready(): Promise<void>
}

interface Environment {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
}

export interface ScaleOutDependencies extends Environment {
  readonly cluster: { readonly brokers: readonly ScaledNode[]; readonly controllers: readonly ScaledNode[] }
  /** The brokers of `cluster` that each trial adds. They must have been removed with `removeBrokers`. */
  readonly spare: readonly ScaledNode[]
  readonly topic: string
  /** The produce rate, in records per second. */
  readonly rate: number
  readonly ackGaps: GapTracker
}

export interface ScaleVerdict {
  /** The number of partition moves that were running or queued when a broker was killed. */
  readonly movesInterrupted: number
  /** The number of times that all moves had finished before the broker was killed. */
  readonly killsTooLate: number
  /** The number of times that the brokers' replica counts differed by more than 1 after the moves. */
  readonly uneven: number
  /** The number of times that a partition had the wrong number of replicas after the moves. */
  readonly wrongReplicaCount: number
}

export class ScaleOutDrill {
  readonly verdict = { movesInterrupted: 0, killsTooLate: 0, uneven: 0, wrongReplicaCount: 0 } satisfies ScaleVerdict
  readonly #deps: ScaleOutDependencies

  constructor(deps: ScaleOutDependencies) {
    this.#deps = deps
  }

  /** Resolves with the longest time for which a partition acknowledged no records. */
  async runTrial(random: Random): Promise<number> {
    const { ackGaps, clock, spare, topic, weir } = this.#deps
    const { admin } = weir
    const before = await admin.listPartitions([topic])
    const partitions = before.map(({ partition }) => partition)
    ackGaps.watch(partitions, clock.monotonicMs())
    await restart(spare)
    await this.#interrupt(random, partitions, () => admin.executeBalance())
    await until(this.#deps, 'the balancing to finish', async () => (await admin.listMoves()).length === 0)
    await this.#checkReplicas(before[0]!.replicas.length)
    await this.#interrupt(random, partitions, async () => {
      for (const { id } of spare) await admin.decommissionBroker(id)
    })
    await removeBrokers(this.#deps, spare)
    await this.#checkReplicas(before[0]!.replicas.length)
    return ackGaps.longestMs(clock.monotonicMs())
  }

  /**
   * Starts moves at a rate that keeps them from finishing, and kills a broker. It then lifts the throttle and kills the
   * active controller, so that moves complete during the failover. Finally, it restarts both nodes.
   */
  async #interrupt(random: Random, partitions: readonly number[], startMoves: () => Promise<unknown>): Promise<void> {
    const { ackGaps, clock, cluster, rate, timers, topic, weir } = this.#deps
    const { admin } = weir
    const allBrokers = { scope: 'broker', name: '' } as const
    await until(
      this.#deps,
      'all replicas to be in sync',
      async () => (await admin.listPartitions([topic], true)).length === 0
    )
    await admin.alterConfigs(allBrokers, { set: { [THROTTLE]: String(rate * THROTTLE_BYTES_PER_RECORD) } })
    await startMoves()
    await sleep(timers, random.below(KILL_DELAY_MS_MAX))
    const { leaderId } = await admin.describeQuorum()
    const controller = cluster.controllers.find(({ id }) => id === leaderId)!
    const broker = cluster.brokers[random.below(cluster.brokers.length)]!
    const moves = (await admin.listMoves()).length
    this.verdict.movesInterrupted += moves
    if (moves === 0) this.verdict.killsTooLate++
    broker.kill('SIGKILL')
    await admin.alterConfigs(allBrokers, { unset: [THROTTLE] })
    await sleep(timers, random.below(KILL_DELAY_MS_MAX))
    controller.kill('SIGKILL')
    const recoveredMs = clock.monotonicMs() + STEADY_MS
    await until(this.#deps, 'all partitions to accept records without the killed nodes', () =>
      partitions.every((partition) => ackGaps.lastMs(partition) >= recoveredMs)
    )
    await restart([controller, broker])
  }

  async #checkReplicas(replicationFactor: number): Promise<void> {
    const { admin } = this.#deps.weir
    const counts = (await admin.describeCluster()).brokers.map(({ replicas }) => replicas)
    if (Math.max(...counts) - Math.min(...counts) > 1) this.verdict.uneven++
    const partitions = await admin.listPartitions([this.#deps.topic])
    this.verdict.wrongReplicaCount += partitions.filter(({ replicas }) => replicas.length !== replicationFactor).length
  }
}

/** Returns the reasons why the drill has failed, apart from lost records and unavailability. */
export function scaleFailures({ killsTooLate, uneven, wrongReplicaCount }: ScaleVerdict): string[] {
  return [
    ...(killsTooLate === 0 ? [] : ['no move was in progress when a broker was killed']),
    ...(uneven === 0 ? [] : ['the replicas were not spread evenly']),
    ...(wrongReplicaCount === 0 ? [] : ['the replication factor changed'])
  ]
}

/** Decommissions running brokers, stops them and unregisters them. */
export async function removeBrokers(environment: Environment, brokers: readonly ScaledNode[]): Promise<void> {
  const step = async () => {
    const steps = []
    for (const { id } of brokers) steps.push(await environment.weir.admin.decommissionBroker(id))
    return steps
  }
  await until(environment, 'the decommissioned brokers to be empty', async () =>
    (await step()).every(({ remaining }) => remaining === 0)
  )
  for (const broker of brokers) broker.kill('SIGTERM')
  for (const { id, exited } of brokers) {
    await exited
    await until(
      environment,
      `broker ${id} to be unregistered`,
      async () => (await environment.weir.admin.decommissionBroker(id)).forgotten
    )
  }
}

/** Starts nodes that have been stopped, and waits until they are ready. */
export async function restart(nodes: readonly ScaledNode[]): Promise<void> {
  for (const node of nodes) {
    await node.exited
    await node.start()
  }
  for (const node of nodes) await node.ready()
}
