// Fetch sessions (KIP-227): a consumer names its partitions once, and later only changes. Responses leave out the
// partitions without news.

import { ok, refuse, type Result } from '../../../src/base/error-code.ts'
import type { Clock, Random } from '../../../src/ports.ts'
import type { MapPaced } from './paced-handler.ts'

export interface SessionPartition {
  /** Name of the topic up to v12, id from v13 on. */
  readonly topic: string
  readonly partition: number
  offset: number
  leaderEpoch: number
  maxBytes: number
  /** The values in the last response; -1 = none yet. */
  sentHighWatermark: number
  sentLogStartOffset: number
  /** Error code in the last response since the client named the partition; 0 = none. */
  previousFault: number
}

export const NOT_SENT = -1

export type WantedPartition = Omit<SessionPartition, 'sentHighWatermark' | 'sentLogStartOffset' | 'previousFault'>

/** Lists the fields, because spreading them takes microseconds for each partition of a request. */
export function neverSent({ leaderEpoch, maxBytes, offset, partition, topic }: WantedPartition): SessionPartition {
  return {
    topic,
    partition,
    offset,
    leaderEpoch,
    maxBytes,
    sentHighWatermark: NOT_SENT,
    sentLogStartOffset: NOT_SENT,
    previousFault: 0
  }
}

/** The part of a Fetch request that concerns sessions. */
export interface SessionRequest {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly byId: boolean
  readonly wanted: readonly WantedPartition[]
  readonly forgotten: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

/** Kafka's defaults. A session that was used within `KEPT_MS` is not evicted for a new one. */
const SESSIONS_MAX = 1_000
/** Of one session, and of all together. */
const PARTITIONS_MAX = 100_000
const ALL_PARTITIONS_MAX = 1_000_000
/** A session keeps the names of unknown topics too, but none that is longer than a topic's name can be. */
const NAME_LENGTH_MAX = 249
const KEPT_MS = 120_000
const NONE = 0
const FIRST_EPOCH = 0
const FINAL_EPOCH = -1
const EPOCH_MAX = 2 ** 31 - 1

export class FetchSession {
  readonly id: number
  readonly byId: boolean
  /** Epoch that the next request must have. */
  epoch = 1
  usedMs: number
  readonly #byTopic = new Map<string, Map<number, SessionPartition>>()
  /** In the order of reading. A partition that returned records moves to the end, so that none starves. */
  readonly #order = new Set<SessionPartition>()

  constructor(id: number, byId: boolean, usedMs: number) {
    this.id = id
    this.byId = byId
    this.usedMs = usedMs
  }

