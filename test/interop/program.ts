// Runs a client program that implements test/interop/clients/README.md: it reads one command per line and answers with one
// line.

import { errorName, type ErrorName } from '../../src/base/error-code.ts'
import { LineProcess } from './line-process.ts'

const START = -2
const END = -1
const ANSWER_MS = 90_000
const COPY_MS = 1_200_000
/** The shortest session that Kafka allows by default. */
const SESSION_MS = 6_000
/** Places to read from, beside offsets, and times to ask offsets for, beside milliseconds. */
export const Place = { START, END } as const

export interface Header {
  readonly key: string
  readonly value: string | null
}

/** Keys and values are bytes in base64. */
export interface Rec {
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly Header[]
  readonly time: number
  /** Of records that were read. */
  readonly offset?: number
}

export type Codec = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

export interface Produce {
  readonly topic: string
  readonly partition?: number
  readonly acks?: -1 | 0 | 1
  readonly codec?: Codec
  readonly idempotent?: boolean
  readonly records: readonly Rec[]
}

export interface Read {
  readonly topic: string
  readonly partition?: number
  readonly from: number
  readonly reset?: 'none' | 'earliest' | 'latest'
  readonly count: number
  readonly waitMs?: number
}

export interface Join {
  readonly group: string
  readonly topics: readonly string[]
  readonly reset?: 'earliest' | 'latest'
  readonly autoCommit?: boolean
  readonly cooperative?: boolean
  readonly protocol?: 'classic' | 'consumer'
  /** Makes it a static member. */
  readonly instance?: string
  readonly sessionMs?: number
}

export interface Polled {
  readonly records: readonly (Rec & { readonly topic: string; readonly partition: number })[]
  /** `topic-0`, sorted. */
  readonly assigned: readonly string[]
  /** How many partitions it has given up since it joined. */
  readonly revoked: number
}

export interface Transact {
  readonly transactionalId: string
  readonly topic: string
  readonly records: readonly Rec[]
  /** What the group commits for partition 0 in the same transaction. */
  readonly group: string
  readonly offset: number
  /** Otherwise it is aborted. */
  readonly committed: boolean
}

export interface Copy {
  readonly group: string
  readonly topic: string
  /** The output topic. */
  readonly to: string
  /** With null it copies at least once, without transactions. */
  readonly transactionalId: string | null
  readonly protocol: 'classic' | 'consumer'
  /** Of the classic protocol. */
  readonly sessionMs: number
}

export interface Committed {
  readonly offset: number | null
  readonly metadata?: string
}

/** What a client says went wrong, by Kafka's name for it. */
export class ClientError extends Error {
  readonly code: ErrorName

  constructor(code: ErrorName, message: string) {
    super(`${code}: ${message}`)
    this.code = code
  }
}

type Answer = { readonly ok: unknown } | { readonly error: number; readonly message: string }

export class Program {
  readonly #process: LineProcess

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#process = new LineProcess(command, args, env)
  }

  /** Resolves when it has started: it answers a command that it does not know, with an error. */
  async ready(): Promise<void> {
    await this.#process.ask(JSON.stringify({ op: 'unknown' }), ANSWER_MS)
  }

  create(topic: string, partitions: number, replicas: number, configs: Readonly<Record<string, string>> = {}) {
    return this.#ask({ op: 'create', topic, partitions, replicas, configs })
  }

  delete(topic: string) {
    return this.#ask({ op: 'delete', topic })
  }
  grow(topic: string, partitions: number) {
    return this.#ask({ op: 'grow', topic, partitions })
  }

  alter(topic: string, configs: Readonly<Record<string, string>>) {
    return this.#ask({ op: 'alter', topic, configs })
  }

  async configs(topic: string) {
    return ((await this.#ask({ op: 'configs', topic })) as { configs: Readonly<Record<string, string>> }).configs
  }

  /** How many brokers there are, and how many partitions each topic has. */
  metadata() {
    return this.#ask({ op: 'metadata' }) as Promise<{ brokers: number; topics: Readonly<Record<string, number>> }>
  }

  /** The offset of the first record, or null if the client was told none. */
  async produce(wanted: Produce) {
    const defaults = { op: 'produce', partition: 0, acks: -1, codec: 'none', idempotent: false }
    return ((await this.#ask({ ...defaults, ...wanted })) as { offset: number | null }).offset
  }

  /** Writes records and an offset in one transaction, and ends it. */
  async transact(wanted: Transact): Promise<void> {
    await this.#ask({ op: 'transact', partition: 0, ...wanted })
  }

  /** Up to `count` records; fewer when `waitMs` were not enough. */
  async read(wanted: Read) {
    const defaults = { op: 'read', partition: 0, reset: 'none', waitMs: 40_000 }
    return ((await this.#ask({ ...defaults, ...wanted })) as { records: readonly Rec[] }).records
  }

  /** The first offset at or after a time, or at a Place. */
  async offset(topic: string, at: number, partition = 0) {
    return ((await this.#ask({ op: 'offset', topic, partition, at })) as { offset: number | null }).offset
  }

  /** Makes it a member of a group. It may get its partitions later, while it polls. */
  async join(wanted: Join): Promise<void> {
    await this.#ask({
      op: 'join',
      reset: 'earliest',
      autoCommit: false,
      cooperative: false,
      protocol: 'classic',
      instance: null,
      sessionMs: SESSION_MS,
      ...wanted
    })
  }

  /** Up to `count` records; fewer when `waitMs` were not enough. */
  poll(count: number, waitMs: number) {
    return this.#ask({ op: 'poll', count, waitMs }) as Promise<Polled>
  }

  commit(group: string, topic: string, partition: number, offset: number, metadata: string) {
    return this.#ask({ op: 'commit', group, topic, partition, offset, metadata })
  }

  committed(group: string, topic: string, partition: number) {
    return this.#ask({ op: 'committed', group, topic, partition }) as Promise<Committed>
  }

  /** Copies records as a member of a group, and rejects with the first error that the client does not recover from. */
  copy(settings: Copy) {
    return this.#ask({ op: 'copy', ...settings }, COPY_MS)
  }

  leave() {
    return this.#ask({ op: 'leave' })
  }

  /** Ends it at once, with all that it started. */
  kill(): void {
    this.#process.kill()
  }

  /** Ends the program by closing its input. */
  close(): Promise<void> {
    return this.#process.close()
  }

  async #ask(command: object, timeoutMs = ANSWER_MS): Promise<unknown> {
    const answer = JSON.parse(await this.#process.ask(JSON.stringify(command), timeoutMs)) as Answer
    if ('ok' in answer) return answer.ok
    throw new ClientError(errorName(answer.error), answer.message)
  }
}
