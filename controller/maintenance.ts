// Runs the background tasks of the active controller: tracking broker sessions, fencing failed brokers, assigning the
// id of a new cluster, rebalancing leaders, and moving leadership away from disconnected brokers and faulty disks.

import { WeirError } from '../src/lib/base/error-code.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../src/lib/error-boundary.ts'
import type { MetadataDelta } from '../src/lib/metadata/delta.ts'
import type { NodeClock, Logger, Metrics } from '../src/lib/ports.ts'
import type { ActiveController } from './active-controller.ts'
import { AutoBalancer, type BalanceSettings } from './balancing/auto-balancer.ts'
import { Balancer } from './balancing/balancer.ts'
import { DeletedTopicExpiry } from './deleted-topic-expiry.ts'
import { BrokerSessions } from './failover/broker-sessions.ts'
import { LeaderReconciler } from './failover/leader-reconciler.ts'
import { observe, unfitBrokers } from './failover/observations.ts'
import type { Origin } from './history/events.ts'
import { IsrCleanup } from './failover/isr-cleanup.ts'
import { LeaderRecovery } from './failover/leader-recovery.ts'
import { LoadReports } from './balancing/load-reports.ts'
import { MoveScheduler } from './balancing/move-scheduler.ts'
import type { Command } from './state/commands.ts'
import type { Observations } from './state/leaders/facts.ts'
import { PreferredLeaderRebalancer } from './balancing/preferred-leader-rebalancer.ts'

export interface MaintenanceDependencies extends BoundaryDependencies {
  readonly clusterId: string
  /** A random id for the case that this controller forms the cluster. */
  readonly clusterUuid?: string
  readonly clock: NodeClock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly sessionTimeoutMs: number
  /**
   * If true, two more signals count as evidence that a broker has failed: the loss of its stream, and failure reports
   * from other brokers.
   */
  readonly fenceOnHints: boolean
  readonly graceMs: number
  /** Returns the value of move.max.concurrent. */
  concurrentMovesMax(): number
  /** Returns the value of leader.recovery.timeout.ms. */
  recoveryTimeoutMs(): number
  readonly rebalanceDelayMs: number
  readonly balanceSettings: BalanceSettings
  /** Returns the feature level at which a new cluster starts. */
  initialFeatureLevel(): number
  controller(): Pick<ActiveController, 'image' | 'isActive' | 'notController' | 'read' | 'submit'>
}

export class Maintenance {
  readonly sessions: BrokerSessions
  readonly loadReports: LoadReports
  readonly balancer: Balancer
  readonly leaderRecovery: LeaderRecovery
  readonly #autoBalancer: AutoBalancer
  readonly #deps: MaintenanceDependencies
  readonly #boundary: ErrorBoundary
  readonly #rebalancer: PreferredLeaderRebalancer
  readonly #reconciler: LeaderReconciler
  readonly #isrCleanup: IsrCleanup
  readonly #moves: MoveScheduler
  readonly #expiry: DeletedTopicExpiry
  /** The brokers for which a fence command is in flight. */
  readonly #fencing = new Set<number>()

