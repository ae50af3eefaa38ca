// The API that generators use to send requests to Kafka. Every call becomes a step of a script, which is later replayed
// against Weir.
//
// Responses are normalized: lists are sorted and error messages are removed. Generated ids, generations and member
// epochs are replaced by placeholder values, called symbols. A generator must not do arithmetic on a symbol, because
// the result would not map to any value that a broker has issued.

import type { Api } from '../../../src/lib/kafka/api.ts'
import { NO_UUID, type Received, type Sent, type Shape } from '../../../src/lib/kafka/schema.ts'
import { Dice } from './dice.ts'
import { callsOf, structsIn } from './difference-patterns.ts'
import { DEFAULT_TIMEOUTS, Player, type PollCondition } from './player.ts'
import {
  isStruct,
  OWN,
  type Exchange,
  type StepOutcome,
  type Recording,
  type RequestKind,
  type ScriptStep,
  type Struct
} from './script.ts'

const PRODUCE_IDS_FROM = 13
import type { UNAUTHENTICATED, User } from './users.ts'

export interface Generator {
  readonly name: string
  /** The relative probability that a seed selects this generator. */
  readonly weight: number
  readonly run: (conversation: Conversation) => Promise<void>
}

/** A request that is awaiting its response. Its connection must not be used until `response` has resolved. */
export interface PendingRequest<Response> {
  /** True if Kafka has responded. The value depends on timing, so read it only after `poll`. */
  readonly hasResponse: boolean
  response(): Promise<Response>
}

/** Thrown to stop a conversation when Kafka closes a connection or does not respond. Weir must behave the same way. */
class NoResponse extends Error {}

type StepWithoutId = ScriptStep extends infer One ? (One extends ScriptStep ? Omit<One, 'id'> : never) : never

export class Conversation {
  readonly dice: Dice
  /** A connection that is authenticated as the super user. */
  readonly admin: Connection
  readonly exchanges: Exchange[] = []
  readonly player: Player
  #connections = 0

  constructor(player: Player, seed: number) {
    this.player = player
    this.dice = new Dice(seed)
    this.admin = this.connect('admin')
  }

  /**
   * Returns a resource name that is unique to this test case. The name may appear in any string or bytes field of a
   * request, but not inside record batches.
   */
  name(suffix: string): string {
    return OWN + suffix
  }

  connect(user: User | typeof UNAUTHENTICATED): Connection {
    return new Connection(this, `${user}#${++this.#connections}`)
  }

  /**
   * Returns a random API version from `min` to `max`, with a bias toward `max`. The range defaults to all versions that
   * Weir advertises.
   */
  version(api: Pick<Api, 'first' | 'last'>, min = api.first, max = api.last): number {
    return this.dice.chance(0.2) ? max : this.dice.int(min, max)
  }

  /** Runs between `min` and `max` actions, each chosen at random by weight. */
  async repeat(min: number, max: number, actions: readonly (readonly [number, () => Promise<unknown>])[]) {
    for (let left = this.dice.int(min, max); left > 0; left--) await this.dice.weighted(actions)()
  }

  async sleep(ms: number): Promise<void> {
    await this.play({ kind: 'sleep', ms })
  }

  /** Runs one step against Kafka and records it. Steps must not run concurrently. */
  async play(fields: StepWithoutId, isSettled?: PollCondition): Promise<Exchange> {
    const step = { id: this.exchanges.length + 1, ...fields }
    const exchange = { step, outcome: await this.player.play(step, isSettled) }
    this.exchanges.push(exchange)
    return exchange
  }
}

/**
 * A client connection. Each method picks a random API version unless one is given, and omits the fields that the
 * version lacks.
 */
export class Connection {
  readonly #conversation: Conversation
  readonly #name: string

  constructor(conversation: Conversation, name: string) {
    this.#conversation = conversation
    this.#name = name
  }

