// Tracks quota usage by user, client id and IP address, and computes throttle delays. As in Kafka, the most specific
// matching quota applies.
//
// A request of any size may start as long as its client is within the quota, and is charged afterwards. Large records
// are therefore never blocked. Instead, the excess delays the client's next request on any connection.
//
// For fairness among requests that share a quota, a throttled request may start slightly early, in proportion to how
// long it has waited. Otherwise all requests would wake at the same time, and the same connection would always win.

import { canonicalHost, type Principal } from '../base/principal.ts'
import { StringMap } from '../base/string-map.ts'
import type { ConfigEntries } from '../metadata/image.ts'
import { IP_QUOTA_KEY, quotaEntity, quotaKey, type QUOTA_KEYS, type QuotaEntity } from '../metadata/quota.ts'
import type { Clock } from '../ports.ts'

export type QuotaName = (typeof QUOTA_KEYS)[number] | typeof IP_QUOTA_KEY

/** The longest pause before a quota is checked again, since the quota may have been raised or removed. */
const PAUSE_MS_MAX = 1_000
/**
 * A throttled request may start early by this fraction of the time that it has waited. For example, a request that has
 * waited 10 s may start 200 ms early. `HEAD_START_MS_MAX` caps this head start.
 */
const HEAD_START_RATIO = 0.02
const HEAD_START_MS_MAX = 1_000
/** The maximum number of token buckets, and also of cached bucket lookups. */
const BUCKETS_MAX = 10_000
const CLIENT_ID_LENGTH_MAX = 255

export interface QuotaClient {
  readonly principal: Principal
  /** The Kafka `client.id`. gRPC clients have no client id. */
  readonly clientId?: string
}

/** A token bucket that holds up to one second of quota. `tokens` becomes negative when the quota is exceeded. */
interface TokenBucket {
  tokens: number
  refilledAtMs: number
  perSecond: number
}

export class Quotas {
  readonly #clock: Clock
  readonly #quotas: () => ReadonlyMap<string, ConfigEntries>
  /** The quota configuration from which `#bucketByClient` was computed. */
  #cachedQuotas: ReadonlyMap<string, ConfigEntries> | undefined
  readonly #bucketByClient = new StringMap<TokenBucket | undefined>()
  /** The connection rate limits by canonical IP address. Built lazily. */
  #addressLimits: Map<string | null, number> | undefined
  readonly #buckets = new StringMap<TokenBucket>()

  constructor(clock: Clock, quotas: () => ReadonlyMap<string, ConfigEntries>) {
    this.#clock = clock
    this.#quotas = quotas
  }

  /** True when there are no quotas, so that nothing needs to be measured. */
  get isEmpty(): boolean {
    return this.#quotas().size === 0
  }

  /** Records usage that has already occurred. Usage above the quota delays the client's next request. */
  record(client: QuotaClient, name: QuotaName, amount: number): void {
    const bucket = this.#findBucket(client, name)
    if (bucket !== undefined) bucket.tokens = this.#refill(bucket) - amount
  }

  /** Returns the client's limit per second, or Infinity if no quota applies. */
  perSecond(client: QuotaClient, name: QuotaName): number {
    return this.#findBucket(client, name)?.perSecond ?? Infinity
  }

  /**
   * Returns how long `client` must wait before its next request under this quota, or 0 if it is not throttled.
   * `sinceMs` is the monotonic time at which that request started waiting.
   */
  delayMs(client: QuotaClient, name: QuotaName, sinceMs?: number): number {
    const bucket = this.#findBucket(client, name)
    if (bucket === undefined || this.#refill(bucket) >= 0) return 0
    const waitedMs = sinceMs === undefined ? 0 : bucket.refilledAtMs - sinceMs
    const headStartMs = Math.min(waitedMs * HEAD_START_RATIO, HEAD_START_MS_MAX)
    return Math.max(Math.ceil((-bucket.tokens * 1000) / bucket.perSecond - headStartMs), 0)
  }

  /** Returns how long to pause a request before checking the quota again, or 0 if the request may start now. */
  pauseMs(client: QuotaClient, name: QuotaName, sinceMs?: number): number {
    return Math.min(this.delayMs(client, name, sinceMs), PAUSE_MS_MAX)
  }

  /** Adds the tokens accrued since the last refill and returns the new balance. */
  #refill(bucket: TokenBucket): number {
    const nowMs = this.#clock.monotonicMs()
    bucket.tokens = Math.min(
      bucket.tokens + ((nowMs - bucket.refilledAtMs) * bucket.perSecond) / 1000,
      bucket.perSecond
    )
    bucket.refilledAtMs = nowMs
    return bucket.tokens
  }

