// Detects consumers that assign their partitions manually. They commit without joining, so their group looks empty.

import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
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
  /** By group and topic. */
  readonly #groups = new StringMap<Map<string, Commits>>()

  /** Records a read. Returns true if the group has members, or has just committed or is due to in these topics. */
  observe({ group, isActive, isQueue }: SourceGroup, offsets: readonly SourceOffset[], nowMs: number): boolean {
    if (isActive || isQueue) {
      this.#groups.delete(group)
      return isActive
    }
    const topics = this.#groups.get(group) ?? new Map<string, Commits>()
    this.#groups.set(group, topics)
    const byTopic = [...groupByKey(offsets, ({ topic }) => topic)]
    return byTopic.map(([topic, some]) => observeTopic(topics, topic, some, nowMs)).includes(true)
  }

  /** Forgets all other groups. */
  retain(groups: readonly { readonly group: string }[]): void {
    const names = new StringSet(groups.map(({ group }) => group))
    for (const name of [...this.#groups.keys()]) if (!names.has(name)) this.#groups.delete(name)
  }
}

function observeTopic(
  topics: Map<string, Commits>,
  topic: string,
  offsets: readonly SourceOffset[],
  nowMs: number
): boolean {
  const sum = offsets.reduce((total, { offset }) => total + offset, 0)
  const last = topics.get(topic)
  if (last === undefined) topics.set(topic, { sum, changedMs: -Infinity, activeUntilMs: -Infinity })
  if (last === undefined || last.sum === sum) return nowMs < (last?.activeUntilMs ?? -Infinity)
  const intervalMs = nowMs - last.changedMs
  const activeUntilMs = intervalMs > INTERVAL_MS_MAX ? nowMs : nowMs + intervalMs + MARGIN_MS
  topics.set(topic, { sum, changedMs: nowMs, activeUntilMs })
  return true
}
