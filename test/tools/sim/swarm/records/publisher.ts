// A client of `Records.Publish` that sends each attempt to any broker. It retries, replays and abandons calls, and
// sometimes sends a used token with other records. A proxy delays some attempts until later calls have been made.

import { decodeToken, encodeToken, EPOCH_MAX } from '../../../../../broker/features/records/publish/producer-token.ts'
import { valueOf, WeirError, type ErrorName } from '../../../../../src/lib/base/error-code.ts'
import type { PublishRequest, PublishResponse, WireRecord } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { PublishHistory, type PublishedCall } from '../../checkers/publish-history.ts'
import { contentOf, drawContent, PUBLISHER } from '../records.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import { ThinClient } from './thin-client.ts'

const NO_TOKEN = new Uint8Array(0)
const FOREIGN_TOKEN = 'INVALID_PRODUCER_ID_MAPPING'
const STALE_TOKEN = 'INVALID_PRODUCER_EPOCH'
/** A token also expires if its batch size exceeds the topic's new limit. */
const TOO_LARGE: ReadonlySet<ErrorName> = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'UNKNOWN_PRODUCER_ID'])
/** The smallest segment, which limits the size of a batch, holds only one record of this size. */
const LARGE_VALUE_BYTES = 520
const REMEMBERED_CALLS = 4

/** Runs one publisher for each topic. */
export async function publishRecords(swarm: Swarm): Promise<void> {
  const history = new PublishHistory(swarm.recorder.logs, swarm.has('added partitions'), (what) => swarm.fail(what))
  await Promise.all(
    swarm.topics.map((topic, at) => new Publisher(new ThinClient(swarm, `${PUBLISHER}${at + 1}`), topic, history).run())
  )
  await swarm.world.until(() => swarm.isStopping, Infinity, 500)
  history.check()
}

class Publisher {
  readonly #client: ThinClient
  readonly #topic: string
  readonly #history: PublishHistory
  /** The latest requests, whose tokens are used. */
  readonly #earlier: PublishRequest[] = []
  /** The attempts that timed out in the proxy, and have not reached a broker yet. */
  readonly #delayed: PublishRequest[] = []
  #chain = {}

  constructor(client: ThinClient, topic: string, history: PublishHistory) {
    this.#client = client
    this.#topic = topic
    this.#history = history
  }