  #findBucket(client: QuotaClient, name: QuotaName): TokenBucket | undefined {
    const quotas = this.#quotas()
    if (quotas.size === 0 || client.principal.type !== 'User') return undefined
    if (quotas !== this.#cachedQuotas) this.#addressLimits = undefined
    if (quotas !== this.#cachedQuotas || this.#bucketByClient.size >= BUCKETS_MAX) {
      this.#cachedQuotas = quotas
      this.#bucketByClient.clear()
    }
    const {
      clientId = '',
      principal: { host = '', name: user }
    } = client
    const key = name === IP_QUOTA_KEY ? `${name} ${host}` : `${name} ${user.length} ${user}${shorten(clientId)}`
    let bucket = this.#bucketByClient.get(key)
    if (bucket === undefined && !this.#bucketByClient.has(key)) {
      bucket = name === IP_QUOTA_KEY ? this.#addressBucket(canonicalHost(host)) : this.#clientBucket(client, name)
      this.#bucketByClient.set(key, bucket)
    }
    return bucket
  }

  #clientBucket(client: QuotaClient, name: QuotaName): TokenBucket | undefined {
    for (const [entity, shared] of candidatesFor(client)) {
      const value = this.#quotas().get(quotaKey(entity))?.get(name)
      if (value !== undefined) return this.#getOrCreateBucket(`${name} ${quotaKey(shared)}`, Number(value))
    }
    return undefined
  }

  #addressBucket(ip: string): TokenBucket | undefined {
    this.#addressLimits ??= addressLimits(this.#quotas())
    const perSecond = this.#addressLimits.get(ip) ?? this.#addressLimits.get(null)
    return perSecond === undefined ? undefined : this.#getOrCreateBucket(`${IP_QUOTA_KEY} ${ip}`, perSecond)
  }

  #getOrCreateBucket(key: string, perSecond: number): TokenBucket {
    let bucket = this.#buckets.get(key)
    if (bucket === undefined) {
      if (this.#buckets.size >= BUCKETS_MAX) this.#evictBuckets()
      this.#buckets.set(key, (bucket = { tokens: perSecond, refilledAtMs: this.#clock.monotonicMs(), perSecond }))
    }
    bucket.perSecond = perSecond
    return bucket
  }

  /**
   * Evicts half of the token buckets, starting with the fullest. The emptiest buckets are kept, so that a throttled
   * client cannot get its own bucket evicted by using many client ids.
   */
  #evictBuckets(): void {
    const byUse = [...this.#buckets]
      .map(([key, bucket]) => ({ key, secondsLeft: this.#refill(bucket) / bucket.perSecond }))
      .sort((a, b) => a.secondsLeft - b.secondsLeft)
    for (const { key } of byUse.slice(BUCKETS_MAX / 2)) this.#buckets.delete(key)
    this.#bucketByClient.clear()
  }
}

/** Bounds the memory of a key, because a client id can have 32 KB. A collision gains nothing, as clients choose their id. */
function shorten(clientId: string): string {
  if (clientId.length <= CLIENT_ID_LENGTH_MAX) return clientId
  let hash = 0
  for (let at = 0; at < clientId.length; at++) hash = Math.imul(hash ^ clientId.charCodeAt(at), 0x01_00_01_93)
  return `\0${clientId.length} ${hash}`
}

type QuotaCandidate = readonly [quota: QuotaEntity, usedBy: QuotaEntity]

/**
 * Returns the quota entities that can apply to a client, most specific first. Each entity is paired with the key of the
 * token bucket to charge. For example, the default user quota is charged to a separate bucket per user.
 */
function candidatesFor({ clientId = '', principal: { name: user } }: QuotaClient): readonly QuotaCandidate[] {
  const short = shorten(clientId)
  const perPair = { user, clientId: short }
  const perUser = { user }
  const perClientId = { clientId: short }
  return [
    [{ user, clientId }, perPair],
    [{ user, clientId: null }, perPair],
    [{ user }, perUser],
    [{ user: null, clientId }, perPair],
    [{ user: null, clientId: null }, perPair],
    [{ user: null }, perUser],
    [{ clientId }, perClientId],
    [{ clientId: null }, perClientId]
  ]
}

/**
 * Returns the connection rate limits by canonical IP address, with the default under the key null. Quotas store
 * addresses as entered, so if one address appears in two notations, the lower limit applies.
 */
function addressLimits(quotas: ReadonlyMap<string, ConfigEntries>): Map<string | null, number> {
  const limits = new Map<string | null, number>()
  for (const [key, entries] of quotas) {
    const value = entries.get(IP_QUOTA_KEY)
    if (value === undefined) continue
    const { ip = null } = quotaEntity(key)
    const address = ip === null ? null : canonicalHost(ip)
    limits.set(address, Math.min(Number(value), limits.get(address) ?? Infinity))
  }
  return limits
}
