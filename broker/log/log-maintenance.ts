// Tracks which logs need retention, compaction or a file check, so that periodic tasks do not iterate over all logs. An
// idle log needs no work until its oldest records expire.

import { forEachYielding } from '../../src/base/async.ts'
import type { Clock, Timers } from '../../src/ports.ts'
import type { CleanupGuard, HostedLog } from './hosted-log.ts'

/** The maximum number of recently changed logs that one call to `checkFiles` checks. */
const CHANGED_CHECKS = 32
/** Each call to `checkFiles` also checks this many logs in round-robin order, whether or not they have changed. */
const ROUTINE_CHECKS = 8
/** This many tiered logs check the bucket at once, and then share a checkpoint. */
const TIER_CHECKS = 64

export class LogMaintenance {
  createGuard: () => CleanupGuard = () => () => Promise.resolve(Infinity)
  readonly #ports: { readonly clock: Clock; readonly timers: Timers }
  /** All logs, ordered from least to most recently checked. */
  readonly #all = new Set<HostedLog>()
  /** The logs whose changes are not yet reflected in the other sets. A busy log changes twice for each batch. */
  readonly #changed = new Set<HostedLog>()
  readonly #unchecked = new Set<HostedLog>()
  readonly #compactable = new Set<HostedLog>()
  /** The logs that have changed since retention was last applied to them. */
  readonly #retentionDue = new Set<HostedLog>()
  /** The wall clock time at which each log's next segment expires, assuming that the log does not change. */
  readonly #expiryMs = new Map<HostedLog, number>()
  /** The earliest time in `#expiryMs`. */
  #firstExpiryMs = Infinity
  /** The tiered logs that wait for a check of the bucket before they delete segments. */
  readonly #unconfirmed = new Set<HostedLog>()
  #isConfirming = false

  constructor(ports: { readonly clock: Clock; readonly timers: Timers }) {
    this.#ports = ports
  }

  /** Must be called when a log is opened, and when its offsets, segments or configuration change. */
  changed(hosted: HostedLog): void {
    this.#changed.add(hosted)
  }

  #collectChanges(): void {
    for (const hosted of this.#changed) {
      this.#all.add(hosted)
      this.#unchecked.add(hosted)
      this.#retentionDue.add(hosted)
      if (hosted.log.compaction.hasWork) this.#compactable.add(hosted)
    }
    this.#changed.clear()
  }

  remove(hosted: HostedLog): void {
    this.#changed.delete(hosted)
    this.#unconfirmed.delete(hosted)
    for (const logs of [this.#all, this.#unchecked, this.#compactable, this.#retentionDue, this.#expiryMs]) {
      logs.delete(hosted)
    }
  }

  /** Yields the logs that have pending compaction work. */
  *compactable(): Iterable<HostedLog> {
    this.#collectChanges()
    for (const hosted of this.#compactable) {
      if (hosted.log.compaction.hasWork) yield hosted
      else this.#compactable.delete(hosted)
    }
  }

  /** Takes logs offline if their files were deleted or replaced externally. Recently changed logs are checked first. */
  async checkFiles(): Promise<void> {
    this.#collectChanges()
    const due = new Set([...firstOf(this.#unchecked, CHANGED_CHECKS), ...firstOf(this.#all, ROUTINE_CHECKS)])
    for (const hosted of due) {
      this.#unchecked.delete(hosted)
      if (this.#all.delete(hosted)) this.#all.add(hosted)
      await hosted.log.checkFiles()
    }
  }

  async applyRetention(): Promise<void> {
    this.#collectChanges()
    const nowMs = this.#ports.clock.wallMs()
    if (this.#firstExpiryMs <= nowMs) {
      this.#firstExpiryMs = Infinity
      for (const [hosted, expiryMs] of this.#expiryMs) {
        if (expiryMs <= nowMs) this.#retentionDue.add(hosted)
        else this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
      }
    }
    const due = [...this.#retentionDue]
    const guard = this.createGuard()
    const limits = new Map<HostedLog, number>()
    const findLimit = async (hosted: HostedLog) => {
      // See `#deleteCopies`. The leader applies the holds when it moves the log start offset.
      if (hosted.log.retention.isTiered) return 0
      const { expiredOffset, holds } = hosted.log.retention
      // The holds stop making way if nothing has expired, as after retention has been raised again.
      if (expiredOffset === undefined) holds.apply('retention', 0)
      else limits.set(hosted, await guard(hosted, 'retention', expiredOffset))
      return limits.get(hosted) ?? 0
    }
    // A log saves its start offset before it deletes segments. This way, one checkpoint serves all logs.
    await forEachYielding(this.#ports.timers, due, 1, async (hosted) =>
      hosted.log.retention.advanceStart(await findLimit(hosted))
    )
    await forEachYielding(this.#ports.timers, due, 1, async (hosted) => {
      this.#retentionDue.delete(hosted)
      await hosted.log.retention.apply(limits.get(hosted) ?? 0)
      const { expiryMs, hasExpiredCopies } = hosted.log.retention
      if (hasExpiredCopies) this.#unconfirmed.add(hosted)
      if (expiryMs < Infinity && this.#all.has(hosted)) this.#expiryMs.set(hosted, expiryMs)
      else this.#expiryMs.delete(hosted)
      this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
    })
    // A slow bucket must not delay the retention of other logs.
    if (!this.#isConfirming) void this.#deleteCopies()
  }

  /** Applies local retention to tiered logs, right after the bucket has shown that it still has their tiers. */
  async #deleteCopies(): Promise<void> {
    this.#isConfirming = true
    while (this.#unconfirmed.size > 0) {
      const next = firstOf(this.#unconfirmed, TIER_CHECKS)
      for (const hosted of next) this.#unconfirmed.delete(hosted)
      const logs = next.map(({ log }) => log).filter(({ isOpen }) => isOpen)
      const checked = await Promise.all(logs.map(async (log) => ({ log, end: await log.tier.confirm() })))
      for (const step of ['advanceStart', 'apply'] as const) {
        await forEachYielding(this.#ports.timers, checked, 1, async ({ end, log }) => {
          if (end > 0 && log.retention.isTiered) await log.retention[step](end)
        })
      }
    }
    this.#isConfirming = false
  }
}

function firstOf<T>(items: Iterable<T>, count: number): readonly T[] {
  const first: T[] = []
  for (const item of items) if (first.push(item) === count) break
  return first
}
