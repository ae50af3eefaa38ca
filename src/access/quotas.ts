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
/** A throttled request may start early by this fraction of the time it has waited, up to `HEAD_START_MS_MAX`. */
const HEAD_START_RATIO = 0.02
const HEAD_START_MS_MAX = 1_000
/** The maximum number of token buckets, and also of cached bucket lookups. */
const KEPT_MAX = 10_000

export interface Usage {
  readonly principal: Principal
  /** The Kafka `client.id`. gRPC clients have no client id. */
  readonly clientId?: string
}

/** A token bucket that holds up to one second of quota. `tokens` becomes negative when the quota is exceeded. */
interface Meter {
  left: number
  atMs: number
  perSecond: number
}

export class Quotas {
  readonly #clock: Clock
  readonly #quotas: () => ReadonlyMap<string, ConfigEntries>
  /** The quota configuration from which `#bucketByClient` was computed. */
  #known: ReadonlyMap<string, ConfigEntries> | undefined
  readonly #limits = new StringMap<Meter | undefined>()
  /** The connection rate limits by canonical IP address. Built lazily. */
  #addressLimits: Map<string | null, number> | undefined
  readonly #meters = new StringMap<Meter>()

  constructor(clock: Clock, quotas: () => ReadonlyMap<string, ConfigEntries>) {
    this.#clock = clock
    this.#quotas = quotas
  }

  /** True when there are no quotas, so that nothing needs to be measured. */
  get isEmpty(): boolean {
    return this.#quotas().size === 0
  }

  /** Records usage that has already occurred. Usage above the quota delays the client's next request. */
  use(who: Usage, name: QuotaName, amount: number): void {
    const meter = this.#find(who, name)
    if (meter !== undefined) meter.left = this.#fill(meter) - amount
  }

  /** Returns the client's limit per second, or Infinity if no quota applies. */
  perSecond(who: Usage, name: QuotaName): number {
    return this.#find(who, name)?.perSecond ?? Infinity
  }

  /**
   * Returns how long `client` must wait before its next request under this quota, or 0 if it is not throttled.
   * `sinceMs` is the monotonic time at which that request started waiting.
   */
  delayMs(who: Usage, name: QuotaName, sinceMs?: number): number {
    const meter = this.#find(who, name)
    if (meter === undefined || this.#fill(meter) >= 0) return 0
    const waitedMs = sinceMs === undefined ? 0 : meter.atMs - sinceMs
    const headStartMs = Math.min(waitedMs * HEAD_START_RATIO, HEAD_START_MS_MAX)
    return Math.max(Math.ceil((-meter.left * 1000) / meter.perSecond - headStartMs), 0)
  }

  /** Returns how long to pause a request before checking the quota again, or 0 if the request may start now. */
  pauseMs(who: Usage, name: QuotaName, sinceMs?: number): number {
    return Math.min(this.delayMs(who, name, sinceMs), PAUSE_MS_MAX)
  }

  /** Adds the tokens accrued since the last refill and returns the new balance. */
  #fill(meter: Meter): number {
    const nowMs = this.#clock.monotonicMs()
    meter.left = Math.min(meter.left + ((nowMs - meter.atMs) * meter.perSecond) / 1000, meter.perSecond)
    meter.atMs = nowMs
    return meter.left
  }

  #find(who: Usage, name: QuotaName): Meter | undefined {
    const quotas = this.#quotas()
    if (quotas.size === 0 || who.principal.type !== 'User') return undefined
    if (quotas !== this.#known) this.#addressLimits = undefined
    if (quotas !== this.#known || this.#limits.size >= KEPT_MAX) {
      this.#known = quotas
      this.#limits.clear()
    }
    const {
      clientId = '',
      principal: { host = '', name: user }
    } = who
    const key = name === IP_QUOTA_KEY ? `${name} ${host}` : `${name} ${user.length} ${user}${clientId}`
    let meter = this.#limits.get(key)
    if (meter === undefined && !this.#limits.has(key)) {
      meter = name === IP_QUOTA_KEY ? this.#addressMeter(canonicalHost(host)) : this.#clientMeter(who, name)
      this.#limits.set(key, meter)
    }
    return meter
  }

  #clientMeter(who: Usage, name: QuotaName): Meter | undefined {
    for (const [entity, shared] of entities(who)) {
      const value = this.#quotas().get(quotaKey(entity))?.get(name)
      if (value !== undefined) return this.#meter(`${name} ${quotaKey(shared)}`, Number(value))
    }
    return undefined
  }

  #addressMeter(ip: string): Meter | undefined {
    this.#addressLimits ??= addressLimits(this.#quotas())
    const perSecond = this.#addressLimits.get(ip) ?? this.#addressLimits.get(null)
    return perSecond === undefined ? undefined : this.#meter(`${IP_QUOTA_KEY} ${ip}`, perSecond)
  }

  #meter(key: string, perSecond: number): Meter {
    let meter = this.#meters.get(key)
    if (meter === undefined) {
      if (this.#meters.size >= KEPT_MAX) this.#evictMeters()
      this.#meters.set(key, (meter = { left: perSecond, atMs: this.#clock.monotonicMs(), perSecond }))
    }
    meter.perSecond = perSecond
    return meter
  }

  /**
   * Evicts the fullest half of the buckets. Keeping the emptiest buckets prevents a client from resetting its throttle
   * by using many client ids.
   */
  #evictMeters(): void {
    const byUse = [...this.#meters]
      .map(([key, meter]) => ({ key, secondsLeft: this.#fill(meter) / meter.perSecond }))
      .sort((a, b) => a.secondsLeft - b.secondsLeft)
    for (const { key } of byUse.slice(KEPT_MAX / 2)) this.#meters.delete(key)
    this.#limits.clear()
  }
}

type Candidate = readonly [quota: QuotaEntity, usedBy: QuotaEntity]

/**
 * Returns the quota entities that can apply to a client, most specific first. Each is paired with the entity whose
 * clients share one token bucket.
 */
function entities({ clientId = '', principal: { name: user } }: Usage): readonly Candidate[] {
  const [perPair, perUser, perClientId] = [{ user, clientId }, { user }, { clientId }]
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
