// Makes plans on the active controller and puts their moves into the queue. It collects load reports, and runs the
// planner in short slices, so that heartbeats continue. Plans are made one at a time, and each sees the earlier ones.

import { SerialQueue, yieldToEventLoop } from '../../src/lib/base/async.ts'
import { throwIf, WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import type { HistoryCause } from '../../src/lib/base/history-kinds.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { Clock, Metrics, Timers } from '../../src/lib/ports.ts'
import type { ActiveController } from '../active-controller.ts'
import type { Origin } from '../history/events.ts'
import { selectBrokers } from '../state/broker-selection.ts'
import { COLLECTION_TIMEOUT_MS, missingReports, type LoadReports } from './load-reports.ts'
import type { BrokerLoad, Goal } from '../planner/cluster-model.ts'
import { goalFault, planCluster, type ClusterPlan } from '../planner/cluster-plan.ts'
import type { Work } from '../planner/types.ts'
import { needsMovesOff, type DecommissionBroker, type DecommissionReply } from '../state/decommission.ts'
import { PLANNED_MOVES_MAX } from '../state/planned-moves.ts'
import type { BrokerLimits } from '../state/replica-capacity.ts'

export type { ClusterPlan, Goal }

/** The time for which the planner runs before it yields to the event loop. */
const SLICE_MS = 5
const WAITING_PLANS_MAX = 16

const CAUSES: Readonly<Record<Goal['kind'], HistoryCause>> = {
  balance: 'balance',
  spread: 'balance',
  replace: 'broker-replacement',
  decommission: 'decommission',
  replicationFactor: 'replication-factor'
}

export interface BalancerDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly metrics: Metrics
  controller(): Pick<ActiveController, 'image' | 'isActive' | 'notController' | 'read' | 'submit'>
  /** Returns the value of move.max.concurrent. */
  concurrentMovesMax(): number
}

export class Balancer {
  readonly #deps: BalancerDependencies
  readonly #reports: Pick<LoadReports, 'collect'>
  readonly #limits: () => BrokerLimits
  readonly #plans = new SerialQueue()
  #waiting = 0
  #imbalance = ''
  #planningMs = 0

  constructor(deps: BalancerDependencies, reports: Pick<LoadReports, 'collect'>, limits: () => BrokerLimits) {
    this.#deps = deps
    this.#reports = reports
    this.#limits = limits
  }

  /** The imbalance that the latest balancing plan found. Empty if there was none, or moves have been queued since. */
  get imbalance(): string {
    return this.#imbalance
  }
  /** The time that the planner needed for the latest plan. */
  get planningMs(): number {
    return this.#planningMs
  }

  forgetImbalance(): void {
    this.#setImbalance('')
  }

