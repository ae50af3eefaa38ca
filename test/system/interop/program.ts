// Runs a client program that implements test/system/interop/clients/README.md. The program reads one command per line,
// and responds with one line.

import { errorName, type ErrorName } from '../../../src/lib/base/error-code.ts'
import { LineProcess } from './line-process.ts'

const START = -2
const END = -1
const RESPONSE_TIMEOUT_MS = 90_000
const COPY_MS = 1_200_000
/** The shortest session timeout that Kafka allows by default. */
const SESSION_MS = 6_000
/** Special values for the start and end of a partition. They can be passed in place of an offset or a timestamp. */
export const LogPosition = { START, END } as const

export interface Header {
  readonly key: string
  readonly value: string | null
}

/** A record. Keys and values are base64-encoded. */
export interface ClientRecord {
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly Header[]
  readonly time: number
  /** Set only on consumed records. */
  readonly offset?: number
}

export type Codec = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

export interface ProduceCommand {
  readonly topic: string
  readonly partition?: number
  readonly acks?: -1 | 0 | 1
  readonly codec?: Codec
  readonly idempotent?: boolean
  readonly records: readonly ClientRecord[]
}

export interface ReadCommand {
  readonly topic: string
  readonly partition?: number
  readonly from: number
  readonly reset?: 'none' | 'earliest' | 'latest'
  readonly count: number
  readonly waitMs?: number
}

export interface JoinCommand {
  readonly group: string
  readonly topics: readonly string[]
  readonly reset?: 'earliest' | 'latest'
  readonly autoCommit?: boolean
  readonly cooperative?: boolean
  readonly protocol?: 'classic' | 'consumer'
  /** The group instance id, which makes the member static. */
  readonly instance?: string
  readonly sessionMs?: number
}

export interface PollResult {
  readonly records: readonly (ClientRecord & { readonly topic: string; readonly partition: number })[]
  /** The assigned partitions in the form `topic-0`, sorted. */
  readonly assigned: readonly string[]
  /** The number of partitions revoked from the member since it joined. */
  readonly revoked: number
}

export interface TransactCommand {
  readonly transactionalId: string
  readonly topic: string
  readonly records: readonly ClientRecord[]
  /** The consumer group for which the transaction commits `offset` on partition 0. */
  readonly group: string
  readonly offset: number
  /** True to commit the transaction, false to abort it. */
  readonly committed: boolean
}

export interface CopyCommand {
  readonly group: string
  readonly topic: string
  /** The output topic. */
  readonly to: string
  /** The transactional id. If it is null, records are copied without transactions, with at-least-once delivery. */
  readonly transactionalId: string | null
  readonly protocol: 'classic' | 'consumer'
  /** The session timeout. Applies only to the classic protocol. */
  readonly sessionMs: number
}

export interface Committed {
  readonly offset: number | null
  readonly metadata?: string
}

/** An error reported by a client program, with its Kafka error name. */
export class ClientError extends Error {
  readonly code: ErrorName

  constructor(code: ErrorName, message: string) {
    super(`${code}: ${message}`)
    this.code = code
  }
}

export type CommandResponse = { readonly ok: unknown } | { readonly error: number; readonly message: string }

export class ClientProgram {
  readonly #process: LineProcess

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#process = new LineProcess(command, args, env)
  }

  /** Waits for the program to start, by sending it an unknown command and waiting for the error response. */
  async ready(): Promise<void> {
    await this.#process.request(JSON.stringify({ op: 'unknown' }), RESPONSE_TIMEOUT_MS)
  }

  create(topic: string, partitions: number, replicas: number, configs: Readonly<Record<string, string>> = {}) {
    return this.#request({ op: 'create', topic, partitions, replicas, configs })
  }

  delete(topic: string) {
    return this.#request({ op: 'delete', topic })
  }
  grow(topic: string, partitions: number) {
    return this.#request({ op: 'grow', topic, partitions })
  }

  alter(topic: string, configs: Readonly<Record<string, string>>) {
    return this.#request({ op: 'alter', topic, configs })
  }

  async configs(topic: string) {
    return ((await this.#request({ op: 'configs', topic })) as { configs: Readonly<Record<string, string>> }).configs
  }

  /** Returns the number of brokers, and the partition count of each topic. */
  metadata() {
    return this.#request({ op: 'metadata' }) as Promise<{ brokers: number; topics: Readonly<Record<string, number>> }>
  }

  /** Produces records. Returns the offset of the first record, or null if the client did not receive an offset. */
  async produce(options: ProduceCommand) {
    const defaults = { op: 'produce', partition: 0, acks: -1, codec: 'none', idempotent: false }
    return ((await this.#request({ ...defaults, ...options })) as { offset: number | null }).offset
  }

  /** Writes records and an offset in one transaction, and then commits or aborts it. */
  async transact(options: TransactCommand): Promise<void> {
    await this.#request({ op: 'transact', partition: 0, ...options })
  }

  /** Reads up to `count` records from one partition. Returns fewer if `waitMs` expires first. */
  async read(options: ReadCommand) {
    const defaults = { op: 'read', partition: 0, reset: 'none', waitMs: 40_000 }
    return ((await this.#request({ ...defaults, ...options })) as { records: readonly ClientRecord[] }).records
  }

  /** Returns the first offset at or after the timestamp `at`, which may also be a `LogPosition`. */
  async offset(topic: string, at: number, partition = 0) {
    return ((await this.#request({ op: 'offset', topic, partition, at })) as { offset: number | null }).offset
  }

  /** Joins a consumer group. Partitions may be assigned later, during `poll`. */
  async join(options: JoinCommand): Promise<void> {
    await this.#request({
      op: 'join',
      reset: 'earliest',
      autoCommit: false,
      cooperative: false,
      protocol: 'classic',
      instance: null,
      sessionMs: SESSION_MS,
      ...options
    })
  }

  /** Polls for up to `count` records as a group member. Returns fewer if `waitMs` expires first. */
  poll(count: number, waitMs: number) {
    return this.#request({ op: 'poll', count, waitMs }) as Promise<PollResult>
  }

  commit(group: string, topic: string, partition: number, offset: number, metadata: string) {
    return this.#request({ op: 'commit', group, topic, partition, offset, metadata })
  }

  committed(group: string, topic: string, partition: number) {
    return this.#request({ op: 'committed', group, topic, partition }) as Promise<Committed>
  }

  /**
   * Copies records as a member of a group. The promise rejects on the first error that the client cannot recover from.
   */
  copy(settings: CopyCommand) {
    return this.#request({ op: 'copy', ...settings }, COPY_MS)
  }

  leave() {
    return this.#request({ op: 'leave' })
  }

  /** Kills the program and all of its descendants. */
  kill(): void {
    this.#process.kill()
  }

  /** Closes the program's input and waits for it to exit. */
  close(): Promise<void> {
    return this.#process.close()
  }

  async #request(command: object, timeoutMs = RESPONSE_TIMEOUT_MS): Promise<unknown> {
    const response = JSON.parse(await this.#process.request(JSON.stringify(command), timeoutMs)) as CommandResponse
    if ('ok' in response) return response.ok
    throw new ClientError(errorName(response.error), response.message)
  }
}
