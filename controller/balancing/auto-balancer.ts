// Checks the balance of the cluster periodically, and acts on it according to balance.mode. Runs only on the active
// controller. Its state is not replicated, so every delay starts again after a failover.

import { WeirError } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import type { ControllerConfig } from '../../src/lib/config/keys.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { isActive, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { isReassigning } from '../../src/lib/metadata/reassignment.ts'
import type { Clock, Logger, Metrics, Timer } from '../../src/lib/ports.ts'
import { needsSpreadingIn } from '../planner/cluster-model.ts'
import type { Balancer, ClusterPlan } from './balancer.ts'
import { needsMovesOff } from '../state/decommission.ts'

const TICK_MS = 1_000
/** The pause after a check is at least this many times its planning time, which bounds the CPU use of large plans. */
const PAUSE_FACTOR = 20
/** The number of consecutive checks that must find an imbalance before continuous mode acts on it. */
const CONFIRMATIONS_MIN = 3
/**
 * That number doubles each time, up to this limit, so that a load that keeps shifting is not chased. It is reset after
 * as many consecutive checks without an imbalance.
 */
const CONFIRMATIONS_MAX = 192

export type BalanceSettings = Pick<
  ControllerConfig,
  'balance.mode' | 'balance.interval.ms' | 'balance.broker.timeout.ms'
>

export interface AutoBalancerDependencies {
  readonly boundary: ErrorBoundary
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** The settings are read at each use, because they can change. */
  readonly settings: BalanceSettings
  readonly balancer: Pick<Balancer, 'plan' | 'planningMs' | 'forgetImbalance'>
  image(): MetadataImage
}

/** What this controller has observed since it became active. */
interface Observations {
  /** For each broker, a summary of its state and the time at which that state was first seen. */
  readonly brokers: Map<number, { readonly state: string; readonly sinceMs: number }>
  /** The brokers that have joined and for which the cluster has not been balanced yet. */
  readonly joined: Set<number>
  /** The members of `joined` that were already registered at the start. They may have joined long ago. */
  readonly inherited: Set<number>
  lastCheckMs: number
  isChecking: boolean
  unbalancedChecks: number
  balancedChecks: number
  confirmations: number
}

export class AutoBalancer {
  readonly #deps: AutoBalancerDependencies
  #seen: Observations | undefined
  #timer: Timer | undefined

  constructor(deps: AutoBalancerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    const seen: Observations = {
      brokers: new Map(),
      joined: new Set(),
      inherited: new Set(),
      lastCheckMs: this.#deps.clock.monotonicMs(),
      isChecking: false,
      unbalancedChecks: 0,
      balancedChecks: 0,
      confirmations: CONFIRMATIONS_MIN
    }
    this.#seen = seen
    this.#observeBrokers(seen)
    for (const id of seen.joined) seen.inherited.add(id)
    this.#schedule(seen)
  }

  /** Called when this controller stops being active. */
  stop(): void {
    if (this.#timer !== undefined) this.#deps.boundary.cancel(this.#timer)
    this.#timer = undefined
    this.#seen = undefined
    this.#deps.balancer.forgetImbalance()
  }

  #schedule(seen: Observations): void {
    const { balancer, boundary, clock, settings } = this.#deps
    this.#timer = boundary.after(Math.min(TICK_MS, settings['balance.interval.ms']), () => {
      this.#schedule(seen)
      this.#observeBrokers(seen)
      const pauseMs = Math.max(settings['balance.interval.ms'], PAUSE_FACTOR * balancer.planningMs)
      if (seen.isChecking || clock.monotonicMs() - seen.lastCheckMs < pauseMs) return
      if (supports(this.#deps.image(), 'balancing')) boundary.spawn(this.#check(seen))
    })
  }

