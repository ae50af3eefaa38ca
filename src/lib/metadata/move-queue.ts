// The queue of moves: reassignments that have been accepted but not started.
//
// A move leaves the queue when it is canceled, when its partition's replica list changes (normally because the move
// starts), when its topic is deleted, or when one of its target brokers is unregistered. A partition therefore never has
// both a queued move and a reassignment in progress.

import type { MetadataRecord, QueuedMove } from './records.ts'

/** The queued moves in order of arrival, keyed by `moveKey`. */
export type MoveQueue = ReadonlyMap<string, QueuedMove>

export function moveKey(topicId: string, partition: number): string {
  return `${topicId}/${partition}`
}

export function queuedMoveOf(
  { moveQueue }: { readonly moveQueue: MoveQueue },
  topicId: string,
  partition: number
): QueuedMove | undefined {
  return moveQueue.size === 0 ? undefined : moveQueue.get(moveKey(topicId, partition))
}

/** Returns the records that rebuild the queue, in queue order. */
export function* moveQueueRecords(queue: MoveQueue): Generator<MetadataRecord> {
  for (const move of queue.values()) yield { kind: 'queueMove', ...move }
}

/** The changes that one `MetadataDelta` makes to the queue. The queue is copied on the first change. */
export class MoveQueueDraft {
  readonly #base: MoveQueue
  #changed: Map<string, QueuedMove> | undefined

  constructor(base: MoveQueue) {
    this.#base = base
  }

  add({ topicId, partition, replicas }: QueuedMove): void {
    this.#writable().set(moveKey(topicId, partition), { topicId, partition, replicas })
  }

  remove(topicId: string, partition: number): void {
    if (queuedMoveOf({ moveQueue: this.queue }, topicId, partition) === undefined) return
    this.#writable().delete(moveKey(topicId, partition))
  }

  removeTopic(topicId: string, partitionCount: number): void {
    for (let partition = 0; partition < partitionCount; partition++) this.remove(topicId, partition)
  }

  removeTarget(brokerId: number): void {
    for (const [key, { replicas }] of this.queue) if (replicas.includes(brokerId)) this.#writable().delete(key)
  }

  get queue(): MoveQueue {
    return this.#changed ?? this.#base
  }

  #writable(): Map<string, QueuedMove> {
    this.#changed ??= new Map(this.#base)
    return this.#changed
  }
}
