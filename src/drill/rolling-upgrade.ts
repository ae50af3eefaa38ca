// The trial of the `rolling-upgrade` drill. It takes a cluster of an older release through an upgrade, a rollback, a
// second upgrade and the finalization. Nodes are restarted in random order, and are killed along the way.

import { sleep } from '../lib/base/async.ts'
import { ErrorCode, WeirError } from '../lib/base/error-code.ts'
import { RELEASE_VERSION } from '../lib/base/release.ts'
import { isQuorumInSync } from '../client/admin/health-assessment.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import type { GapTracker } from './gap-tracker.ts'
import { until, untilSteady } from './polling.ts'

/** A topic that is created and deleted at each step, so that each release reads metadata that the other has written. */
const SCRATCH_TOPIC = 'drill-scratch'
/** One in this many nodes is stopped with SIGKILL, so that the other release has to recover its data directory. */
const KILL_ONE_IN = 3
/** The pause before each check of the cluster's state. A check sends requests to every node. */
const CHECK_INTERVAL_MS = 100

export type Release = 'older' | 'current'

export interface UpgradableNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** Stops the node with `signal` and starts it with `release`. Resolves when it is ready. */
  restart(signal: 'SIGKILL' | 'SIGTERM', release: Release): Promise<void>
}

export interface UpgradeVerdict {
  /** The number of times that a node was restarted with the other release. */
  readonly switches: number
  /** The number of times that a node was killed with SIGKILL. */
  readonly kills: number
  /** The number of trials that ended with a higher feature level. */
  readonly finalized: number
  /** The number of times that finalization was accepted although a node ran the older release. */
  readonly finalizedEarly: number
}

export interface UpgradeDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  /** All nodes of the cluster. They must be running the older release. */
  readonly nodes: readonly UpgradableNode[]
  /** The partitions that the workload writes to. */
  readonly partitions: readonly number[]
  readonly ackGaps: GapTracker
}

export class UpgradeDrill {
  readonly #deps: UpgradeDrillDependencies
  readonly #releases: Map<UpgradableNode, Release>
  readonly verdict = { switches: 0, kills: 0, finalized: 0, finalizedEarly: 0 } satisfies UpgradeVerdict

  constructor(deps: UpgradeDrillDependencies) {
    this.#deps = deps
    this.#releases = new Map(deps.nodes.map((node) => [node, 'older']))
  }

  /** Resolves with the longest time, in milliseconds, for which a partition acknowledged no records. */
  async runTrial(random: Random): Promise<number> {
    const { ackGaps, clock, partitions } = this.#deps
    ackGaps.watch(partitions, clock.monotonicMs())
    for (const release of ['current', 'older', 'current'] as const) await this.#rollTo(release, random)
    await this.#finalize()
    await this.#restart(this.#anyNode(random), 'SIGKILL')
    await untilSteady(this.#deps, partitions, (partition) => ackGaps.lastMs(partition), clock.monotonicMs())
    return ackGaps.longestMs(clock.monotonicMs())
  }

  async #rollTo(release: Release, random: Random): Promise<void> {
    const { admin } = this.#deps.weir
    const waiting = [...this.#deps.nodes]
    const crashWhenLeft = 1 + random.below(waiting.length - 1)
    while (waiting.length > 0) {
      const [node] = waiting.splice(random.below(waiting.length), 1)
      await admin.createTopic({ name: SCRATCH_TOPIC, partitions: 1, replicationFactor: 3 })
      this.#releases.set(node!, release)
      this.verdict.switches++
      await this.#restart(node!, random.below(KILL_ONE_IN) === 0 ? 'SIGKILL' : 'SIGTERM')
      await admin.deleteTopic(SCRATCH_TOPIC)
      if (waiting.length === crashWhenLeft) await this.#restart(this.#anyNode(random), 'SIGKILL')
      if (waiting.length > 0) await this.#attemptEarlyFinalization()
    }
  }

  async #attemptEarlyFinalization(): Promise<void> {
    try {
      // Only validate, because the rest of the trial could not run after a finalization.
      await this.#deps.weir.admin.finalizeUpgrade({ validateOnly: true })
      this.verdict.finalizedEarly++
    } catch (error) {
      const expected = [ErrorCode.INVALID_UPDATE_VERSION, ErrorCode.UNSUPPORTED_VERSION]
      if (!(error instanceof WeirError && expected.includes(error.code))) throw error
    }
  }

  /** Kills the active controller while it is asked to finalize, and then finalizes again, as an operator would. */
  async #finalize(): Promise<void> {
    const { nodes, weir } = this.#deps
    const before = await weir.admin.describeUpgrade()
    const { leaderId } = await weir.admin.describeQuorum()
    const interrupted = weir.admin.finalizeUpgrade().catch((error: unknown) => {
      if (!(error instanceof WeirError)) throw error
    })
    await Promise.all([
      interrupted,
      this.#restart(nodes.find(({ kind, id }) => kind === 'controller' && id === leaderId)!, 'SIGKILL')
    ])
    await weir.admin.finalizeUpgrade()
    const after = await weir.admin.describeUpgrade()
    if (after.state === 'finalized' && after.featureLevel > before.featureLevel) this.verdict.finalized++
  }

  #anyNode(random: Random): UpgradableNode {
    const { nodes } = this.#deps
    return nodes[random.below(nodes.length)]!
  }

  async #restart(node: UpgradableNode, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (signal === 'SIGKILL') this.verdict.kills++
    await node.restart(signal, this.#releases.get(node)!)
    await until(this.#deps, `the cluster to recover after the restart of ${node.kind} ${node.id}`, () =>
      this.#isRecovered()
    )
  }

  /** True if all replicas and controllers are in sync, and every node reports the release that it was started with. */
  async #isRecovered(): Promise<boolean> {
    await sleep(this.#deps.timers, CHECK_INTERVAL_MS)
    const { admin } = this.#deps.weir
    const cluster = await admin.describeCluster()
    if (cluster.health.underReplicated > 0 || cluster.health.leaderless > 0) return false
    if (!isQuorumInSync(cluster, await admin.describeQuorum())) return false
    const { nodes } = await admin.describeUpgrade()
    return [...this.#releases].every(([{ kind, id }, release]) => {
      const version = nodes.find((node) => node.kind === kind && node.id === id)?.version
      return version !== undefined && (version === RELEASE_VERSION) === (release === 'current')
    })
  }
}
