// Probes the availability of a swarm simulation by writing to every partition twice per second. When writes keep
// failing, the prober also requests the cluster's health. All results are passed to `WriteProgress`, which checks them.
// The simulator never disconnects the prober from the cluster.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { replicationFactor } from '../../../../src/lib/metadata/reassignment.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { WriteProgress, type PartitionState, type Topology } from '../checkers/write-progress.ts'
import { KafkaResponseError } from '../group-coordinator-client.ts'
import { ProcessLifetime } from '../process-lifetime.ts'
import { KafkaConnections } from './kafka-connections.ts'
import { produceBatch } from './kafka-writers.ts'
import { UNCOMPRESSED_WRITER } from './records.ts'
import { connectProcess } from './sdk-process.ts'
import type { Swarm } from './swarm.ts'

const PROBE_EVERY_MS = 500
const PROBE_TIMEOUT_MS = 1_000
const RETRY_BACKOFF_MS = 100
/**
 * The time allowed for writes to resume. The prober adds the value of `replica.lag.time.max.ms`, because shrinking the
 * ISR can take that long.
 */
const RESUME_WITHIN_MS = 10_000
/** The errors caused by a topic setting or an ACL. They do not indicate that the partition is unavailable. */
const INTENDED_REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED
])
/** The health problems that are too minor to cause write failures. */
const MINOR_PROBLEMS: ReadonlySet<string> = new Set(['under-replicated', 'controller-behind', 'controller-down'])

export class Prober {
  readonly #swarm: Swarm
  readonly #withinMs: number
  readonly #progress = new Map<CommittedLog, WriteProgress>()
  /**
   * The current connectivity between nodes. It is defined only during the part of an outage in which no faults are
   * added or removed.
   */
  topology: Topology | undefined

  constructor(swarm: Swarm) {
    this.#swarm = swarm
    this.#withinMs = RESUME_WITHIN_MS + Number(swarm.plan.brokerConfig['replica.lag.time.max.ms'])
    swarm.recorder.onTopicsChanged = () => {
      for (const [log, progress] of this.#progress) {
        const state = this.#stateOf(log)
        if (state !== undefined) progress.replicasChanged(state)
      }
    }
  }

  /** True if writes to some partition are failing even though enough nodes are available. */
  get isWaiting(): boolean {
    return [...this.#progress.values()].some(({ isOverdue }) => isOverdue)
  }

  async run(): Promise<void> {
    const swarm = this.#swarm
    const { note, recorder, world } = swarm
    const weir = await connectProcess(swarm, new ProcessLifetime('monitor'), 2_000)
    const probing: Promise<void>[] = []
    while (swarm.isRunning) {
      for (const log of recorder.liveLogs) if (!this.#progress.has(log)) probing.push(this.#probe(log))
      const beganMs = world.nowMs
      if ([...this.#progress.values()].some((progress) => progress.needsHealthReport(beganMs))) {
        const report = await weir.admin.describeHealth().catch(note)
        world.note('monitor', 'health', report?.problems.map(({ code }) => code).join() ?? 'unknown')
        const isHealthy = report?.problems.every(({ code }) => MINOR_PROBLEMS.has(code)) === true
        const outcome = { beganMs, endedMs: world.nowMs, isHealthy }
        for (const progress of this.#progress.values()) progress.reported(outcome)
      }
      await world.sleep(PROBE_EVERY_MS)
    }
    await Promise.all([...probing, weir.close()])
  }

  async #probe(log: CommittedLog): Promise<void> {
    const swarm = this.#swarm
    const {
      plan: { script },
      world
    } = swarm
    const progress = new WriteProgress(log.name, (what) => {
      world.fail('progress', what)
    })
    const connections = new KafkaConnections(swarm, UNCOMPRESSED_WRITER, PROBE_TIMEOUT_MS)
    const random = script.randomFor(`probe ${log.name}`)
    this.#progress.set(log, progress)
    while (swarm.isRunning) {
      const beganMs = world.nowMs
      const endOffset = log.endOffset
      const isTaken = await this.#write(connections, log, random).then(
        () => true,
        (error: unknown) => {
          swarm.note(error)
          // Drop idle connections, because a stale connection to a restarted broker would fail the next write.
          connections.closeIdle()
          script.trace(`prober ${log.name}`, String(error))
          // Count log growth as progress, because on a slow link a record may be committed after its request timed out.
          return (
            log.endOffset > endOffset || (error instanceof KafkaResponseError && INTENDED_REJECTIONS.has(error.code))
          )
        }
      )
      const state = this.#stateOf(log)
      if (state === undefined) break
      const { topology } = this
      if (isTaken) progress.succeeded(state)
      else progress.failed({ beganMs, endedMs: world.nowMs }, state, topology && { topology, withinMs: this.#withinMs })
      const probedEnd = log.endOffset
      await world.sleep(Math.max(0, beganMs + PROBE_EVERY_MS - world.nowMs))
      // One outage can end and the next can begin between two failed probes.
      if (!isTaken && log.endOffset > probedEnd) progress.succeeded(this.#stateOf(log) ?? state)
    }
    this.#progress.delete(log)
  }

  /**
   * Writes one record. Retries once on NOT_LEADER_OR_FOLLOWER, because this client learns of a leader change before the
   * new leader does.
   */
  async #write(connections: KafkaConnections, log: CommittedLog, random: Random): Promise<void> {
    const write = () => produceBatch(this.#swarm, connections, { writer: UNCOMPRESSED_WRITER, log, random })
    try {
      await write()
    } catch (error) {
      if (!(error instanceof KafkaResponseError) || error.code !== ErrorCode.NOT_LEADER_OR_FOLLOWER) throw error
      await this.#swarm.world.sleep(RETRY_BACKOFF_MS)
      await write()
    }
  }

  #stateOf(log: CommittedLog): PartitionState | undefined {
    const state = this.#swarm.stateOf(log)
    if (state === undefined) return undefined
    const image = this.#swarm.cluster.image!
    const minIsr = topicSetting(image, log.identity.topicId, 'min.insync.replicas')
    // A draining broker does not join the ISR, because the operator has taken it out of service.
    const usable = state.replicas.filter((id) => state.isr.includes(id) || !image.brokers.get(id)?.draining)
    return {
      replicas: usable.map((id) => `b${id}`),
      isr: state.isr.map((id) => `b${id}`),
      minIsr: Math.min(minIsr, replicationFactor(state))
    }
  }
}