  get size(): number {
    return this.#order.size
  }
  get partitions(): readonly SessionPartition[] {
    return [...this.#order]
  }

  want(wanted: WantedPartition): void {
    let byIndex = this.#byTopic.get(wanted.topic)
    if (byIndex === undefined) this.#byTopic.set(wanted.topic, (byIndex = new Map<number, SessionPartition>()))
    const known = byIndex.get(wanted.partition)
    if (known !== undefined) {
      Object.assign(known, wanted, { previousFault: 0 })
      return
    }
    const added = neverSent(wanted)
    byIndex.set(wanted.partition, added)
    this.#order.add(added)
  }

  forget(topic: string, partition: number): void {
    const byIndex = this.#byTopic.get(topic)
    const known = byIndex?.get(partition)
    if (byIndex === undefined || known === undefined) return
    this.#order.delete(known)
    byIndex.delete(partition)
    if (byIndex.size === 0) this.#byTopic.delete(topic)
  }

  moveToEnd(partition: SessionPartition): void {
    if (this.#order.delete(partition)) this.#order.add(partition)
  }
}

/** Whether the request names, and gets back, all its partitions: it begins a session or is outside of any. */
export function isFullRequest({ sessionEpoch }: Pick<SessionRequest, 'sessionEpoch'>): boolean {
  return sessionEpoch === FINAL_EPOCH || sessionEpoch === FIRST_EPOCH
}

export class FetchSessions {
  readonly #clock: Clock
  readonly #random: Random
  /** In order of their last use, oldest first. */
  readonly #sessions = new Map<number, FetchSession>()

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  get size(): number {
    return this.#sessions.size
  }

  /** Undefined for a request outside of any session. */
  open(request: SessionRequest): Result<FetchSession | undefined> {
    const begun = this.#begin(request)
    if (!begun.ok || begun.value === undefined) return begun
    const session = begun.value
    const sizeBefore = session.size
    for (const one of request.wanted) session.want(one)
    for (const { topic, partitions } of forgottenBy(request)) {
      for (const partition of partitions) session.forget(topic, partition)
    }
    return this.#finish(session, request, sizeBefore)
  }

  /** As `open`, over several turns of the event loop. */
  async openPaced(request: SessionRequest, mapPaced: MapPaced): Promise<Result<FetchSession | undefined>> {
    const begun = this.#begin(request)
    if (!begun.ok || begun.value === undefined) return begun
    const session = begun.value
    const sizeBefore = session.size
    await mapPaced(request.wanted, (one) => {
      session.want(one)
    })
    await mapPaced(forgottenBy(request), ({ partitions, topic }) =>
      mapPaced(partitions, (partition) => {
        session.forget(topic, partition)
      })
    )
    return this.#finish(session, request, sizeBefore)
  }

  #begin(request: SessionRequest): Result<FetchSession | undefined> {
    const { sessionId, sessionEpoch, byId } = request
    if (isFullRequest(request)) {
      this.#sessions.delete(sessionId)
      return ok(sessionEpoch === FIRST_EPOCH ? this.#create(request) : undefined)
    }
    const session = this.#sessions.get(sessionId)
    if (session === undefined) return refuse('FETCH_SESSION_ID_NOT_FOUND', `there is no fetch session ${sessionId}`)
    if (session.epoch !== sessionEpoch) {
      return refuse('INVALID_FETCH_SESSION_EPOCH', `epoch ${sessionEpoch} of a session: expected ${session.epoch}`)
    }
    if (session.byId !== byId) {
      return refuse('FETCH_SESSION_TOPIC_ID_ERROR', 'a session names all its topics by id, or all by name')
    }
    session.epoch = sessionEpoch === EPOCH_MAX ? 1 : sessionEpoch + 1
    session.usedMs = this.#clock.monotonicMs()
    this.#sessions.delete(sessionId)
    this.#sessions.set(sessionId, session)
    return ok(session)
  }

  #finish(session: FetchSession, request: SessionRequest, sizeBefore: number): Result<FetchSession | undefined> {
    const { id: sessionId } = session
    const isNew = isFullRequest(request)
    // As in Kafka, a session ends with its last partition.
    if (session.size === 0 && !isNew) {
      this.#sessions.delete(sessionId)
      return ok(undefined)
    }
    const hasSamePartitions = !isNew && session.size === sizeBefore && request.forgotten.length === 0
    if (hasSamePartitions || this.#fits(session, request)) return ok(session)
    this.#sessions.delete(sessionId)
    if (isNew) return ok(undefined)
    // Clients then send a full request, which needs no session.
    return refuse(
      'FETCH_SESSION_ID_NOT_FOUND',
      `fetch session ${sessionId} was closed at ${session.size} partitions: ` +
        `at most ${PARTITIONS_MAX}, and ${ALL_PARTITIONS_MAX} in all sessions`
    )
  }

  /** Whether `session` may be kept after `request`. Removes unused sessions to make room. */
  #fits(session: FetchSession, { wanted }: SessionRequest): boolean {
    if (session.size > PARTITIONS_MAX || wanted.some(({ topic }) => topic.length > NAME_LENGTH_MAX)) return false
    let total = 0
    for (const { size } of this.#sessions.values()) total += size
    for (const oldest of this.#sessions.values()) {
      if (total <= ALL_PARTITIONS_MAX || session.usedMs - oldest.usedMs < KEPT_MS) break
      this.#sessions.delete(oldest.id)
      total -= oldest.size
    }
    return total <= ALL_PARTITIONS_MAX
  }

  /** Undefined when there are too many sessions or partitions. As with Kafka, the consumer continues without one. */
  #create(request: SessionRequest): FetchSession | undefined {
    if (request.wanted.length > PARTITIONS_MAX) return undefined
    const nowMs = this.#clock.monotonicMs()
    if (this.#sessions.size >= SESSIONS_MAX) {
      const [oldest] = this.#sessions.values()
      if (oldest === undefined || nowMs - oldest.usedMs < KEPT_MS) return undefined
      this.#sessions.delete(oldest.id)
    }
    let id = NONE
    while (id === NONE || this.#sessions.has(id)) id = this.#random.below(EPOCH_MAX)
    const session = new FetchSession(id, request.byId, nowMs)
    this.#sessions.set(id, session)
    return session
  }
}

/** As in Kafka, a full request has nothing to forget. */
function forgottenBy(request: SessionRequest): SessionRequest['forgotten'] {
  return isFullRequest(request) ? [] : request.forgotten
}
