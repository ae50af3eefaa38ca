// Asks every coordinator which queues read a topic. The logs of one cleanup check share the requests.

import { SerialQueue, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { DelayingQueue } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { DELETED_QUEUES } from '../../../group/share/deleted-queues.ts'
import type { Partition } from '../../../replica/partition.ts'
import { mayHaveLostQueues } from '../state-losses.ts'

export interface QueueTableDependencies extends Pick<Ports, 'clock' | 'timers'> {
  readonly brokerCalls: BrokerCalls
  image(): MetadataImage
}

type QueuesByTopic = ReadonlyMap<string, readonly DelayingQueue[]>

export const CALLER = { principal: NODE, timeoutMs: 2_000 }

export class QueueTable {
  readonly #deps: QueueTableDependencies
  readonly #rounds = new SerialQueue()
  /** The round that has not sent its requests yet. */
  #next: { readonly topicIds: Set<string>; readonly result: Promise<QueuesByTopic | undefined> } | undefined
  #retryAtMs = -Infinity

  constructor(deps: QueueTableDependencies) {
    this.#deps = deps
  }

  /** Resolves with the queues as of a time after this call, or with undefined if some may be missing. */
  async queuesOf(topicId: string): Promise<readonly DelayingQueue[] | undefined> {
    this.#next ??= { topicIds: new Set(), result: this.#rounds.run(() => this.#fetch()) }
    this.#next.topicIds.add(topicId)
    const byTopic = await this.#next.result
    return byTopic && (byTopic.get(topicId) ?? [])
  }

  async #fetch(): Promise<QueuesByTopic | undefined> {
    const { brokerCalls, clock, timers } = this.#deps
    await yieldToEventLoop(timers)
    const topicIds = [...this.#next!.topicIds]
    this.#next = undefined
    const startMs = clock.monotonicMs()
    if (startMs < this.#retryAtMs) return undefined
    const shards = coordinatorTopic(this.#deps.image(), OFFSETS_TOPIC)?.partitions ?? []
    const byLeader = groupByKey([...shards.keys()], (index) => shards[index]!.leader)
    const responses = await Promise.all(
      Array.from(byLeader, ([leader, offsetsPartitions]) =>
        brokerCalls.call(leader, methods.replica.listDelayingQueues, { offsetsPartitions, topicIds }, CALLER)
      )
    ).catch(ignoreFault)
    // Nothing else protects a forgotten queue until this broker's metadata shows the loss.
    const knowsLoss = mayHaveLostQueues(this.#deps.image())
    if (responses?.every(({ hasOpenLoss, hasPositions }) => hasPositions && (knowsLoss || !hasOpenLoss)) === true) {
      return groupByKey(
        responses.flatMap(({ queues }) => queues),
        ({ topicId }) => topicId
      )
    }
    // Pause for as long as the failure took, so that logs that ask in turn do not each wait for a timeout.
    this.#retryAtMs = 2 * clock.monotonicMs() - startMs
    return undefined
  }
}

export function ignoreFault(error: unknown): undefined {
  if (!(error instanceof WeirError)) throw error
}

export function isReader({ group, letters }: DelayingQueue): boolean {
  return letters.length === 0 && group !== DELETED_QUEUES
}

/** After an unclean election, new jobs may have taken the offsets of finished ones. */
export function finishedEndOf({ index, log }: Partition, { positions }: DelayingQueue): number {
  const { firstOffset = 0, leaderEpoch = -1 } = positions[index] ?? {}
  return Math.min(firstOffset, log.epochs.endOffsetFor(leaderEpoch)?.endOffset ?? log.logEndOffset)
}

/** Returns the offset before which a deleted queue has finished the jobs. */
export function deletedQueuesEnd(replica: Partition, listed: readonly DelayingQueue[]): number {
  const deleted = listed.filter(({ group }) => group === DELETED_QUEUES)
  return Math.max(0, ...deleted.map((queue) => finishedEndOf(replica, queue)))
}
