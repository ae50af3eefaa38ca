// Runs the steps of a script against one broker, using a unique name prefix, and returns their normalized outcomes.

import { deferred } from '../../src/base/async.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import type { KafkaClient } from '../support/kafka-client.ts'
import { pause } from '../support/ledger.ts'
import { Housekeeping } from './housekeeping.ts'
import { Normalizer } from './normalize.ts'
import { apiNamed, isStruct, toJson, type Outcome, type RequestStep, type Step, type Struct } from './script.ts'
import { connectAs } from './users.ts'

export interface Patience {
  /** How long to wait for a response. */
  readonly responseMs: number
  /** How long a `poll` step waits for its condition. */
  readonly pollMs: number
  /** The pause after a request that stays pending, and the initial pause between polls. */
  readonly quietMs: number
}

export const BRISK: Patience = { responseMs: 20_000, pollMs: 3_000, quietMs: 20 }
/** Longer timeouts and pauses, for confirming a difference that timing may have caused. */
export const PATIENT: Patience = { responseMs: 30_000, pollMs: 10_000, quietMs: 200 }

/** Returns true when polling can stop. If undefined, polling stops when two consecutive responses are equal. */
export type Condition = ((response: Struct) => boolean) | undefined

type Raw = Struct | 'connection closed'
interface Pending {
  readonly step: RequestStep
  readonly response: Promise<Raw>
  isAnswered: boolean
}

export class Player {
  readonly #address: string
  readonly #patience: Patience
  readonly #normalizer = new Normalizer()
  readonly #housekeeping = new Housekeeping((user) => this.#client(`${user}#housekeeping`), this.#normalizer)
  readonly #clients = new Map<string, KafkaClient>()
  readonly #pending = new Map<number, Pending>()

  constructor(address: string, patience: Patience) {
    this.#address = address
    this.#patience = patience
  }

  async play(step: Step, isSettled?: Condition): Promise<Outcome> {
    switch (step.kind) {
      case 'send':
        return this.#receive(step.id, await this.#start(step))
      case 'poll':
        return this.#poll(step, isSettled)
      case 'retry':
        return this.#poll(step, ({ errorCode }) => errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS)
      case 'receive': {
        const pending = this.#pending.get(step.of)
        return pending === undefined ? null : this.#receive(step.id, pending)
      }
      case 'start':
        this.#pending.set(step.id, await this.#start(step))
        break
      case 'tell':
        ;(await this.#client(step.connection)).tell(apiNamed(step.api), step.version, this.#normalizer.request(step))
        break
      case 'close':
        this.#disconnect(step.connection)
        break
      case 'sleep':
        await pause(step.ms)
    }
    await pause(this.#patience.quietMs)
    return null
  }

  /** True if the response to the `start` step with this id has arrived. */
  isAnswered(id: number): boolean {
    return this.#pending.get(id)?.isAnswered ?? false
  }

  async close(): Promise<void> {
    try {
      await this.#housekeeping.cleanUp()
    } finally {
      for (const client of this.#clients.values()) client.close()
    }
  }

  async #start(step: RequestStep): Promise<Pending> {
    const client = await this.#client(step.connection)
    const request = this.#normalizer.request(step)
    // The broker may have closed the connection already, and then `send` never settles.
    const sent = Promise.race([client.send(apiNamed(step.api), step.version, request), client.closed])
    const response = sent
      .catch(() => undefined)
      .then(async (received): Promise<Raw> => {
        if (isStruct(received)) {
          await this.#housekeeping.settle(step.api, request, received)
          return received
        }
        if (this.#clients.get(step.connection) === client) this.#disconnect(step.connection)
        return 'connection closed'
      })
      .finally(() => {
        pending.isAnswered = true
      })
    const pending: Pending = { step, response, isAnswered: false }
    return pending
  }

  async #receive(id: number, pending: Pending): Promise<Outcome> {
    const raw = await this.#await(pending)
    return typeof raw === 'string' ? raw : this.#normalizer.response(id, pending.step, raw)
  }

  async #await({ step, response }: Pending): Promise<Raw | 'no response'> {
    const late = deferred<'no response'>()
    const timer = setTimeout(() => {
      late.resolve('no response')
    }, this.#patience.responseMs)
    const raw = await Promise.race([response, late.promise]).finally(() => {
      clearTimeout(timer)
    })
    if (raw === 'no response') this.#disconnect(step.connection)
    return raw
  }

  async #poll(step: RequestStep, isSettled: Condition): Promise<Outcome> {
    const { pollMs, quietMs } = this.#patience
    const endMs = performance.now() + pollMs
    // Back off exponentially, because a condition that is never met would otherwise cost hundreds of requests.
    for (let previous = '', pauseMs = quietMs; ; await pause(pauseMs), pauseMs *= 1.5) {
      const isLast = performance.now() > endMs
      const raw = await this.#await(await this.#start(step))
      if (typeof raw === 'string') return raw
      const response = this.#normalizer.preview(step.id, step, raw)
      const text = toJson(response)
      if (isLast || (isSettled?.(response) ?? text === previous)) return this.#normalizer.response(step.id, step, raw)
      previous = text
    }
  }

  async #client(connection: string): Promise<KafkaClient> {
    const client = this.#clients.get(connection) ?? (await connectAs(this.#address, connection.split('#')[0]!))
    this.#clients.set(connection, client)
    return client
  }

  #disconnect(connection: string): void {
    this.#clients.get(connection)?.close()
    this.#clients.delete(connection)
  }
}
