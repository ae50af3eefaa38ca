// A queue for tests, with its own topic and dead-letter topic.

import type { Job, NewTopic, QueueCounts, Weir } from '../../../../src/client/types.ts'
import { until } from '../../../support/ledger.ts'

export const WAIT_MS = 60_000

export class TestQueue {
  readonly group: string
  readonly topic: string
  readonly deadLetterTopic: string
  readonly #weir: Weir

  constructor(weir: Weir, group: string, topic = `${group}-jobs`, deadLetterTopic = `dlq.${group}`) {
    this.#weir = weir
    this.group = group
    this.topic = topic
    this.deadLetterTopic = deadLetterTopic
  }

  async create(topic: Partial<NewTopic> = {}, settings: Record<string, string> = {}): Promise<this> {
    const { admin } = this.#weir
    await admin.createTopic({
      ...(topic.assignment ? {} : { partitions: 1 }),
      ...topic,
      name: this.topic,
      ifNotExists: true
    })
    await admin.createTopic({ name: this.deadLetterTopic, partitions: 1, ifNotExists: true })
    const set = { 'errors.deadletterqueue.topic.name': this.deadLetterTopic, ...settings }
    await admin.alterConfigs({ scope: 'group', name: this.group }, { set })
    return this
  }

  /** Writes the numbers from `from` up to `from + count` as values, spread over the first `partitions` partitions. */
  async produce(count: number, { ageMs = 0, from = 0, partitions = 1 } = {}): Promise<void> {
    const producer = this.#weir.producer()
    const timestamp = Date.now() - ageMs
    await Promise.all(
      range(from, from + count).map((id) =>
        producer.send({ topic: this.topic, partition: id % partitions, value: String(id), timestamp })
      )
    )
    await producer.close()
  }

  /** Runs a worker until it has received `count` jobs and none is left to do. Returns their sorted numbers. */
  async work(count: number, handle: (id: number, job: Job) => void = () => undefined): Promise<number[]> {
    const ids: number[] = []
    const worker = this.#weir.worker({ group: this.group, topics: [this.topic], concurrency: 100 }, (job) => {
      ids.push(idOf(job))
      handle(idOf(job), job)
    })
    try {
      await until(() => Promise.resolve(ids.length >= count ? undefined : `${ids.length} of ${count} jobs`), WAIT_MS)
      await this.reaches({ ready: 0, inFlight: 0 })
    } finally {
      await worker.close()
    }
    await this.reaches({ workerCount: 0 })
    return ids.sort((a, b) => a - b)
  }

  /** Works off `count` jobs, rejects those that `isRejected` selects, and waits for their dead letters. */
  async reject(count: number, isRejected: (id: number) => boolean = () => true): Promise<void> {
    await this.work(count, (id, job) => isRejected(id) && job.reject('broken'))
    await this.reaches({ deadPending: 0 })
  }

  /** Waits until the queue's description has these values. */
  async reaches(
    expected: Partial<QueueCounts & { workerCount: number; unavailablePartitions: number }>
  ): Promise<void> {
    await until(async () => {
      const found = await this.#weir.admin
        .describeQueue(this.group)
        .catch((error: unknown) => ({ error: String(error) }))
      const isReached = Object.entries(expected).every(
        ([key, value]) => (found as Record<string, unknown>)[key] === value
      )
      return isReached ? undefined : `expected ${JSON.stringify(expected)}, got ${JSON.stringify(found)}`
    }, WAIT_MS)
  }
}

export function idOf({ value }: Pick<Job, 'value'>): number {
  return Number(Buffer.from(value ?? '').toString())
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index)
}
