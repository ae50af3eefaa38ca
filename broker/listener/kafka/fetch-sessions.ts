// Incremental fetch sessions (KIP-227). A consumer sends its full partition list once and then sends only changes.
// Responses omit the partitions that have not changed. Unlike in Kafka, such partitions are not even read: a partition
// whose consumer has reached its end is idle until its replica reports a change.

import { err, ok, type Result } from '../../../src/lib/base/error-code.ts'
import type { Clock, Random } from '../../../src/lib/ports.ts'
import type { Watcher, Watchers } from '../../replica/watchers.ts'
import type { MapPaced } from './paced-handler.ts'

export interface SessionPartition {
  /** The topic name up to Fetch v12, and the topic id from v13. */
  readonly topic: string
  readonly partition: number
  offset: number
  leaderEpoch: number
  maxBytes: number
  /** The offsets sent in the previous response, or NOT_SENT. */
  sentHighWatermark: number
  sentLogStartOffset: number
  /** The error code in the previous response, or 0. It is reset whenever a request lists the partition again. */
  previousFault: number
  /** Partitions are read in ascending order of rank. Only the session changes it. */
  rank: number
  /** Set while the partition is idle. Only the session changes it. */
  idleWatcher: IdleWatcher | undefined
}

export const NOT_SENT = -1

export type SessionRequestPartition = Pick<
  SessionPartition,
  'topic' | 'partition' | 'offset' | 'leaderEpoch' | 'maxBytes'
>

/** Copies the fields one by one, because an object spread costs microseconds per partition. */
export function newSessionPartition({
  leaderEpoch,
  maxBytes,
  offset,
  partition,
  topic
}: SessionRequestPartition): SessionPartition {
  return {
    topic,
    partition,
    offset,
    leaderEpoch,
    maxBytes,
    sentHighWatermark: NOT_SENT,
    sentLogStartOffset: NOT_SENT,
    previousFault: 0,
    rank: 0,
    idleWatcher: undefined
  }
}

/** The part of a Fetch request that concerns sessions. */
export interface SessionRequest {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly byId: boolean
  readonly requested: readonly SessionRequestPartition[]
  readonly forgotten: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

/** The maximum number of cached sessions. The value is the same as Kafka's default. */
const SESSIONS_MAX = 1_000
/** The maximum number of partitions in one session. `ALL_PARTITIONS_MAX` is the limit across all sessions. */
const PARTITIONS_MAX = 100_000
const ALL_PARTITIONS_MAX = 1_000_000
/** The approximate memory of one partition in a session. */
const PARTITION_BYTES = 128
/**
 * The maximum length of a topic name in a session. The limit is needed because sessions also store the names of topics
 * that do not exist.
 */
const NAME_LENGTH_MAX = 249
/** A session must be idle for this long before it can be evicted. This is Kafka's default. */
const EVICTION_IDLE_MS = 120_000
const NONE = 0
const FIRST_EPOCH = 0
const FINAL_EPOCH = -1
const EPOCH_MAX = 2 ** 31 - 1

/** Activates an idle partition when its replica changes. */
class IdleWatcher implements Watcher {
  readonly watchers: Watchers
  readonly #session: FetchSession
  readonly #partition: SessionPartition

  constructor(session: FetchSession, partition: SessionPartition, watchers: Watchers) {
    this.watchers = watchers
    this.#session = session
    this.#partition = partition
  }

  highWatermarkMoved(): void {
    this.#session.activate(this.#partition)
  }
  logStartMoved(): void {
    this.#session.activate(this.#partition)
  }
  lost(): void {
    this.#session.activate(this.#partition)
  }
}

/** The state of a request that is using a session. */
export interface SessionRead {
  /** The partitions that were active when the request began, in read order, followed by those it has taken since. */
  readonly partitions: SessionPartition[]
  /** The partitions that have been activated during the request and that it has not taken yet. */
  readonly activated: SessionPartition[]
  /** Lists everything that the result of a read depends on, apart from the partition's replica and position. */
  readonly conditions: () => readonly unknown[]
  onActivated: (() => void) | undefined
}

export class FetchSession {
  readonly id: number
  readonly byId: boolean
  /** The epoch expected in the next request. */
  epoch = 1
  lastUsedMs: number
  readonly #byTopic = new Map<string, Map<number, SessionPartition>>()
  readonly #active = new Set<SessionPartition>()
  readonly #idle = new Set<SessionPartition>()
  #idleMaxBytes = 0
  #lastRank = 0
  #isClosed = false
  #conditions: readonly unknown[] = []
  /** The latest request, until it ends. An earlier one may still be running if its client has reconnected. */
  #read: SessionRead | undefined

  constructor(id: number, byId: boolean, lastUsedMs: number) {
    this.id = id
    this.byId = byId
    this.lastUsedMs = lastUsedMs
  }

  get size(): number {
    return this.#active.size + this.#idle.size
  }
  get idleCount(): number {
    return this.#idle.size
  }
  /** The sum of `maxBytes` over the idle partitions. */
  get idleMaxBytes(): number {
    return this.#idleMaxBytes
  }

