// Tracks which logs need retention, compaction or a file check, so that periodic tasks do not iterate over all logs. An
// idle log needs no work until its oldest records expire.

import { forEachYielding, Semaphore } from '../../src/lib/base/async.ts'
import type { NodeClock, Timers } from '../../src/lib/ports.ts'
import type { HostedLog } from './hosted-log.ts'

/** The maximum number of recently changed logs that one call to `checkFiles` checks. */
const CHANGED_CHECKS = 32
/** Each call to `checkFiles` also checks this many logs in round-robin order, whether or not they have changed. */
const ROUTINE_CHECKS = 8
/** This many tiered logs check the bucket at once. */
const TIER_CHECKS = 64

export class LogMaintenance {
  readonly #ports: { readonly clock: NodeClock; readonly timers: Timers }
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
  /** The logs with expired segments whose holds are being checked. */
  readonly #checking = new Set<HostedLog>()
  readonly #checked = new Map<HostedLog, { readonly end: number; readonly isTiered: boolean }>()
  readonly #tierChecks = new Semaphore(TIER_CHECKS)
  #isDeleting = false

  constructor(ports: { readonly clock: NodeClock; readonly timers: Timers }) {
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
    this.#checked.delete(hosted)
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
    const nowMs = this.#ports.clock.agreedMs() ?? 0
    if (this.#firstExpiryMs <= nowMs) {
      this.#firstExpiryMs = Infinity
      for (const [hosted, expiryMs] of this.#expiryMs) {
        if (expiryMs <= nowMs) this.#retentionDue.add(hosted)
        else this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
      }
    }
    const expired = new Map<HostedLog, number>()
    await forEachYielding(this.#ports.timers, [...this.#retentionDue], 1, async (hosted) => {
      this.#retentionDue.delete(hosted)
      await this.#apply(hosted, 0)
      const { expiredOffset } = hosted.log.retention
      if (expiredOffset !== undefined) expired.set(hosted, expiredOffset)
    })
    // A slow bucket or hold source must not delay the retention of other logs.
    await forEachYielding(this.#ports.timers, [...expired], 1, ([hosted, end]) => {
      if (!this.#checking.has(hosted) && hosted.log.isOpen) void this.#checkHolds(hosted, end)
    })
  }

  async #apply(hosted: HostedLog, checkedEnd: number): Promise<void> {
    await hosted.log.retention.apply(checkedEnd)
    const { expiryMs } = hosted.log.retention
    if (expiryMs < Infinity && this.#all.has(hosted)) this.#expiryMs.set(hosted, expiryMs)
    else this.#expiryMs.delete(hosted)
    this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
  }

  async #checkHolds(hosted: HostedLog, expiredOffset: number): Promise<void> {
    const { log } = hosted
    const { isTiered } = log.retention
    this.#checking.add(hosted)
    try {
      const end = isTiered
        ? await this.#tierChecks.run(async () => (log.isOpen ? await log.tier.confirm(expiredOffset) : 0))
        : await log.cleanup.prepareRetention(expiredOffset)
      if (end > 0 && this.#all.has(hosted)) this.#checked.set(hosted, { end, isTiered })
    } finally {
      this.#checking.delete(hosted)
    }
    if (this.#isDeleting) return
    this.#isDeleting = true
    try {
      await new Promise<void>((resolve) => this.#ports.timers.soon(resolve))
      while (this.#checked.size > 0) await this.#deleteChecked()
    } finally {
      this.#isDeleting = false
    }
  }

  async #deleteChecked(): Promise<void> {
    const checked = [...this.#checked]
    this.#checked.clear()
    const forEach = (act: (hosted: HostedLog, end: number) => Promise<void>) =>
      forEachYielding(this.#ports.timers, checked, 1, async ([hosted, { end, isTiered }]) => {
        // A check of the bucket is no check of the hold sources, and the reverse.
        if (hosted.log.retention.isTiered === isTiered) await act(hosted, end)
      })
    const starts = new Map(checked.map(([hosted]) => [hosted, hosted.log.localLogStartOffset]))
    // A log saves its start offset before it deletes segments. This way, one checkpoint serves all logs.
    await forEach(({ log }, end) => log.retention.advanceStart(end))
    await forEach((hosted, end) => this.#apply(hosted, end))
    // A tier is confirmed in steps, and the next one must not wait for the retention interval.
    await forEachYielding(this.#ports.timers, [...starts], 1, ([hosted, start]) => {
      const { isOpen, localLogStartOffset, retention } = hosted.log
      if (!isOpen || !retention.isTiered || localLogStartOffset === start || this.#checking.has(hosted)) return
      const { expiredOffset } = retention
      if (expiredOffset !== undefined) void this.#checkHolds(hosted, expiredOffset)
    })
  }
}

function firstOf<T>(items: Iterable<T>, count: number): readonly T[] {
  const first: T[] = []
  for (const item of items) if (first.push(item) === count) break
  return first
}