  /**
   * Sends a request and returns its response. If the request changes topics, configuration or ACLs, also waits until
   * the broker has applied the change.
   */
  async send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    version?: number
  ): Promise<Received<Res>> {
    return responseOf((await this.#play('send', api, request, version)).outcome)
  }

  /** Sends a request. If there is no response, this method returns undefined, whereas `send` stops the test case. */
  async trySend<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    version?: number
  ): Promise<Received<Res> | undefined> {
    const { outcome } = await this.#play('send', api, request, version)
    return isStruct(outcome) ? responseOf<Res>(outcome) : undefined
  }

  /**
   * Sends a request without waiting for its response. The caller should then use `poll` to confirm that the broker has
   * processed the request.
   */
  async start<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    version?: number
  ): Promise<PendingRequest<Received<Res>>> {
    const conversation = this.#conversation
    const {
      step: { id }
    } = await this.#play('start', api, request, version)
    return {
      get hasResponse() {
        return conversation.player.hasResponse(id)
      },
      response: async () => responseOf((await conversation.play({ kind: 'receive', of: id })).outcome)
    }
  }

  /** Sends a request that has no response. */
  async tell<Req extends Shape>(api: Api<Req>, request: Sent<Req>, version?: number): Promise<void> {
    await this.#play('tell', api, request, version)
  }

  /**
   * Repeats a read-only request until `isSettled` returns true. Without `isSettled`, repeats it until two consecutive
   * responses are equal. On replay, the request is repeated until Weir's response matches Kafka's. If polling times
   * out, the last response is used.
   */
  async poll<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    isSettled?: (response: Received<Res>) => boolean,
    version?: number
  ): Promise<Received<Res>> {
    return responseOf((await this.#play('poll', api, request, version, isSettled as PollCondition)).outcome)
  }

  /** Like `send`, but retries the request while the coordinator is completing a transaction. */
  async retry<Req extends Shape, Res extends Shape>(api: Api<Req, Res>, request: Sent<Req>): Promise<Received<Res>> {
    return responseOf((await this.#play('retry', api, request)).outcome)
  }

  /** Closes the connection. The next request reopens it. */
  async close(): Promise<void> {
    await this.#conversation.play({ kind: 'close', connection: this.#name })
  }

  #play(
    kind: RequestKind,
    api: Api,
    request: object,
    version = this.#conversation.version(api),
    isSettled?: PollCondition
  ) {
    const sent = { version, request: { ...request } }
    const isById = api.name === 'Produce' && version >= PRODUCE_IDS_FROM
    return this.#conversation.play(
      {
        kind,
        connection: this.#name,
        api: api.name,
        ...sent,
        ...(isById && withTopicIds(sent.request, this.#conversation.exchanges))
      },
      isSettled
    )
  }
}

/**
 * Adds the latest id of each topic to a Produce request. If several topics never had one, the request uses names,
 * because their responses could not be told apart.
 */
function withTopicIds(request: Struct, history: readonly Exchange[]): { request: Struct } | { version: number } {
  const created = structsIn(callsOf(history, 'CreateTopics').map(({ response }) => response))
  const topicData = (request['topicData'] as readonly Struct[]).map((topic) => ({
    ...topic,
    topicId:
      created.findLast(({ name, errorCode }) => name === topic['name'] && errorCode === 0)?.['topicId'] ?? NO_UUID
  }))
  const isAmbiguous = topicData.filter(({ topicId }) => topicId === NO_UUID).length > 1
  return isAmbiguous ? { version: PRODUCE_IDS_FROM - 1 } : { request: { ...request, topicData } }
}

function responseOf<Res extends Shape>(outcome: StepOutcome): Received<Res> {
  if (!isStruct(outcome)) throw new NoResponse(String(outcome))
  return outcome as Received<Res>
}

/** Runs `generator` against the Kafka at `address`. */
export async function record(address: string, generator: Generator, seed: number): Promise<Recording> {
  const conversation = new Conversation(new Player(address, DEFAULT_TIMEOUTS), seed)
  try {
    await generator.run(conversation)
  } catch (error) {
    if (!(error instanceof NoResponse)) throw new Error(`seed ${seed} of ${generator.name} failed`, { cause: error })
  } finally {
    await conversation.player.close()
  }
  return { seed, generator: generator.name, exchanges: conversation.exchanges }
}