  #observeBrokers(seen: Observations): void {
    const { brokers } = this.#deps.image()
    for (const id of seen.brokers.keys()) {
      if (brokers.has(id)) continue
      seen.brokers.delete(id)
      seen.joined.delete(id)
    }
    for (const { id, epoch, fenced, draining, hostId = '' } of brokers.values()) {
      const known = seen.brokers.get(id)
      const state = fenced ? `fenced in ${epoch}` : draining ? 'draining' : `active in ${epoch} on ${hostId}`
      if (known === undefined) seen.joined.add(id)
      if (known?.state !== state) seen.brokers.set(id, { state, sinceMs: this.#deps.clock.monotonicMs() })
    }
  }

  async #check(seen: Observations): Promise<void> {
    const { balancer, clock, logger, settings } = this.#deps
    seen.isChecking = true
    try {
      if (settings['balance.mode'] === 'continuous') await this.#replaceGoneBrokers(seen)
      if (this.#isSettled(seen) && needsSpreading(this.#deps.image())) await this.#spreadInternalTopics(seen)
      if (hasPendingMoves(this.#deps.image())) balancer.forgetImbalance()
      else await this.#balance(seen)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      logger.debug('balance check skipped', { reason: error.message })
      balancer.forgetImbalance()
      seen.unbalancedChecks = 0
    } finally {
      seen.isChecking = false
      seen.lastCheckMs = clock.monotonicMs()
    }
  }

  async #replaceGoneBrokers(seen: Observations): Promise<void> {
    const { balancer, clock, settings } = this.#deps
    const isGone = (id: number) =>
      this.#deps.image().brokers.get(id)?.fenced === true &&
      clock.monotonicMs() - (seen.brokers.get(id)?.sinceMs ?? Infinity) >= settings['balance.broker.timeout.ms']
    const brokerIds = [...seen.brokers.keys()].filter((id) => isGone(id) && needsMovesOff(this.#deps.image(), id))
    if (brokerIds.length === 0) return
    await balancer.plan({ kind: 'replace', brokerIds }, (plan) => {
      const isStillWanted = this.#seen === seen && settings['balance.mode'] === 'continuous' && brokerIds.every(isGone)
      return isStillWanted && this.#announce(plan, `brokers are gone (ids: ${brokerIds.join(', ')})`)
    })
  }

  async #spreadInternalTopics(seen: Observations): Promise<void> {
    await this.#deps.balancer.plan(
      { kind: 'spread' },
      (plan) => this.#seen === seen && this.#announce(plan, 'internal topics have several replicas on one host')
    )
  }

  /** Brokers often start or restart one after another, so plans wait until all of them have settled. */
  #isSettled({ brokers }: Observations): boolean {
    const settledMs = this.#deps.clock.monotonicMs() - this.#deps.settings['balance.interval.ms']
    return [...brokers.values()].every(({ sinceMs }) => sinceMs <= settledMs)
  }

  async #balance(seen: Observations): Promise<void> {
    const { balancer, settings } = this.#deps
    let served: readonly number[] = []
    await balancer.plan({ kind: 'balance' }, (plan) => {
      const mode = settings['balance.mode']
      if (this.#seen !== seen || !this.#isSettled(seen) || plan.pendingMoves > 0) return false
      forgetEstablished(seen, plan)
      const joined = [...seen.joined].filter((id) => isActive(this.#deps.image().brokers.get(id)))
      const isUnbalanced = plan.imbalance !== ''
      // A plan that skips partitions is incomplete, so it does not count as the balancing for a new broker.
      if (plan.skippedPartitions === 0 && (mode !== 'off' || !isUnbalanced)) served = joined
      seen.unbalancedChecks = isUnbalanced && mode === 'continuous' ? seen.unbalancedChecks + 1 : 0
      seen.balancedChecks = isUnbalanced ? 0 : seen.balancedChecks + 1
      if (seen.balancedChecks >= CONFIRMATIONS_MAX) seen.confirmations = CONFIRMATIONS_MIN
      if (mode !== 'off' && served.length > 0) {
        seen.unbalancedChecks = 0
        return this.#announce(plan, `brokers have joined (ids: ${served.join(', ')})`)
      }
      if (seen.unbalancedChecks < seen.confirmations) return false
      seen.unbalancedChecks = 0
      seen.confirmations = Math.min(2 * seen.confirmations, CONFIRMATIONS_MAX)
      return this.#announce(plan, plan.imbalance)
    })
    for (const id of served) seen.joined.delete(id)
  }

  /** Logs a plan that is about to be executed. Returns false if it has no moves. */
  #announce({ moves, copyBytes, durationMs, warnings }: ClusterPlan, reason: string): boolean {
    const { logger, metrics } = this.#deps
    if (moves.length === 0) return false
    logger.info('balancing automatically', { reason, moves: moves.length, copyBytes, durationMs })
    if (warnings.length > 0) logger.warn('automatic balancing may not finish', { reason: warnings[0]! })
    metrics.count('weir_balance_automatic_plans_total')
    return true
  }
}

/** An inherited broker counts as new only if it has less than half the average number of replicas. */
function forgetEstablished({ inherited, joined }: Observations, { brokers }: ClusterPlan): void {
  const mean = brokers.reduce((sum, { before }) => sum + before.replicas, 0) / brokers.length
  for (const { id, before } of brokers) if (inherited.has(id) && before.replicas >= mean / 2) joined.delete(id)
  inherited.clear()
}

function needsSpreading(image: MetadataImage): boolean {
  const isNeeded = needsSpreadingIn(image)
  return [...image.topics.values()].some((topic) => topic.partitions.some((state) => isNeeded(topic, state)))
}

function hasPendingMoves({ moveQueue, topics }: MetadataImage): boolean {
  return moveQueue.size > 0 || [...topics.values()].some(({ partitions }) => partitions.some(isReassigning))
}
