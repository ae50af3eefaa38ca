// The client side of an incremental fetch session (KIP-227), in which idle partitions add nothing to a request or a
// response. If the source declines to create a session, every request lists all partitions.

import type { fetch } from '../../../../src/lib/kafka/messages/record-messages.ts'
import type { Sent } from '../../../../src/lib/kafka/schema.ts'

type FetchRequest = Sent<typeof fetch.request>

export interface FetchPosition {
  readonly topic: string
  readonly sourceTopicId: string
  readonly index: number
  readonly fetchOffset: number
  readonly sourceLeaderEpoch: number
}

const EPOCH_MAX = 2 ** 31 - 1

export class SourceSession<P extends FetchPosition> {
  /** The values that the source has for each partition of the session. */
  readonly #sent = new Map<P, { fetchOffset: number; currentLeaderEpoch: number }>()
  #id = 0
  #epoch = 0

  /** Returns the offset to which the current response for `position` refers. */
  offsetOf(position: P): number | undefined {
    return this.#sent.get(position)?.fetchOffset
  }

  /** Returns the fields of the request that fetches exactly `positions`. */
  next(
    positions: ReadonlySet<P>,
    partitionMaxBytes: number
  ): Pick<FetchRequest, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'> {
    let forgotten = [...this.#sent.keys()].filter((position) => !positions.has(position))
    // The source applies removals last, so one request cannot replace a partition.
    const names = new Set(forgotten.map(nameOf))
    if (names.size > 0 && [...positions].some((one) => !this.#sent.has(one) && names.has(nameOf(one)))) this.restart()
    if (this.#epoch === 0) {
      this.#sent.clear()
      forgotten = []
    }
    for (const position of forgotten) this.#sent.delete(position)
    const topics: { topic: string; topicId: string; partitions: FetchRequest['topics'][0]['partitions'][0][] }[] = []
    for (const position of positions) {
      const { fetchOffset, index, sourceLeaderEpoch: currentLeaderEpoch, sourceTopicId, topic } = position
      const sent = this.#sent.get(position)
      if (sent?.fetchOffset === fetchOffset && sent.currentLeaderEpoch === currentLeaderEpoch) continue
      const entry = { partition: index, fetchOffset, currentLeaderEpoch, partitionMaxBytes }
      this.#sent.set(position, entry)
      if (topics.at(-1)?.topic !== topic) topics.push({ topic, topicId: sourceTopicId, partitions: [] })
      topics.at(-1)!.partitions.push(entry)
    }
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics,
      forgottenTopicsData: forgotten.map(({ index, sourceTopicId, topic }) => ({
        topic,
        topicId: sourceTopicId,
        partitions: [index]
      }))
    }
  }

  /** Call it after a response without a top-level error. */
  accept(sessionId: number): void {
    this.#id = sessionId
    this.#epoch = sessionId === 0 ? 0 : (this.#epoch % EPOCH_MAX) + 1
  }

  /** Makes the next request replace the session, so that its response describes every partition. */
  restart(): void {
    this.#epoch = 0
  }
}

function nameOf({ index, topic }: FetchPosition): string {
  return `${topic}:${index}`
}
