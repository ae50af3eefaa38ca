// Detects consumers that assign their partitions manually. They commit without joining, so their group looks empty.

import { StringMap, StringSet } from '../../../src/base/string-map.ts'
import type { SourceGroup } from './source-groups.ts'
import type { SourceOffset } from './source-offsets.ts'

/** Commits that are further apart count as unrelated, such as two resets. Kafka's clients commit every 5 s. */
const INTERVAL_MS_MAX = 15_000
/** Rounds observe a commit with some delay. */
const MARGIN_MS = 2_000

interface Commits {
  readonly sum: number
  readonly changedMs: number
  readonly activeUntilMs: number
}

export class CommitWatch {
  readonly #groups = new StringMap<Commits>()

  /** Records a read. Returns true if the group has members, has just committed, or is due to commit again. */
  observe({ group, isActive, isQueue }: SourceGroup, offsets: readonly SourceOffset[], nowMs: number): boolean {
    if (isActive || isQueue) {
      this.#groups.delete(group)
      return isActive
    }
    const sum = offsets.reduce((total, { offset }) => total + offset, 0)
    const last = this.#groups.get(group)
    if (last === undefined) this.#groups.set(group, { sum, changedMs: -Infinity, activeUntilMs: -Infinity })
    if (last === undefined || last.sum === sum) return nowMs < (last?.activeUntilMs ?? -Infinity)
    const intervalMs = nowMs - last.changedMs
    const activeUntilMs = intervalMs > INTERVAL_MS_MAX ? nowMs : nowMs + intervalMs + MARGIN_MS
    this.#groups.set(group, { sum, changedMs: nowMs, activeUntilMs })
    return true
  }

  /** Forgets all other groups. */
  retain(groups: readonly { readonly group: string }[]): void {
    const names = new StringSet(groups.map(({ group }) => group))
    for (const name of [...this.#groups.keys()]) if (!names.has(name)) this.#groups.delete(name)
  }
}
