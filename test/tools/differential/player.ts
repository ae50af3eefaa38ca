// Runs a script against one broker and returns the normalized outcome of each step. Each run uses a unique prefix for
// resource names.

import { deferred } from '../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import type { KafkaClient } from '../../support/kafka-client.ts'
import { pause } from '../../support/ledger.ts'
import { Housekeeping } from './housekeeping.ts'
import { Normalizer } from './normalize.ts'
import {
  apiNamed,
  isStruct,
  toJson,
  type StepOutcome,
  type RequestStep,
  type ScriptStep,
  type Struct
} from './script.ts'
import { connectAs } from './users.ts'

export interface PlayerTimeouts {
  /** How long to wait for a response. */
  readonly responseMs: number
  /** How long a `poll` step waits for its condition. */
  readonly pollMs: number
  /** How long to pause after sending a request that stays pending. This is also the initial pause between polls. */
  readonly quietMs: number
}

export const DEFAULT_TIMEOUTS: PlayerTimeouts = { responseMs: 20_000, pollMs: 3_000, quietMs: 20 }
/** Longer timeouts and pauses, used to check that a difference was not caused by timing. */
export const LONG_TIMEOUTS: PlayerTimeouts = { responseMs: 30_000, pollMs: 10_000, quietMs: 200 }

/** Returns true when polling can stop. If undefined, polling stops when two consecutive responses are equal. */
export type PollCondition = ((response: Struct) => boolean) | undefined

type RawResponse = Struct | 'connection closed'
interface InFlightRequest {
  readonly step: RequestStep
  readonly response: Promise<RawResponse>
  hasResponse: boolean
}

export class Player {
  readonly #address: string
  readonly #timeouts: PlayerTimeouts
  readonly #normalizer = new Normalizer()
  readonly #housekeeping = new Housekeeping((user) => this.#client(`${user}#housekeeping`), this.#normalizer)
  readonly #clients = new Map<string, KafkaClient>()
  readonly #pending = new Map<number, InFlightRequest>()

  constructor(address: string, timeouts: PlayerTimeouts) {
    this.#address = address
    this.#timeouts = timeouts
  }

  async play(step: ScriptStep, isSettled?: PollCondition): Promise<StepOutcome> {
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
    await pause(this.#timeouts.quietMs)
    return null
  }

  /** True if the response to the `start` step with this id has arrived. */
  hasResponse(id: number): boolean {
    return this.#pending.get(id)?.hasResponse ?? false
  }

  async close(): Promise<void> {
    try {
      await this.#housekeeping.cleanUp()
    } finally {
      for (const client of this.#clients.values()) client.close()
    }
  }

  async #start(step: RequestStep): Promise<InFlightRequest> {
    const client = await this.#client(step.connection)
    const request = this.#normalizer.request(step)
    // The broker may have closed the connection already, and then `send` never settles.
    const sent = Promise.race([client.send(apiNamed(step.api), step.version, request), client.closed])
    const response = sent
      .catch(() => undefined)
      .then(async (received): Promise<RawResponse> => {
        if (isStruct(received)) {
          await this.#housekeeping.settle(step.api, request, received)
          return received
        }
        if (this.#clients.get(step.connection) === client) this.#disconnect(step.connection)
        return 'connection closed'
      })
      .finally(() => {
        pending.hasResponse = true
      })
    const pending: InFlightRequest = { step, response, hasResponse: false }
    return pending
  }

  async #receive(id: number, pending: InFlightRequest): Promise<StepOutcome> {
    const raw = await this.#await(pending)
    return typeof raw === 'string' ? raw : this.#normalizer.response(id, pending.step, raw)
  }

  async #await({ step, response }: InFlightRequest): Promise<RawResponse | 'no response'> {
    const late = deferred<'no response'>()
    const timer = setTimeout(() => {
      late.resolve('no response')
    }, this.#timeouts.responseMs)
    const raw = await Promise.race([response, late.promise]).finally(() => {
      clearTimeout(timer)
    })
    if (raw === 'no response') this.#disconnect(step.connection)
    return raw
  }

  async #poll(step: RequestStep, isSettled: PollCondition): Promise<StepOutcome> {
    const { pollMs, quietMs } = this.#timeouts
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