  /** Returns a plan, and queues its moves if `shouldExecute` returns true. Rejects with WeirError. */
  async plan(
    goal: Goal,
    shouldExecute: (plan: ClusterPlan) => boolean,
    requester: Partial<Origin> = {}
  ): Promise<ClusterPlan> {
    const { image } = this.#deps.controller()
    const feature = goal.kind === 'replicationFactor' ? 'changing the replication factor of a topic' : 'balancing'
    throwIf(checkFeatureLevel(image, FEATURE_LEVELS.balancing, feature) ?? goalFault(image, goal))
    return this.#withPlan(goal, async (plan) => {
      if (goal.kind === 'balance') this.#setImbalance(plan.imbalance)
      if (shouldExecute(plan)) await this.#enqueue(plan, { ...requester, cause: CAUSES[goal.kind] })
      return plan
    })
  }

  /** Performs one step of decommissioning a broker. One plan covers `togetherWith` too. See `DecommissionBroker`. */
  decommission(
    brokerId: number,
    requestId: string,
    requester: Partial<Origin> = {},
    {
      host,
      onlyIfStarted = false,
      togetherWith = []
    }: Pick<DecommissionBroker, 'host' | 'onlyIfStarted' | 'togetherWith'> = {}
  ): Promise<DecommissionReply> {
    const controller = this.#deps.controller()
    const { image } = controller
    const selected = selectBrokers(image, { brokerId, host })
    const ids = selected.ok ? selected.value.map(({ id }) => id) : []
    const brokerIds = [...new Set([...ids, ...togetherWith])]
    const origin = { ...requester, cause: CAUSES.decommission, ...(host === undefined && { broker: brokerId }) }
    const submit = (moves: ClusterPlan['moves']) =>
      controller.submit(
        { kind: 'decommissionBroker', brokerId, host, togetherWith: brokerIds.slice(ids.length), onlyIfStarted, moves },
        requestId,
        origin
      )
    const needsPlan =
      selected.ok && brokerIds.every((id) => image.brokers.has(id)) && brokerIds.some((id) => needsMovesOff(image, id))
    if (!needsPlan) return submit([])
    return this.#withPlan({ kind: 'decommission', brokerIds }, async (plan) => {
      const reply = await submit(plan.moves)
      this.forgetImbalance()
      if (supports(controller.image, 'balancing')) await this.#enqueue(plan, origin, PLANNED_MOVES_MAX)
      return reply
    })
  }

  async #withPlan<T>(goal: Goal, use: (plan: ClusterPlan) => Promise<T>): Promise<T> {
    const deps = this.#deps
    if (this.#waiting >= WAITING_PLANS_MAX) {
      throw weirError('THROTTLING_QUOTA_EXCEEDED', `${this.#waiting} other plans are being made`, 'retry later')
    }
    this.#waiting++
    try {
      // Below FEATURE_LEVELS.balancing, only decommissioning is possible. It then places replicas by their number
      // alone.
      const hasReports = supports(deps.controller().image, 'balancing')
      const loads = hasReports ? await this.#reports.collect() : new Map<number, BrokerLoad>()
      return await this.#plans.run(async () => {
        const image = await deps.controller().read()
        const missing = hasReports ? missingReports(image, loads) : []
        if (missing.length > 0) throw missingReportsError(missing)
        const startMs = deps.clock.monotonicMs()
        const work = planCluster({ image, loads, limits: this.#limits() }, goal, deps.concurrentMovesMax())
        const result = await this.#runInSlices(work)
        this.#planningMs = deps.clock.monotonicMs() - startMs
        if (!result.ok) throw new WeirError(result.fault)
        return use(result.value)
      })
    } finally {
      this.#waiting--
    }
  }

  async #runInSlices<T>(work: Work<T>): Promise<T> {
    const { clock, timers } = this.#deps
    const controller = this.#deps.controller()
    for (;;) {
      const endMs = clock.monotonicMs() + SLICE_MS
      do {
        const step = work.next()
        if (step.done === true) return step.value
      } while (clock.monotonicMs() < endMs)
      await yieldToEventLoop(timers)
      if (!controller.isActive) throw new WeirError(controller.notController())
    }
  }

  async #enqueue({ moves }: ClusterPlan, origin: Origin, first = 0): Promise<void> {
    for (let at = first; at < moves.length; at += PLANNED_MOVES_MAX) {
      await this.#deps
        .controller()
        .submit({ kind: 'applyPlannedMoves', moves: moves.slice(at, at + PLANNED_MOVES_MAX) }, '', origin)
      this.forgetImbalance()
    }
  }

  #setImbalance(imbalance: string): void {
    this.#imbalance = imbalance
    this.#deps.metrics.gauge('weir_cluster_unbalanced', Number(imbalance !== ''))
  }
}

function missingReportsError(ids: readonly number[]): WeirError {
  return weirError(
    'REQUEST_TIMED_OUT',
    `cannot plan moves, because some brokers did not report their load within ${COLLECTION_TIMEOUT_MS} ms ` +
      `(ids: ${ids.join(', ')})`,
    'retry, or check these brokers with `weir cluster health`'
  )
}
