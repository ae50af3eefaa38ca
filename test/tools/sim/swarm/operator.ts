// What all admin operations of a swarm simulation share: retries, temporary changes, and reassignments.

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import type { Admin, ConfigResource, TopicPartition } from '../../../../src/client/types.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { DEAD_JOBS_TOPIC, isReservedName } from '../../../../src/lib/metadata/topic-name.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { TopicPlan } from '../plan.ts'
import type { Feature } from './features.ts'
import type { Swarm } from './swarm.ts'

const MOVED_WITHIN_MS = 15_000
const RETRIES_WITHIN_MS = 60_000

export interface OperationStep {
  readonly topic: TopicPlan
  readonly random: Random
  readonly trace: (what: string) => void
}

export type Operation = readonly [feature: Feature, meanIntervalMs: number, run: (step: OperationStep) => Promise<void>]

export interface OperationGroup {
  readonly operations: readonly Operation[]
  /** Runs once the cluster has recovered from the faults, while the clients are still catching up. */
  afterFaults?(): Promise<void>
  /** Checks the outcome of the operations, once the faults are healed and the clients are closed. */
  checkAtEnd?(): Promise<void>
}

export interface Move extends TopicPartition {
  readonly replicas: readonly number[]
}

export class Operator {
  readonly swarm: Swarm
  readonly admin: Admin
  readonly #undoCommands: (() => Promise<unknown>)[] = []

  constructor(swarm: Swarm, admin: Admin) {
    this.swarm = swarm
    this.admin = admin
  }

  /**
   * Runs `command`, which undoes a change, and runs it again after the faults are healed. The second run is needed
   * because a change that timed out may still take effect later.
   */
  undo(command: () => Promise<unknown>): Promise<void> {
    this.#undoCommands.push(command)
    return this.retryUntilSuccess(command)
  }

  async repeatUndoCommands(): Promise<void> {
    for (const command of this.#undoCommands) await this.retryUntilSuccess(command)
  }

  /** Retries a command that the rest of the run depends on. */
  async retryUntilSuccess(command: () => Promise<unknown>, everyMs = 500): Promise<void> {
    const { note, world } = this.swarm
    let failure: unknown
    const succeeds = () =>
      command().then(
        () => true,
        (error: unknown) => {
          note((failure = error))
          return false
        }
      )
    if (await world.until(succeeds, RETRIES_WITHIN_MS, everyMs)) return
    world.fail('liveness', `an admin command keeps failing: ${String(failure)}`)
  }

  /** Tries to apply settings, calls `during` with whether that is known to have succeeded, and unsets them again. */
  async withSettings(
    resource: ConfigResource,
    set: Readonly<Record<string, string>>,
    during: (isApplied: boolean) => Promise<void>
  ): Promise<void> {
    const { admin, swarm } = this
    const isApplied = await admin.alterConfigs(resource, { set }).then(() => true, swarm.note)
    await during(isApplied === true).catch(swarm.note)
    await this.undo(() =>
      admin
        .alterConfigs(resource, { unset: Object.keys(set) })
        .catch(ignoring('UNKNOWN_TOPIC_OR_PARTITION', 'BROKER_ID_NOT_REGISTERED'))
    )
  }

  /** Reassigns partitions. Once a newly added replica has joined the ISR, marks `feature` as used in this run. */
  async move(feature: Feature, moves: readonly Move[], options?: { readonly queue: boolean }): Promise<void> {
    const { cluster } = this.swarm
    for (const { partition, replicas, topic } of moves) {
      const state = () => topicByName(cluster.image!, topic)?.partitions[partition]
      const added = replicas.filter((id) => state()?.replicas.includes(id) === false)
      if (added.length > 0) this.usedOnce(feature, topic, () => added.some((id) => state()?.isr.includes(id)))
    }
    await this.admin.movePartitions(moves, options)
  }

  /** Marks `feature` as used on `topic` if `hasMoved` soon becomes true. An internal topic stands for all topics. */
  usedOnce(feature: Feature, topic: string, hasMoved: () => boolean): void {
    const { swarm } = this
    void swarm.world.until(hasMoved, MOVED_WITHIN_MS, 500).then((isMet) => {
      if (isMet) swarm.used(feature, isReservedName(topic) || topic === DEAD_JOBS_TOPIC ? undefined : topic)
    })
  }
}

/** Returns a rejection handler that rethrows every error except a `WeirError` with one of these names. */
export function ignoring(...names: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof WeirError) || !names.includes(error.name)) throw error
  }
}

export const ignoreUnknownTopic = ignoring('UNKNOWN_TOPIC_OR_PARTITION')

export function movesText(moves: readonly Move[]): string {
  return moves.map(({ partition, replicas, topic }) => `${topic}-${partition}→${replicas.join()}`).join(' ')
}
