// Remembers which logs need retention, compaction or a look at their files, so that timers do not walk over all of
// them. A log that nothing happens to costs nothing until its oldest records expire.

import { forEachYielding } from '../../src/base/async.ts'
import type { Clock, Timers } from '../../src/ports.ts'
import type { HostedLog } from './hosted-log.ts'

/** Most logs whose files one call checks: of those that have changed, and of all in turn. */
const CHANGED_CHECKS = 32
const ROUTINE_CHECKS = 8

export class LogUpkeep {
  readonly #ports: { readonly clock: Clock; readonly timers: Timers }
  /** All logs; that whose files were checked longest ago comes first. */
  readonly #all = new Set<HostedLog>()
  readonly #unchecked = new Set<HostedLog>()
  readonly #compactable = new Set<HostedLog>()
  /** Changed since retention looked at them. */
  readonly #unretained = new Set<HostedLog>()
  /** When retention has work in a log that stays as it is, by the wall clock, and the earliest of these times. */
  readonly #expiryMs = new Map<HostedLog, number>()
  #firstExpiryMs = Infinity

  constructor(ports: { readonly clock: Clock; readonly timers: Timers }) {
    this.#ports = ports
  }

  /** The log is new, or its offsets, segments or configuration have changed. */
  changed(hosted: HostedLog): void {
    this.#all.add(hosted)
    this.#unchecked.add(hosted)
    this.#unretained.add(hosted)
    if (hosted.log.compaction.hasWork) this.#compactable.add(hosted)
  }

  remove(hosted: HostedLog): void {
    for (const logs of [this.#all, this.#unchecked, this.#compactable, this.#unretained, this.#expiryMs]) {
      logs.delete(hosted)
    }
  }

  /** The logs with records that compaction will have to look at. */
  *compactable(): Iterable<HostedLog> {
    for (const hosted of this.#compactable) {
      if (hosted.log.compaction.hasWork) yield hosted
      else this.#compactable.delete(hosted)
    }
  }

  /** Takes logs offline whose files somebody has deleted or replaced. Those in use come first. */
  async checkFiles(): Promise<void> {
    const due = new Set([...firstOf(this.#unchecked, CHANGED_CHECKS), ...firstOf(this.#all, ROUTINE_CHECKS)])
    for (const hosted of due) {
      this.#unchecked.delete(hosted)
      if (this.#all.delete(hosted)) this.#all.add(hosted)
      await hosted.log.checkFiles()
    }
  }

  async applyRetention(): Promise<void> {
    const nowMs = this.#ports.clock.wallMs()
    if (this.#firstExpiryMs <= nowMs) {
      this.#firstExpiryMs = Infinity
      for (const [hosted, expiryMs] of this.#expiryMs) {
        if (expiryMs <= nowMs) this.#unretained.add(hosted)
        else this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
      }
    }
    await forEachYielding(this.#ports.timers, [...this.#unretained], 1, async (hosted) => {
      this.#unretained.delete(hosted)
      await hosted.log.applyRetention()
      const { expiryMs } = hosted.log
      if (expiryMs < Infinity && this.#all.has(hosted)) this.#expiryMs.set(hosted, expiryMs)
      else this.#expiryMs.delete(hosted)
      this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs)
    })
  }
}

function firstOf<T>(items: Iterable<T>, count: number): readonly T[] {
  const first: T[] = []
  for (const item of items) if (first.push(item) === count) break
  return first
}