  /** Resolves when a call that began after the faults has succeeded. */
  async run(): Promise<void> {
    const client = this.#client
    const { name, random, swarm } = client
    swarm.goals.set(name, () => `${name} has not published since the faults`)
    let token = await this.#renew(NO_TOKEN)
    for (let isDone = false; !isDone;) {
      await swarm.world.sleep(random.below(1_500))
      const isLast = !swarm.isRunning
      const request = this.#drawRequest(client.isOnceIn(4) ? this.#nearLastEpoch(token) : token)
      this.#history.sending(callOf(request), this.#chain)
      const isDelayed = client.isOnceIn(5)
      let response = isDelayed && !client.isOnceIn(4) ? undefined : await this.#complete(request)
      if (response !== undefined && client.isOnceIn(2)) await this.#deliverDelayed()
      if (isDelayed) this.#delayed.push(request)
      if (response !== undefined && client.isOnceIn(4)) {
        await swarm.world.sleep(random.below(pick(random, [100, 100, 4_000])))
        response = (await this.#complete(request)) ?? response
      }
      if (this.#earlier.push(request) > REMEMBERED_CALLS) this.#earlier.shift()
      if (client.isOnceIn(4)) await this.#reuseToken(pick(random, [request, pick(random, this.#earlier)]))
      token = response?.producerToken ?? (await this.#renew(request.producerToken))
      isDone = isLast && response !== undefined
    }
    await this.#deliverDelayed()
    swarm.goals.delete(name)
  }

  /** Stands for thousands of calls that went to no partition, such as renewals. */
  #nearLastEpoch(bytes: Uint8Array): Uint8Array {
    const token = valueOf(decodeToken(bytes))
    return encodeToken({ ...token, epoch: Math.max(token.epoch, EPOCH_MAX - this.#client.random.below(3)) })
  }

  async #deliverDelayed(): Promise<void> {
    for (const request of this.#delayed.splice(0)) {
      this.#client.trace('has a delayed attempt delivered')
      await this.#attempt(request, true)
    }
  }

  async #renew(token: Uint8Array): Promise<Uint8Array> {
    for (let producerToken = token; ;) {
      const result = await this.#attempt({ topic: this.#topic, records: [], producerToken })
      if (typeof result === 'object') return result.producerToken
      if (result !== FOREIGN_TOKEN) continue
      producerToken = NO_TOKEN
      this.#chain = {}
    }
  }

  /** Repeats a request until it succeeds. Returns undefined if the client abandons it. */
  async #complete(request: PublishRequest): Promise<PublishResponse | undefined> {
    for (;;) {
      const result = await this.#attempt(request)
      if (typeof result === 'object') return result
      if (result === undefined ? this.#client.isOnceIn(12) : !this.#client.isOnceIn(2)) return undefined
    }
  }

  /** Sends an earlier request again, or its token with other records. Those often have the same keys. */
  async #reuseToken(earlier: PublishRequest): Promise<void> {
    const kind = pick(this.#client.random, ['same request', 'same keys', 'same keys', 'other keys'])
    let request = kind === 'other keys' ? this.#drawRequest(earlier.producerToken) : earlier
    if (kind === 'same keys') {
      const records = earlier.records.map((record) => ({ ...record, headers: this.#drawRecord().headers }))
      request = { ...earlier, records }
    }
    if (request !== earlier) this.#history.sending(callOf(request), {})
    this.#client.trace(`reuses a token with the ${kind}`)
    await this.#attempt(request, true)
  }

  /** Returns the response, the name of a final error, or undefined after a retriable error. */
  async #attempt(request: PublishRequest, isStale = false): Promise<PublishResponse | ErrorName | undefined> {
    const client = this.#client
    const { random, swarm } = client
    const call = callOf(request)
    const broker = client.pickBroker()
    // After a short timeout, the next attempt overlaps with this one.
    const timeoutMs = client.isOnceIn(4) ? 1 + random.below(Math.ceil(4 * swarm.plan.latencyMs[1]) + 10) : 3_000
    client.trace(`publishes [${call.records.map(({ id }) => id).join()}] through ${broker.address} in ${timeoutMs} ms`)
    this.#history.attempting(call)
    try {
      const response = await broker.call(methods.records.publish, request, timeoutMs)
      client.trace(`stored [${response.positions.map(({ offset, partition }) => `${partition}@${offset}`).join()}]`)
      this.#history.succeeded(call, response.positions)
      if (call.records.length > 0) swarm.used('thin clients', this.#topic)
      return response
    } catch (error) {
      if (error instanceof WeirError && error.metadata !== undefined) this.#history.failed(call, error.metadata)
      const result = client.checkFailure(error, ({ name }) => (name === STALE_TOKEN ? isStale : this.#hasCause(name)))
      await swarm.world.sleep(random.below(pick(random, [5, 400])))
      return result
    }
  }

  #hasCause(error: ErrorName): boolean {
    const { swarm } = this.#client
    if (error === FOREIGN_TOKEN) return swarm.reusesTopicNames
    if (error === 'INVALID_TIMESTAMP') return swarm.has('extreme settings')
    const mayLowerLimit = swarm.has('extreme settings') || swarm.has('changed settings') || swarm.has('topic defaults')
    return TOO_LARGE.has(error) && mayLowerLimit
  }

  #drawRequest(producerToken: Uint8Array): PublishRequest {
    const client = this.#client
    const isLarge = client.isOnceIn(10)
    const length = isLarge ? 4 + client.random.below(14) : 1 + client.random.below(3)
    return {
      topic: this.#topic,
      records: Array.from({ length }, () => this.#drawRecord(isLarge)),
      producerToken,
      partition: client.isOnceIn(10) ? 0 : undefined
    }
  }

  #drawRecord(isLarge = false): WireRecord {
    const { name, random, swarm } = this.#client
    const id = swarm.writes.add(name)
    const { headers, key, value } = drawContent(id, swarm.world.nowMs, random)
    // Compacted topics and the checkers of an ordered queue need keys.
    const isKeyless = value !== null && !swarm.has('compaction') && !swarm.has('queues') && random.below(4) === 0
    return {
      key: isKeyless ? undefined : key,
      value: isLarge ? Buffer.from(id.padEnd(LARGE_VALUE_BYTES, '.')) : (value ?? undefined),
      headers,
      timestamp: 0,
      offset: 0
    }
  }
}

function callOf({ partition, records }: PublishRequest): PublishedCall {
  return { partition, records: records.map(contentOf) }
}
