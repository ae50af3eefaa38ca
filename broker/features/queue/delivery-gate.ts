// Applies a group's pause and rate limit to the acquisitions of one share partition. See `RateWindow` for the permits.

import { ok, type Result } from '../../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Clock, Random, Timer } from '../../../src/lib/ports.ts'
import { isControl } from '../../../src/lib/records/batch.ts'
import { PERMIT_LEASE_MS, type PermitRequest, type Permits } from '../../group/share/rate-window.ts'
import type { ShareGroupSettings } from '../../group/share/share-settings.ts'
import type { Acknowledgement, AcquireLimits, Acquisition, DeliveryStatus, PartitionId } from './share-types.ts'

const RETRY_MS = 100
/** A partition counts as rate-limited for this long after a refusal. A waiting consumer asks at least once a second. */
const LIMITED_MS = 2_000

export interface DeliveryGateDependencies {
  readonly clock: Clock
  readonly random: Random
  settingsOf(groupId: string): ShareGroupSettings
  requestPermits(groupId: string, request: PermitRequest): Promise<Result<Permits>>
}

export interface GatedPartition<Holder> {
  readonly id: PartitionId
  readonly isClosed: boolean
  readonly readyCount: number
  acquire(holder: Holder, limits: AcquireLimits): Promise<Result<Acquisition>>
  acknowledge(holder: Holder, acks: readonly Acknowledgement[]): Promise<unknown>
  /** Notifies the holders whose last acquisition was empty. */
  wake(): void
}

export class DeliveryGate<Holder> {
  readonly #deps: DeliveryGateDependencies
  readonly #boundary: ErrorBoundary
  readonly #groupId: string
  readonly #share: GatedPartition<Holder>
  /** Set while the partition waits for its next request for permits. */
  #timer: Timer | undefined
  #isHeldByPause = false
  #refusedMs = -Infinity
  #deliveredMs: number

  constructor(deps: DeliveryGateDependencies, boundary: ErrorBoundary, groupId: string, share: GatedPartition<Holder>) {
    this.#deps = deps
    this.#boundary = boundary
    this.#groupId = groupId
    this.#share = share
    this.#deliveredMs = deps.clock.monotonicMs()
  }

  get status(): DeliveryStatus {
    const nowMs = this.#deps.clock.monotonicMs()
    return { sinceDeliveryMs: Math.floor(nowMs - this.#deliveredMs), rateLimited: nowMs - this.#refusedMs < LIMITED_MS }
  }

  settingsChanged(): void {
    if (!this.#isHeldByPause || this.#deps.settingsOf(this.#groupId).isPaused) return
    this.#isHeldByPause = false
    this.#share.wake()
  }

  close(): void {
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
  }

  async acquire(holder: Holder, limits: AcquireLimits): Promise<Result<Acquisition>> {
    const { isPaused, rateLimit } = this.#deps.settingsOf(this.#groupId)
    const isOpen = (!isPaused && rateLimit === undefined) || limits.maxRecords === 0
    const result = await (isOpen ? this.#share.acquire(holder, limits) : this.#acquireIfAllowed(holder, limits))
    if (result.ok && result.value.count > 0) this.#deliveredMs = this.#deps.clock.monotonicMs()
    return result
  }

  async #acquireIfAllowed(holder: Holder, limits: AcquireLimits): Promise<Result<Acquisition>> {
    const { clock, random } = this.#deps
    const share = this.#share
    // An empty acquisition shows whether there are records, and makes the holder wait for a notification.
    const probe = await share.acquire(holder, { ...limits, maxRecords: 0, isStrict: true })
    if (!probe.ok || !probe.value.hasMore) return probe
    const refusal = ok({ ...probe.value, hasMore: false })
    if (this.#checkPause() || this.#timer !== undefined) return refusal

    const request = { ...share.id, grant: random.uint32() * 2 ** 20 + random.below(2 ** 20), wanted: 0, used: 0 }
    const leaseEndMs = clock.monotonicMs() + PERMIT_LEASE_MS
    const wanted = Math.min(limits.maxRecords, Math.max(share.readyCount, 1))
    const report = (used: number) =>
      this.#boundary.spawn(this.#deps.requestPermits(this.#groupId, { ...request, used }))
    const permits = await this.#deps.requestPermits(this.#groupId, { ...request, wanted })
    if (!permits.ok || permits.value.granted === 0) {
      if (permits.ok) this.#refusedMs = clock.monotonicMs()
      // After an error, the permits may have been granted.
      else report(0)
      this.#wakeAfter(permits.ok ? permits.value.waitMs : RETRY_MS)
      return refusal
    }

    const allowed = { ...limits, maxRecords: permits.value.granted, isStrict: true }
    const result = this.#checkPause() ? refusal : await share.acquire(holder, allowed)
    if (!result.ok || result.value.count === 0) {
      report(0)
      return result
    }
    const { count, parts, ranges } = result.value
    const confirmed = result.value.confirmed.then((isConfirmed) => {
      const isDelivered = isConfirmed && clock.monotonicMs() <= leaseEndMs
      report(isDelivered ? count - parts.filter((batch) => isControl(batch)).length : 0)
      if (isConfirmed && !isDelivered) {
        const returns = ranges.map(({ first, last }) => ({ first, last, type: 'return' as const }))
        this.#boundary.spawn(share.acknowledge(holder, returns))
      }
      return isDelivered
    })
    return ok({ ...result.value, confirmed })
  }

  /** Returns true if the group is paused. The holders are then notified when it resumes. */
  #checkPause(): boolean {
    const { isPaused } = this.#deps.settingsOf(this.#groupId)
    this.#isHeldByPause ||= isPaused
    return isPaused
  }

  #wakeAfter(waitMs: number): void {
    // A closed partition has already notified its holders.
    if (this.#share.isClosed) return
    this.#timer ??= this.#boundary.after(waitMs, () => {
      this.#timer = undefined
      this.#share.wake()
    })
  }
}
