// One process that applies records in a handover seed: its host, its distance from the cluster, and its handler.

import { deferred } from '../../../../src/lib/base/async.ts'
import type { ClientPorts } from '../../../../src/client/types.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { KeyVersion } from '../checkers/applied-order.ts'
import type { SimNode } from '../sim-node.ts'
import { pick } from '../swarm/swarm-plan.ts'
import { drawHandlerTimes } from './handover-plan.ts'
import type { Handover } from './handover.ts'

/** A handler that takes longer explains why a new member waits. */
const SLOW_MS = 1_000
const ASSIGNED_WITHIN_MS = 5_000
/** An upper bound for a round trip, including the jitter of both directions. */
export const ROUND_TRIP_MS_MAX = 400

export interface KeyedRecord {
  readonly key?: Uint8Array | null | undefined
  readonly value?: Uint8Array | null | undefined
}

export function versionOf({ key, value }: KeyedRecord): KeyVersion {
  return { key: Buffer.from(key!).toString(), version: Number(Buffer.from(value!).toString()) }
}

export class Member {
  readonly handover: Handover
  readonly name: string
  readonly random: Random
  readonly ports: ClientPorts
  /** The brokers that the client is configured with. */
  readonly brokers: readonly SimNode[]
  isLeaving = false
  /** Set by clients that are told their assignment. */
  hasPartitions = false
  readonly #signal = deferred<void>()
  readonly #handlerTimes: Generator<number, never>
  #busyMs = 0
  #busyUntilMs = 0

  constructor(handover: Handover, name: string, random: Random) {
    const { cluster, plan } = handover
    this.handover = handover
    this.name = name
    this.random = random
    this.ports = cluster.clientPorts(name)
    this.brokers = random.below(3) === 0 ? [pick(random, cluster.brokers)] : cluster.brokers
    this.#handlerTimes = drawHandlerTimes(plan, random.fork('pace'))
    const latencyMs = pick(random, [0.2, 0.2, 10, 90])
    for (const node of cluster.nodes) cluster.network.links.setDistance(name, node.name, latencyMs)
    this.trace(`knows ${this.brokers.map((node) => node.name).join()}, ${latencyMs} ms away`)
  }

  /** Resolves when the process is asked to exit. */
  get signaled(): Promise<void> {
    return this.#signal.promise
  }

  /** The time that the process has spent in its handlers, if it runs one at a time. */
  get busyMs(): number {
    return this.#busyMs - Math.max(0, this.#busyUntilMs - this.handover.world.nowMs)
  }

  signal(): void {
    this.trace('gets SIGTERM')
    this.isLeaving = true
    this.#signal.resolve()
  }

  trace(what: string): void {
    this.handover.world.note(this.name, what)
  }

  /** Runs the handler, which cannot be interrupted. The record is applied when it finishes. */
  async apply(record: KeyedRecord): Promise<void> {
    const { handover } = this
    const { world } = handover
    const update = versionOf(record)
    const ms = handover.isActive ? this.#handlerTimes.next().value : 0.01
    if (ms > SLOW_MS) {
      this.trace(`needs ${ms.toFixed(0)} ms for version ${update.version} of ${update.key}`)
      handover.delayFor(ms)
    }
    if (ms > 60_000) world.coverage.reached('handover: a handler takes minutes')
    this.#busyMs += ms
    this.#busyUntilMs = world.nowMs + ms
    await world.sleep(ms)
    handover.plan.script.trace(`${this.name} applies`, `${update.version} of ${update.key}`)
    // The next owner may be faster than the status that ends an overdue stream.
    if (handover.order.isStale(update)) for (const stream of handover.openStreams) stream.excuseOverdue()
    handover.order.apply(this.name, update)
    handover.applied++
  }

  /** Checks that the member is assigned a partition soon after the last documented reason for a delay (H5). */
  async expectPartitions(): Promise<void> {
    const { handover } = this
    const { world } = handover
    const isDone = () => this.hasPartitions || this.isLeaving
    await world.until(() => isDone() || world.nowMs > handover.delayedUntilMs + ASSIGNED_WITHIN_MS, Infinity, 250)
    if (!isDone()) handover.complain(`H5: a new member has no partition after ${ASSIGNED_WITHIN_MS} ms: ${this.name}`)
  }
}
