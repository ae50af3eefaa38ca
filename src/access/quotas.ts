// Measures what users, client ids and addresses use, and says how long they have to wait when it is more than their
// quota. As in Kafka the quota with the most exact names counts.
//
// A request may start whenever its client is not above the quota, whatever its size, and is charged afterwards. So a
// record of any size gets through, and the excess delays the next request on any connection.
//
// Requests that share a quota take turns: one that has waited may start slightly early, the more so the longer it has
// waited. Otherwise all would wake at the same time, and the same connection would win every time.

import { canonicalHost, type Principal } from '../base/principal.ts'
import { StringMap } from '../base/string-map.ts'
import type { ConfigEntries } from '../metadata/image.ts'
import { IP_QUOTA_KEY, quotaEntity, quotaKey, type QUOTA_KEYS, type QuotaEntity } from '../metadata/quota.ts'
import type { Clock } from '../ports.ts'

export type QuotaName = (typeof QUOTA_KEYS)[number] | typeof IP_QUOTA_KEY

/** Longest pause before a quota is checked again, ms: it may have been raised or removed. */
const PAUSE_MS_MAX = 1_000
/** A request may start early by this part of the time that it has waited, up to `HEAD_START_MS_MAX`. */
const HEAD_START_RATIO = 0.02
const HEAD_START_MS_MAX = 1_000
/** Meters and found limits that are kept. */
const KEPT_MAX = 10_000

export interface Usage {
  readonly principal: Principal
  /** As the client names itself; gRPC clients have none. */
  readonly clientId?: string
}

/** What may be used at once, and falls below 0 when more is used. It fills up within a second. */
interface Meter {
  left: number
  atMs: number
  perSecond: number
}

export class Quotas {
  readonly #clock: Clock
  readonly #quotas: () => ReadonlyMap<string, ConfigEntries>
  /** The quotas for which `#limits` was found. */
  #known: ReadonlyMap<string, ConfigEntries> | undefined
  readonly #limits = new StringMap<Meter | undefined>()
  /** Limits of addresses by their canonical spelling. Built when it is first needed. */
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

  /** Call it after the fact: what was used is never refused, but delays what comes next. */
  use(who: Usage, name: QuotaName, amount: number): void {
    const meter = this.#find(who, name)
    if (meter !== undefined) meter.left = this.#fill(meter) - amount
  }

  /** Infinity without a quota. */
  perSecond(who: Usage, name: QuotaName): number {
    return this.#find(who, name)?.perSecond ?? Infinity
  }

  /**
   * How long `who` has to wait before the next request that counts for this quota, ms; 0 = not at all. `sinceMs` is the
   * monotonic time at which that request began to wait.
   */
  delayMs(who: Usage, name: QuotaName, sinceMs?: number): number {
    const meter = this.#find(who, name)
    if (meter === undefined || this.#fill(meter) >= 0) return 0
    const waitedMs = sinceMs === undefined ? 0 : meter.atMs - sinceMs
    const headStartMs = Math.min(waitedMs * HEAD_START_RATIO, HEAD_START_MS_MAX)
    return Math.max(Math.ceil((-meter.left * 1000) / meter.perSecond - headStartMs), 0)
  }

  /** How long to hold a request back before asking again, ms; 0 = it may start now. */
  pauseMs(who: Usage, name: QuotaName, sinceMs?: number): number {
    return Math.min(this.delayMs(who, name, sinceMs), PAUSE_MS_MAX)
  }

  /** Returns what is left. */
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

  /** Forgets the half of the meters that is least used, so that many client ids cannot erase what somebody owes. */
  #evictMeters(): void {
    const byUse = [...this.#meters]
      .map(([key, meter]) => ({ key, secondsLeft: this.#fill(meter) / meter.perSecond }))
      .sort((a, b) => a.secondsLeft - b.secondsLeft)
    for (const { key } of byUse.slice(KEPT_MAX / 2)) this.#meters.delete(key)
    this.#limits.clear()
  }
}

type Candidate = readonly [quota: QuotaEntity, usedBy: QuotaEntity]

/** The quotas that may hold for a client, most exact first, each with those who use it up together. */
function entities({ clientId = '', principal: { name: user } }: Usage): readonly Candidate[] {
  const [one, all, client] = [{ user, clientId }, { user }, { clientId }]
  return [
    [{ user, clientId }, one],
    [{ user, clientId: null }, one],
    [{ user }, all],
    [{ user: null, clientId }, one],
    [{ user: null, clientId: null }, one],
    [{ user: null }, all],
    [{ clientId }, client],
    [{ clientId: null }, client]
  ]
}

/** Null stands for the default. Addresses are stored as they were given; of two spellings the lower limit counts. */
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
