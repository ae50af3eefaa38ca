// Sends a scripted request sequence (a "conversation") to a group coordinator over the Kafka protocol, and records the
// responses. To make recordings comparable across runs and brokers, generated ids are replaced by names. Generations
// and epochs are renumbered in order of appearance, because brokers may skip numbers.

import { ErrorCode, errorName } from '../../../../src/lib/base/error-code.ts'
import type { Api } from '../../../../src/lib/kafka/api.ts'
import { writeConsumerSubscription } from '../../../../src/lib/kafka/consumer-protocol.ts'
import {
  describeGroups,
  heartbeat,
  joinGroup,
  leaveGroup,
  offsetCommit,
  offsetFetch,
  syncGroup
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Received, Sent, Shape } from '../../../../src/lib/kafka/schema.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { until } from '../../../support/ledger.ts'

export type Versions = 'oldest' | 'newest'

/** The response timeout. It is longer than any delay that a test causes on purpose. */
const RESPONSE_TIMEOUT_MS = 10_000

/** The response fields that are not recorded, because they may differ between brokers. */
const NOT_SHOWN: ReadonlySet<string> = new Set(['throttleTimeMs', 'errorMessage', 'heartbeatIntervalMs'])
const EPOCHS: ReadonlySet<string> = new Set(['generationId', 'memberEpoch', 'groupEpoch', 'assignmentEpoch'])
const SHOWN_BYTES_MAX = 200
const SHOWN_ELEMENTS_MAX = 100

/** The oldest API versions that Kafka 4 supports. Lists only the APIs for which Weir also supports older versions. */
const OLDEST: Readonly<Record<string, number>> = { JoinGroup: 2, SyncGroup: 1, Heartbeat: 1, LeaveGroup: 1 }

export interface Conversation {
  readonly title: string
  /** Runs this test with only the oldest or only the newest API versions. By default, it runs with both. */
  readonly only?: Versions
  readonly play: (recorder: Recorder) => Promise<void>
}

export interface TopicNames {
  readonly name: string
  readonly topicId: string
}

export interface RecorderOptions {
  readonly address: string
  readonly group: string
  readonly versions: Versions
  readonly topics: readonly TopicNames[]
}

type ErrorCodeResponse = Promise<{ readonly errorCode: number }>

/** Encodes text as the opaque bytes that members exchange. */
export const text = (value: string): Uint8Array => Buffer.from(value)

export class Recorder implements Disposable {
  readonly group: string
  readonly versions: Versions
  readonly topics: readonly TopicNames[]
  readonly #address: string
  readonly #clients: KafkaClient[] = []
  readonly #lines: { readonly title: string; response: unknown }[] = []
  /** Maps each generated id to a placeholder that is the same in every run. */
  readonly #names = new Map<string, string>()
  readonly #epochs: number[] = []
  #observer: KafkaClient | undefined

  constructor({ address, group, topics, versions }: RecorderOptions) {
    this.#address = address
    this.group = group
    this.versions = versions
    this.topics = topics
    this.#names.set(group, 'GROUP')
    for (const { name, topicId } of topics) this.#names.set(topicId, `id of ${name}`)
  }

  get isNewest(): boolean {
    return this.versions === 'newest'
  }

  async client(): Promise<KafkaClient> {
    const client = await KafkaClient.connect(this.#address)
    this.#clients.push(client)
    return client
  }

  async member(name: string, instance: string | null = null): Promise<Member> {
    return new Member(this, await this.client(), name, instance)
  }

  /** Sends a request and records its response. Lines are in request order, regardless of when responses arrive. */
  async send<Req extends Shape, Res extends Shape>(
    client: KafkaClient,
    title: string,
    api: Api<Req, Res>,
    request: Sent<Req>
  ): Promise<Received<Res>> {
    const line = { title: `${title} ${api.name}`, response: 'no response' as unknown }
    this.#lines.push(line)
    const version = this.isNewest ? api.last : (OLDEST[api.name] ?? api.first)
    const late = setTimeout(() => {
      client.close()
    }, RESPONSE_TIMEOUT_MS)
    try {
      const response = await client.send(api, version, request)
      line.response = response
      return response
    } finally {
      clearTimeout(late)
    }
  }

  /** Sends a request on a separate connection without recording it. */
  async observe<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    version = api.last
  ): Promise<Received<Res>> {
    this.#observer ??= await this.client()
    return this.#observer.send(api, version, request)
  }

  /** Resolves when the group is in `state` and has `members` members. */
  async until(state: string, members: number): Promise<void> {
    await until(async () => {
      const {
        groups: [found]
      } = await this.observe(describeGroups, { groups: [this.group] })
      return found!.groupState === state && found!.members.length === members
        ? undefined
        : `${this.group} is ${found!.groupState} with ${found!.members.length}, not ${state} with ${members}`
    })
  }

  note(remark: string): void {
    this.#lines.push({ title: remark, response: undefined })
  }

  name(id: string, name: string): void {
    if (id !== '' && !this.#names.has(id)) this.#names.set(id, name)
  }

  /** The transcript, with one line for each response or note. */
  get lines(): readonly string[] {
    return this.#lines.map(({ response, title }) =>
      response === undefined ? title : `${title}: ${this.#show(response)}`
    )
  }