  constructor(deps: MaintenanceDependencies) {
    const { clock, logger } = deps
    const timers = new ErrorBoundary(deps, { task: 'controller maintenance' })
    this.#deps = deps
    this.#boundary = timers
    this.leaderRecovery = new LeaderRecovery(deps)
    this.sessions = new BrokerSessions({
      clock,
      timers,
      logger,
      get sessionTimeoutMs() {
        return deps.sessionTimeoutMs
      },
      get hints() {
        return deps.fenceOnHints
      },
      get graceMs() {
        return deps.graceMs
      },
      expire: (brokerId, brokerEpoch, reason, origin) => {
        this.#fence(brokerId, brokerEpoch, reason, origin)
      },
      onHeartbeat: (brokerId, isResponsive) => {
        this.#isrCleanup.heartbeat(brokerId, isResponsive)
      }
    })
    this.#isrCleanup = new IsrCleanup({
      boundary: timers,
      clock,
      get sessionTimeoutMs() {
        return deps.sessionTimeoutMs
      },
      image: () => deps.controller().image,
      removeFencedPeers: (brokerId) => this.#submit({ kind: 'removeFencedPeers', brokerId })
    })
    const submit = (command: Command) => {
      timers.spawn(this.#submit(command))
    }
    this.#moves = new MoveScheduler({
      boundary: timers,
      metrics: deps.metrics,
      image: () => deps.controller().image,
      concurrentMax: () => deps.concurrentMovesMax(),
      fullBrokers: () => this.sessions.moves.lowOnSpace,
      submit
    })
    const image = () => deps.controller().image
    this.#expiry = new DeletedTopicExpiry({ clock, timers, image, submit })
    const { metrics, balanceSettings: settings } = deps
    const reports = (this.loadReports = new LoadReports({ timers, image }))
    const balancer = (this.balancer = new Balancer(deps, reports, () => this.sessions.limits()))
    this.#autoBalancer = new AutoBalancer({ boundary: timers, clock, logger, metrics, settings, balancer, image })
    this.#reconciler = new LeaderReconciler({
      boundary: timers,
      logger,
      image,
      observe: () => this.observe(),
      submit: (command) => this.#submit(command)
    })
    this.#rebalancer = new PreferredLeaderRebalancer({
      clock,
      timers,
      get delayMs() {
        return deps.rebalanceDelayMs
      },
      image: () => deps.controller().image,
      unfit: () => unfitBrokers(image(), this.sessions),
      rebalance: (brokers, max) => {
        submit({ kind: 'rebalanceLeaders', brokers, max })
      }
    })
  }

  observe(): Observations {
    return observe(this.#deps.controller().image, this.sessions)
  }

  /** Called when this controller becomes active. */
  start(): void {
    const { image } = this.#deps.controller()
    this.#deps.metrics.gauge('weir_controller_active', 1)
    this.sessions.start()
    this.#rebalancer.start()
    this.#reconciler.start()
    this.#autoBalancer.start()
    this.#expiry.schedule()
    this.#moves.metadataChanged(image.topics.keys())
    this.#isrCleanup.scheduleExcept([])
    for (const { id, epoch, fenced } of image.brokers.values()) {
      this.sessions.ensureSession(id, epoch)
      if (!fenced) continue
      // The broker is marked as fenced, but the previous controller may have committed only part of a fence or unfence
      // command. Submit a fence command to make the state consistent.
      this.#boundary.spawn(this.#submit({ kind: 'fenceBroker', brokerId: id, brokerEpoch: epoch, responsive: [] }))
    }
    if (image.clusterId !== '') return
    const featureLevel = this.#deps.initialFeatureLevel()
    const { clusterId, clusterUuid } = this.#deps
    this.#boundary.spawn(this.#submit({ kind: 'formCluster', clusterId, clusterUuid, featureLevel }))
  }

  /** Called when this controller stops being active. */
  stop(): void {
    this.#deps.metrics.gauge('weir_controller_active', 0)
    this.sessions.stop()
    this.#rebalancer.stop()
    this.#reconciler.stop()
    this.#autoBalancer.stop()
    this.loadReports.stop()
    this.leaderRecovery.stop()
    this.#moves.stop()
    this.#expiry.stop()
  }

  /** Keeps sessions in step with broker registrations. Called for each committed entry on the active controller. */
  committed(delta: MetadataDelta): void {
    this.leaderRecovery.committed(delta)
    this.#expiry.schedule()
    this.#moves.metadataChanged(delta.changedTopicIds)
    for (const id of delta.changedBrokers) {
      const broker = this.#deps.controller().image.brokers.get(id)
      if (broker === undefined) {
        this.sessions.removeSession(id)
        this.#isrCleanup.forget(id)
        continue
      }
      this.sessions.ensureSession(id, broker.epoch)
      if (broker.fenced) this.sessions.fenced(id)
    }
  }

  #fence(brokerId: number, brokerEpoch: number, reason: string, origin: Origin): void {
    const controller = this.#deps.controller()
    if (this.#fencing.has(brokerId) || controller.image.brokers.get(brokerId)?.fenced !== false) return
    this.#deps.logger.warn('fencing broker', { broker: brokerId, brokerEpoch, reason })
    this.#deps.metrics.count('weir_broker_fences_total')
    this.#fencing.add(brokerId)
    const responsive = this.sessions.responsive()
    this.#boundary.spawn(
      this.#submit({ kind: 'fenceBroker', brokerId, brokerEpoch, responsive }, origin).finally(() => {
        this.#fencing.delete(brokerId)
        this.#isrCleanup.scheduleExcept(responsive)
      })
    )
  }

  /** Submits a command, and resolves with false if it is rejected. The next periodic check then resubmits it. */
  async #submit(command: Command, origin?: Origin): Promise<boolean> {
    try {
      await this.#deps.controller().submit(command, '', origin)
      return true
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      this.#deps.logger.debug('maintenance command rejected', { code: error.name, reason: error.message })
      return false
    }
  }
}
