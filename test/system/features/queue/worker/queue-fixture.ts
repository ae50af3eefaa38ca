// Creates a queue of its own for each test of workers, and opens raw `Queues.Work` streams.

import { afterEach } from 'mocha'

import type {
  ActiveJob,
  ConsumedRecord,
  JobHandler,
  JobSettlement,
  Weir,
  Worker,
  WorkerOptions
} from '../../../../../src/client/types.ts'
import type { MessageStream, Network } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { Job, JobClaim, WorkOpen, WorkRequest, WorkResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { until } from '../../../../support/ledger.ts'

const WAIT_MS = 60_000

export interface QueueOptions {
  readonly values?: readonly string[]
  readonly partitions?: number
  /** The brokers of every partition, with the leader first. */
  readonly replicas?: readonly number[]
  /** Group settings. */
  readonly settings?: Readonly<Record<string, string>>
}

export interface TestQueue {
  /** The name of both the topic and the group. */
  readonly name: string
  /** The settlements of all workers. */
  readonly settled: JobSettlement[]
  /** Sends the values to the partitions in turn. */
  send(values: readonly string[]): Promise<void>
  work(handler: JobHandler<ActiveJob>, options?: Partial<WorkerOptions>): Worker
  /** Waits for `count` confirmed accepts, and resolves with the values of all of them. */
  accepted(count: number): Promise<readonly string[]>
  deadLetters(count: number): Promise<readonly ConsumedRecord[]>
}

export function text(bytes: Uint8Array | null | undefined): string {
  return Buffer.from(bytes ?? []).toString()
}

export function header(record: ConsumedRecord, key: string): string {
  return text(record.headers.find((one) => one.key === key)?.value)
}

export function claimOf({ id, lockId = 0, offset, partition, topic }: Job): JobClaim {
  return { id, topic, partition, offset, lockId }
}

export function numbers(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => String(index))
}

export function waitFor(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
  return until(async () => ((await isMet()) ? undefined : `expected ${what}`), WAIT_MS)
}

/** Registers a hook that stops the workers after each test, and returns a function that creates a queue. */
export function useQueues(connection: () => Weir): (options?: QueueOptions) => Promise<TestQueue> {
  let queues = 0
  let stop = new AbortController()
  afterEach(() => {
    stop.abort()
    stop = new AbortController()
  })
  return async ({ partitions = 1, replicas, settings = {}, values = [] } = {}) => {
    const weir = connection()
    const name = `queue-${++queues}`
    const dead = `${name}-dead`
    const assignment = replicas && Array.from({ length: partitions }, () => replicas)
    await weir.admin.createTopic(assignment === undefined ? { name, partitions } : { name, assignment })
    await weir.admin.createTopic({ name: dead, partitions: 1 })
    await weir.admin.alterConfigs(
      { scope: 'group', name },
      { set: { 'errors.deadletterqueue.topic.name': dead, ...settings } }
    )
    const settled: JobSettlement[] = []
    const queue: TestQueue = {
      name,
      settled,
      send: async (some) => {
        await using producer = weir.producer()
        await Promise.all(some.map((value, at) => producer.send({ topic: name, partition: at % partitions, value })))
      },
      work: (handler, options) =>
        weir.worker(
          { topics: [name], group: name, signal: stop.signal, onSettled: (one) => void settled.push(one), ...options },
          handler
        ),
      accepted: async (count) => {
        const accepts = () => settled.filter(({ error, outcome }) => outcome === 'accept' && error === undefined)
        await waitFor(`${count} accepted jobs`, () => accepts().length >= count)
        return accepts().map(({ job }) => text(job.value))
      },
      deadLetters: async (count) => {
        await using consumer = weir.consumer({ topics: [dead], from: 'start' })
        const letters: ConsumedRecord[] = []
        await waitFor(`${count} dead letters`, async () => letters.push(...(await consumer.poll(20))) >= count)
        return letters
      }
    }
    await queue.send(values)
    return queue
  }
}

/** A `Queues.Work` stream over gRPC, as a client in another language would open it. */
export class RawWorker implements Disposable {
  readonly responses: WorkResponse[] = []
  readonly #peer: ReturnType<Network['dial']>
  readonly #stream: MessageStream<WorkRequest, WorkResponse>
  isClosed = false

  constructor(address: string, open?: Partial<WorkOpen>, options: Parameters<typeof grpcNetwork>[0] = {}) {
    this.#peer = grpcNetwork({ ...options, direct: new Map() }).dial(address)
    this.#stream = this.#peer.open(methods.queues.work)
    this.#stream.handle({
      message: (response) => void this.responses.push(response),
      close: () => {
        this.isClosed = true
      }
    })
    const defaults = {
      group: '',
      topics: [],
      claims: [],
      clientId: '',
      memberId: '',
      heartbeats: false,
      maxResponseBytes: 0
    }
    if (open !== undefined) this.send({ open: { ...defaults, ...open } })
  }

  send(request: Partial<WorkRequest>): void {
    this.#stream.send({ open: null, settle: [], ...request })
  }

  all<Field extends 'confirmed' | 'failed' | 'jobs' | 'lost' | 'warnings'>(
    field: Field
  ): WorkResponse[Field][number][] {
    return this.responses.flatMap((response): readonly WorkResponse[Field][number][] => response[field])
  }

  async jobs(count: number): Promise<readonly Job[]> {
    await waitFor(`${count} jobs`, () => this.all('jobs').length >= count)
    return this.all('jobs')
  }

  /** Half-closes the stream, and resolves when the broker has left the group and ended it. */
  async end(): Promise<void> {
    this.#stream.end()
    await waitFor('the end of the stream', () => this.isClosed)
  }

  /** Resolves with the name and message of the error that ends the stream. */
  async error(): Promise<string> {
    await waitFor('the end of the stream', () => this.isClosed)
    const status = this.responses.at(-1)?.status
    return `${status?.name}: ${status?.message}`
  }

  [Symbol.dispose](): void {
    this.#peer.close()
  }
}
