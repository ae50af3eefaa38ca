// Runs all invariant checkers after every event.

import type { ActiveController } from '../../../../controller/active-controller.ts'
import { eligibleOf, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { RaftEnvelope } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { SimCluster } from '../cluster.ts'
import { FeatureLevels } from './feature-levels.ts'
import { MetadataHistories } from './metadata-histories.ts'
import { MetadataImages } from './metadata-images.ts'
import { MetadataSanity } from './metadata-sanity.ts'
import { ProducerLogs } from './producer-logs.ts'
import { RaftSafety } from './raft-safety.ts'
import { Replication } from './replication.ts'
import { findFalseVerdict } from './verdicts.ts'

export class ClusterCheckers {
  readonly raft: RaftSafety
  readonly images: MetadataImages
  readonly metadata: MetadataSanity
  readonly replication: Replication
  readonly #histories: MetadataHistories
  readonly #producers: ProducerLogs
  readonly #cluster: SimCluster
  readonly #observedControllers = new WeakSet<ActiveController>()
  #stableTerm: number | undefined
  #traced: MetadataImage | undefined

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.raft = new RaftSafety(cluster.observed)
    this.images = new MetadataImages(cluster.observed)
    this.#histories = new MetadataHistories(cluster.world)
    this.metadata = new MetadataSanity(cluster.observed)
    this.replication = new Replication(cluster.observed, cluster.recoveryTimeoutMs)
    this.#producers = new ProducerLogs(cluster.world, this.replication)
    const levels = new FeatureLevels(cluster.observed)
    // Another cluster in the same world has checkers of its own.
    const { onMessage } = cluster.network
    const { onSettled } = cluster.world
    cluster.network.onMessage = (host, path, message) => {
      onMessage?.(host, path, message)
      if (isRepeated(message, cluster.image?.requests)) {
        cluster.world.coverage.reached('a completed request is retried')
      }
      const node = cluster.machines.get(host)
      if (node !== undefined) levels.checkSent(node, path)
      if (node?.kind === 'controller' && path === methods.raft.exchange.path) {
        this.raft.checkSent(node, message as RaftEnvelope)
      }
    }
    cluster.world.onSettled = (name) => {
      const node = cluster.machines.get(name)
      if (node === undefined) return onSettled?.(name)
      if (node.kind === 'broker') {
        this.replication.check(node)
        levels.checkBroker(node)
        this.#producers.check(node, node.broker?.replicas.partitions() ?? [])
        if (node.broker !== undefined) this.images.check(node, node.broker.metadata.image)
      } else {
        if (node.controller !== undefined) this.#observeEntries(node.controller.controller)
        this.raft.check(node)
        levels.checkController(node)
        if (node.controller !== undefined) this.images.check(node, node.controller.controller.image)
        if (node.controller !== undefined) this.#histories.check(name, node.controller.controller)
        this.#tracePartitions()
        this.metadata.check()
        this.replication.checkIsrMembers()
      }
    }
  }

  /** Adds the committed changes of partitions to the diagram, but not to the trace hash. */
  #tracePartitions(): void {
    const { image, prefix, world } = this.#cluster
    const before = this.#traced
    this.#traced = image
    if (image === undefined || image.topics === before?.topics) return
    for (const { id, name, partitions } of image.topics.values()) {
      for (const [index, state] of partitions.entries()) {
        const { isr, leader, leaderEpoch, partitionEpoch, replicas } = state
        if (before?.topics.get(id)?.partitions[index]?.partitionEpoch === partitionEpoch) continue
        const members = `isr=${isr.join()} eligible=${eligibleOf(state).join()} replicas=${replicas.join()}`
        world.trace.keep(
          world.nowMs,
          `${prefix}quorum`,
          `${name}-${index}`,
          `leader=${leader} epoch=${leaderEpoch} ${members}`
        )
      }
    }
  }

  /** Lets the replication checker see the images between the entries that a controller applies within one event. */
  #observeEntries(controller: ActiveController): void {
    if (this.#observedControllers.has(controller)) return
    this.#observedControllers.add(controller)
    const apply = controller.committed.bind(controller)
    controller.committed = (entries) => {
      for (const entry of entries) {
        const before = controller.image
        apply([entry])
        this.replication.recordRemovedReplicas(before, controller.image)
      }
    }
  }

  /** A description of the nodes that lag behind the latest committed metadata, or undefined if none do. */
  get behind(): string | undefined {
    const { image, nodes } = this.#cluster
    const late = nodes.flatMap(({ name, broker, controller }) => {
      const offset = (broker?.metadata.image ?? controller?.controller.image)?.offset
      return offset === image?.offset ? [] : [`${name} is at ${offset}`]
    })
    return late.length === 0 ? undefined : `${late.join(', ')} of ${image?.offset}`
  }

  /** Treats any controller election after this call as a violation. */
  forbidElections(): void {
    this.#stableTerm = this.#term
  }

  get #term(): number {
    return Math.max(...this.#cluster.controllers.map(({ controller }) => controller?.driver.raft.term ?? 0))
  }

  /** Checks the verdicts that must be true even if the cluster has not recovered. */
  checkVerdicts(): void {
    const { brokers, image, world } = this.#cluster
    const problem = image && findFalseVerdict({ image, brokers, losses: this.replication.losses })
    if (problem !== undefined) world.fail('verdicts', problem)
  }

  /** Runs the final checks. The cluster must be idle. */
  checkAtEnd(): void {
    this.#producers.checkAtEnd()
    this.checkVerdicts()
    const { brokers, world } = this.#cluster
    if (this.replication.losses.exemptions.size === 0 && brokers.some(({ disk }) => disk.wasDamaged))
      world.coverage.reached('a seed with a damaged disk needs no exemption')
    if (this.#stableTerm !== undefined && this.#term !== this.#stableTerm) {
      this.#cluster.world.fail('liveness', `unexpected controller election in term ${this.#term} with no fault active`)
    }
    for (const node of this.#cluster.nodes) {
      const image = node.broker?.metadata.image ?? node.controller?.controller.image
      if (image !== undefined && image.offset >= 0) this.images.check(node, image, true)
      if (node.controller !== undefined) this.#histories.check(node.name, node.controller.controller, true)
    }
  }
}

function isRepeated(message: unknown, settled: ReadonlyMap<string, unknown> | undefined): boolean {
  const { requestId } = message as { readonly requestId?: string }
  return requestId !== undefined && settled?.has(requestId) === true
}
