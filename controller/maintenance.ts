// Background work of the active controller: keeps a session for every broker, fences failed brokers, gives a new
// cluster its id, balances leaderships, and moves them away from brokers that cannot reach each other.

import { WeirError } from '../src/base/error-code.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../src/error-boundary.ts'
import type { MetadataDelta } from '../src/metadata/delta.ts'
import type { Clock, Logger, Metrics } from '../src/ports.ts'
import type { ActiveController } from './active-controller.ts'
import { BrokerSessions } from './broker-sessions.ts'
import { DisconnectionMonitor } from './disconnection-monitor.ts'
import { IsrCleanup } from './isr-cleanup.ts'
import type { Command } from './state/commands.ts'
import { PreferredLeaderRebalancer } from './preferred-leader-rebalancer.ts'

export interface MaintenanceDependencies extends BoundaryDependencies {
  readonly clusterId: string
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly sessionTimeoutMs: number
  /** Whether a lost stream and reports of other brokers are hints that a broker failed. */
  readonly fenceOnHints: boolean
  readonly graceMs: number
  readonly rebalanceDelayMs: number
  controller(): Pick<ActiveController, 'image' | 'submit'>
}

export class Maintenance {
  readonly sessions: BrokerSessions
  readonly #deps: MaintenanceDependencies
  readonly #boundary: ErrorBoundary
  readonly #rebalancer: PreferredLeaderRebalancer
  readonly #disconnections: DisconnectionMonitor
  readonly #isrCleanup: IsrCleanup
  /** Brokers for which a fence command is under way. */
  readonly #fencing = new Set<number>()

  constructor(deps: MaintenanceDependencies) {
    const { clock, logger, sessionTimeoutMs, fenceOnHints, graceMs, rebalanceDelayMs } = deps
    const timers = new ErrorBoundary(deps, { task: 'controller maintenance' })
    this.#deps = deps
    this.#boundary = timers
    this.sessions = new BrokerSessions({
      clock,
      timers,
      logger,
      sessionTimeoutMs,
      hints: fenceOnHints,
      graceMs,
      expire: (brokerId, brokerEpoch, reason) => {
        this.#fence(brokerId, brokerEpoch, reason)
      },
      onHeartbeat: (brokerId, isResponsive) => {
        this.#isrCleanup.heartbeat(brokerId, isResponsive)
      }
    })
    this.#isrCleanup = new IsrCleanup({
      boundary: timers,
      clock,
      sessionTimeoutMs,
      image: () => deps.controller().image,
      removeFencedPeers: (brokerId) => this.#submit({ kind: 'removeFencedPeers', brokerId })
    })
    const submit = (command: Command) => {
      timers.spawn(this.#submit(command))
    }
    this.#disconnections = new DisconnectionMonitor({
      boundary: timers,
      logger,
      image: () => deps.controller().image,
      reportedBy: (brokerId) => this.sessions.disconnectedPeers(brokerId),
      avoid: (disconnections) => this.#submit({ kind: 'avoidDisconnections', disconnections })
    })
    this.#rebalancer = new PreferredLeaderRebalancer({
      clock,
      timers,
      delayMs: rebalanceDelayMs,
      image: () => deps.controller().image,
      disconnected: () => this.#disconnections.current().keys(),
      fullFor: (ms) => this.sessions.fullFor(ms),
      fullWithin: (ms) => this.sessions.fullWithin(ms),
      leaveFullBrokers: (full, notTo) => {
        submit({ kind: 'leaveFullBrokers', full, notTo })
      },
      damaged: () =>
        [...deps.controller().image.brokers.keys()].flatMap((brokerId) =>
          this.sessions.damaged(brokerId).map((range) => ({ brokerId, ...range }))
        ),
      leaveDamagedReplicas: (damaged) => {
        submit({ kind: 'leaveDamagedReplicas', damaged })
      },
      rebalance: (brokers, max) => {
        submit({ kind: 'rebalanceLeaders', brokers, max })
      }
    })
  }

  /** Called when this controller becomes active. */
  begin(): void {
    const { image } = this.#deps.controller()
    this.#deps.metrics.gauge('weir_controller_active', 1)
    this.sessions.begin()
    this.#rebalancer.begin()
    this.#disconnections.begin()
    this.#isrCleanup.scheduleExcept([])
    for (const { id, epoch, fenced } of image.brokers.values()) {
      this.sessions.started(id, epoch)
      if (!fenced) continue
      // The previous controller may have committed only some of the entries that fence or unfence this broker.
      this.#boundary.spawn(this.#submit({ kind: 'fenceBroker', brokerId: id, brokerEpoch: epoch, responsive: [] }))
    }
    if (image.clusterId !== '') return
    this.#boundary.spawn(this.#submit({ kind: 'formCluster', clusterId: this.#deps.clusterId }))
  }

  /** Called when it stops being active. */
  end(): void {
    this.#deps.metrics.gauge('weir_controller_active', 0)
    this.sessions.end()
    this.#rebalancer.end()
    this.#disconnections.end()
  }

  /** Called for each committed entry while this controller is active. Sessions follow the registrations of brokers. */
  committed(delta: MetadataDelta): void {
    for (const id of delta.changedBrokers) {
      const broker = this.#deps.controller().image.brokers.get(id)
      if (broker === undefined) {
        this.sessions.ended(id)
        this.#isrCleanup.forget(id)
        continue
      }
      this.sessions.started(id, broker.epoch)
      if (broker.fenced) this.sessions.fenced(id)
    }
  }

  #fence(brokerId: number, brokerEpoch: number, reason: string): void {
    const controller = this.#deps.controller()
    if (this.#fencing.has(brokerId) || controller.image.brokers.get(brokerId)?.fenced !== false) return
    this.#deps.logger.warn('broker is fenced', { broker: brokerId, brokerEpoch, reason })
    this.#deps.metrics.count('weir_broker_fences_total')
    this.#fencing.add(brokerId)
    const responsive = this.sessions.responsive()
    this.#boundary.spawn(
      this.#submit({ kind: 'fenceBroker', brokerId, brokerEpoch, responsive }).finally(() => {
        this.#fencing.delete(brokerId)
        this.#isrCleanup.scheduleExcept(responsive)
      })
    )
  }

  /** Resolves with false when the command is refused. It is submitted again by the next check. */
  async #submit(command: Command): Promise<boolean> {
    try {
      await this.#deps.controller().submit(command)
      return true
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      this.#deps.logger.debug('own decision not taken', { code: error.name, reason: error.message })
      return false
    }
  }
}