  #show(value: unknown): string {
    if (value instanceof Uint8Array) {
      if (value.length > SHOWN_BYTES_MAX) return `${value.length} bytes`
      const said = Buffer.from(value)
      return /^[ -~]*$/.test(said.toString('latin1')) ? `"${said.toString()}"` : said.toString('hex')
    }
    if (Array.isArray(value)) {
      const shown = value.map((one) => this.#show(one)).toSorted()
      const isLong = shown.length > SHOWN_ELEMENTS_MAX
      return isLong ? `${shown.length} of ${[...new Set(shown)].join(' ')}` : `[${shown.join(' ')}]`
    }
    if (typeof value === 'string') return this.#names.get(value) ?? JSON.stringify(value)
    if (typeof value !== 'object' || value === null) return String(value)
    return `{${Object.entries(value)
      .flatMap(([name, one]) => {
        if (NOT_SHOWN.has(name)) return []
        const shown =
          name === 'errorCode'
            ? errorName(one as number)
            : EPOCHS.has(name)
              ? this.#showEpoch(one as number)
              : this.#show(one)
        return [`${name}=${shown}`]
      })
      .join(' ')}}`
  }

  #showEpoch(epoch: number): string {
    if (epoch <= 0) return String(epoch)
    if (!this.#epochs.includes(epoch)) this.#epochs.push(epoch)
    return `#${this.#epochs.indexOf(epoch) + 1}`
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients) client.close()
  }
}

export interface JoinOptions {
  readonly memberId?: string
  readonly groupId?: string
  readonly protocolType?: string
  /** The names of the protocols to offer. Each one is sent with `metadata`. */
  readonly protocols?: readonly string[]
  readonly metadata?: Uint8Array
  readonly sessionTimeoutMs?: number
  readonly rebalanceTimeoutMs?: number
}

/** A classic protocol member with its own connection. */
export class Member {
  readonly client: KafkaClient
  readonly name: string
  memberId = ''
  generationId = -1
  groupInstanceId: string | null
  readonly #recorder: Recorder
  #ids = 0

  constructor(recorder: Recorder, client: KafkaClient, name: string, instance: string | null) {
    this.#recorder = recorder
    this.client = client
    this.name = name
    this.groupInstanceId = instance
  }

  async join(options: JoinOptions = {}): Promise<Received<typeof joinGroup.response>> {
    const { metadata = text(`of ${this.name}`), protocols = ['range'] } = options
    const joined = await this.#recorder.send(this.client, this.name, joinGroup, {
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
      protocolType: 'consumer',
      ...this.#identity,
      reason: null,
      ...options,
      protocols: protocols.map((name) => ({ name, metadata }))
    })
    if (joined.memberId !== '' && joined.memberId !== this.memberId && options.memberId === undefined) {
      this.memberId = joined.memberId
      this.#recorder.name(joined.memberId, `${this.name}${++this.#ids}`)
    }
    if (joined.errorCode === 0) this.generationId = joined.generationId
    return joined
  }

  /** Joins like a real client, retrying with the assigned member id after MEMBER_ID_REQUIRED. */
  async enter(options: JoinOptions = {}): Promise<Received<typeof joinGroup.response>> {
    const joined = await this.join(options)
    return joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED ? this.join(options) : joined
  }

  /** Sends SyncGroup. A leader passes `members` to include an assignment for each of them. */
  sync(members: readonly Member[] = [], changed: Partial<Sent<typeof syncGroup.request>> = {}): ErrorCodeResponse {
    return this.#recorder.send(this.client, this.name, syncGroup, {
      ...this.#identity,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: members.map(({ memberId, name }) => ({ memberId, assignment: text(`for ${name}`) })),
      ...changed
    })
  }

  heartbeat(changed: Partial<Sent<typeof heartbeat.request>> = {}): ErrorCodeResponse {
    return this.#recorder.send(this.client, this.name, heartbeat, { ...this.#identity, ...changed })
  }

  leave(changed: { readonly memberId?: string; readonly groupInstanceId?: string | null } = {}): ErrorCodeResponse {
    const member = { ...this.#identity, ...changed }
    return this.#recorder.send(this.client, this.name, leaveGroup, { ...member, members: [member] })
  }

  commit(
    offset: number,
    changed: Partial<Sent<typeof offsetCommit.request>> = {},
    of: Partial<CommitTarget> = {}
  ): Promise<unknown> {
    const { metadata = '', partition = 0, topic = this.#recorder.topics[0]! } = of
    return this.#recorder.send(this.client, this.name, offsetCommit, {
      ...this.#identity,
      generationIdOrMemberEpoch: this.generationId,
      retentionTimeMs: -1,
      topics: [
        { ...topic, partitions: [{ partitionIndex: partition, committedOffset: offset, committedMetadata: metadata }] }
      ],
      ...changed
    })
  }

  /** Fetches the committed offsets of `partitions`, or all committed offsets by default. */
  fetch(
    partitions: readonly number[] | null = null,
    topic = this.#recorder.topics[0]!,
    changed: { readonly groupId?: string; readonly memberId?: string; readonly memberEpoch?: number } = {}
  ): Promise<unknown> {
    const topics = partitions === null ? null : [{ ...topic, partitionIndexes: partitions }]
    const group = { groupId: this.#recorder.group, topics, ...changed }
    // The oldest OffsetFetch version cannot request all partitions.
    return this.#recorder.send(this.client, this.name, offsetFetch, {
      ...group,
      topics: topics ?? (this.#recorder.isNewest ? null : [{ ...topic, partitionIndexes: [0, 1, 2] }]),
      groups: [group],
      requireStable: false
    })
  }

  get #identity() {
    const { generationId, groupInstanceId, memberId } = this
    return { groupId: this.#recorder.group, generationId, groupInstanceId, memberId }
  }
}

export interface CommitTarget {
  readonly metadata: string
  readonly partition: number
  readonly topic: TopicNames
}

/** Returns the subscription metadata that a real consumer sends in JoinGroup. */
export function subscription(...topics: readonly string[]): Uint8Array {
  return writeConsumerSubscription({ topics, userData: null }, 1)
}