  upsert(requested: SessionRequestPartition): void {
    let byIndex = this.#byTopic.get(requested.topic)
    if (byIndex === undefined) this.#byTopic.set(requested.topic, (byIndex = new Map<number, SessionPartition>()))
    const existing = byIndex.get(requested.partition)
    if (existing !== undefined) {
      this.activate(existing)
      existing.offset = requested.offset
      existing.leaderEpoch = requested.leaderEpoch
      existing.maxBytes = requested.maxBytes
      existing.previousFault = 0
      return
    }
    const added = newSessionPartition(requested)
    byIndex.set(requested.partition, added)
    this.#active.add(added)
    this.moveToEnd(added)
  }

  forget(topic: string, partition: number): void {
    const byIndex = this.#byTopic.get(topic)
    const existing = byIndex?.get(partition)
    if (byIndex === undefined || existing === undefined) return
    this.activate(existing)
    this.#active.delete(existing)
    byIndex.delete(partition)
    if (byIndex.size === 0) this.#byTopic.delete(topic)
  }

  /** Moves a partition that has returned records to the end of the read order, so that no partition starves. */
  moveToEnd(partition: SessionPartition): void {
    partition.rank = ++this.#lastRank
  }

  /** Begins a request. Whenever its `conditions` are found to have changed, all partitions are activated. */
  beginRead(conditions: SessionRead['conditions']): SessionRead {
    // Only the latest request is told of activations, so an earlier one that is still running must read everything.
    if (this.#read !== undefined) this.#activateAll()
    this.#read = undefined
    this.#checkConditions(conditions())
    this.#read = { partitions: [...this.#active].sort(byRank), activated: [], conditions, onActivated: undefined }
    return this.#read
  }

  /** Appends the newly activated partitions to `read.partitions` and returns them. `onActivated` reports later ones. */
  takeActivated(read: SessionRead, onActivated: () => void): readonly SessionPartition[] {
    if (read === this.#read) this.#checkConditions(read.conditions())
    read.onActivated = onActivated
    const taken = read.activated.splice(0).sort(byRank)
    for (const partition of taken) read.partitions.push(partition)
    return taken
  }

  /**
   * Makes a partition idle until `watchers` report a change. The caller must have checked in the same tick that a read
   * would return nothing new.
   */
  markIdle(read: SessionRead, partition: SessionPartition, watchers: Watchers): void {
    if (this.#isClosed || read !== this.#read || !this.#active.delete(partition)) return
    this.#idle.add(partition)
    this.#idleMaxBytes += partition.maxBytes
    partition.idleWatcher = new IdleWatcher(this, partition, watchers)
    watchers.add(partition.idleWatcher)
  }

  endRead(read: SessionRead): void {
    if (read === this.#read) this.#read = undefined
  }

  activate(partition: SessionPartition): void {
    const { idleWatcher } = partition
    if (idleWatcher === undefined) return
    idleWatcher.watchers.remove(idleWatcher)
    partition.idleWatcher = undefined
    this.#idle.delete(partition)
    this.#idleMaxBytes -= partition.maxBytes
    this.#active.add(partition)
    this.#read?.activated.push(partition)
    this.#read?.onActivated?.()
  }

  /** Stops watching replicas, which would otherwise keep the session in memory. */
  close(): void {
    this.#isClosed = true
    this.#activateAll()
  }

  #checkConditions(conditions: readonly unknown[]): void {
    if (conditions.some((condition, index) => condition !== this.#conditions[index])) this.#activateAll()
    this.#conditions = conditions
  }

  #activateAll(): void {
    for (const partition of this.#idle) this.activate(partition)
  }
}

function byRank(a: SessionPartition, b: SessionPartition): number {
  return a.rank - b.rank
}

/** Returns true for a full (non-incremental) fetch, which either creates a session or does not use one. */
export function isFullRequest({ sessionEpoch }: Pick<SessionRequest, 'sessionEpoch'>): boolean {
  return sessionEpoch === FINAL_EPOCH || sessionEpoch === FIRST_EPOCH
}

export class FetchSessions {
  readonly #clock: Clock
  readonly #random: Random
  /** The sessions, least recently used first. */
  readonly #sessions = new Map<number, FetchSession>()
  readonly #partitionsMax: number

  constructor(clock: Clock, random: Random, bytesMax = Infinity) {
    this.#partitionsMax = Math.min(ALL_PARTITIONS_MAX, Math.floor(bytesMax / PARTITION_BYTES))
    this.#clock = clock
    this.#random = random
  }

  get size(): number {
    return this.#sessions.size
  }
  get bytes(): number {
    return this.#countPartitions() * PARTITION_BYTES
  }
  get bytesMax(): number {
    return this.#partitionsMax * PARTITION_BYTES
  }

  #countPartitions(): number {
    let total = 0
    for (const { size } of this.#sessions.values()) total += size
    return total
  }

  /** Creates or updates the request's session. Returns `ok(undefined)` if the request proceeds without a session. */
  open(request: SessionRequest): Result<FetchSession | undefined> {
    const resolved = this.#resolveSession(request)
    if (!resolved.ok || resolved.value === undefined) return resolved
    const session = resolved.value
    const sizeBefore = session.size
    for (const one of request.requested) session.upsert(one)
    for (const { topic, partitions } of forgottenBy(request)) {
      for (const partition of partitions) session.forget(topic, partition)
    }
    return this.#enforceLimits(session, request, sizeBefore)
  }

  /** Like `open`, but yields to the event loop while it processes a large request. */
  async openPaced(request: SessionRequest, mapPaced: MapPaced): Promise<Result<FetchSession | undefined>> {
    const resolved = this.#resolveSession(request)
    if (!resolved.ok || resolved.value === undefined) return resolved
    const session = resolved.value
    const sizeBefore = session.size
    await mapPaced(request.requested, (one) => {
      session.upsert(one)
    })
    await mapPaced(forgottenBy(request), ({ partitions, topic }) =>
      mapPaced(partitions, (partition) => {
        session.forget(topic, partition)
      })
    )
    return this.#enforceLimits(session, request, sizeBefore)
  }

  #resolveSession(request: SessionRequest): Result<FetchSession | undefined> {
    const { sessionId, sessionEpoch, byId } = request
    if (isFullRequest(request)) {
      this.#close(sessionId)
      return ok(sessionEpoch === FIRST_EPOCH ? this.#create(request) : undefined)
    }
    const session = this.#sessions.get(sessionId)
    if (session === undefined) return err('FETCH_SESSION_ID_NOT_FOUND', `fetch session ${sessionId} not found`)
    if (session.epoch !== sessionEpoch) {
      return err(
        'INVALID_FETCH_SESSION_EPOCH',
        `invalid fetch session epoch ${sessionEpoch}: expected ${session.epoch}`
      )
    }
    if (session.byId !== byId) {
      return err('FETCH_SESSION_TOPIC_ID_ERROR', 'a fetch session cannot mix topic ids and topic names')
    }
    session.epoch = sessionEpoch === EPOCH_MAX ? 1 : sessionEpoch + 1
    session.lastUsedMs = this.#clock.monotonicMs()
    this.#sessions.delete(sessionId)
    this.#sessions.set(sessionId, session)
    return ok(session)
  }

  #close(sessionId: number): void {
    this.#sessions.get(sessionId)?.close()
    this.#sessions.delete(sessionId)
  }

  #enforceLimits(session: FetchSession, request: SessionRequest, sizeBefore: number): Result<FetchSession | undefined> {
    const { id: sessionId } = session
    const isNew = isFullRequest(request)
    // As in Kafka, a session is closed when its last partition is removed.
    if (session.size === 0 && !isNew) {
      this.#close(sessionId)
      return ok(undefined)
    }
    const hasSamePartitions = !isNew && session.size === sizeBefore && request.forgotten.length === 0
    if (hasSamePartitions || this.#fits(session, request)) return ok(session)
    this.#close(sessionId)
    if (isNew) return ok(undefined)
    // Clients react to this error by sending a full fetch request, which works without a session.
    return err(
      'FETCH_SESSION_ID_NOT_FOUND',
      `fetch session ${sessionId} with ${session.size} partitions does not fit in the session cache ` +
        `(limits: ${PARTITIONS_MAX} partitions per session, ${this.#partitionsMax} in total)`
    )
  }

  /** Returns true if the updated session is within the cache limits, evicting idle sessions if necessary. */
  #fits(session: FetchSession, { requested }: SessionRequest): boolean {
    if (session.size > PARTITIONS_MAX || requested.some(({ topic }) => topic.length > NAME_LENGTH_MAX)) return false
    let total = this.#countPartitions()
    for (const oldest of this.#sessions.values()) {
      if (total <= this.#partitionsMax || session.lastUsedMs - oldest.lastUsedMs < EVICTION_IDLE_MS) break
      this.#close(oldest.id)
      total -= oldest.size
    }
    return total <= this.#partitionsMax
  }

  /**
   * Returns undefined if there are too many sessions or partitions. As in Kafka, the fetch proceeds without a session.
   */
  #create(request: SessionRequest): FetchSession | undefined {
    if (request.requested.length > PARTITIONS_MAX) return undefined
    const nowMs = this.#clock.monotonicMs()
    if (this.#sessions.size >= SESSIONS_MAX) {
      const [oldest] = this.#sessions.values()
      if (oldest === undefined || nowMs - oldest.lastUsedMs < EVICTION_IDLE_MS) return undefined
      this.#close(oldest.id)
    }
    let id = NONE
    while (id === NONE || this.#sessions.has(id)) id = this.#random.below(EPOCH_MAX)
    const session = new FetchSession(id, request.byId, nowMs)
    this.#sessions.set(id, session)
    return session
  }
}

/** Returns the partitions to remove from the session. As in Kafka, the list is ignored in a full request. */
function forgottenBy(request: SessionRequest): SessionRequest['forgotten'] {
  return isFullRequest(request) ? [] : request.forgotten
}
