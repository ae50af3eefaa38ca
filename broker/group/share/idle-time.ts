// Measures how long nobody has attended to each topic of a share group. The start is stored in the group's record, so
// that it outlasts the coordinator. A paused group has none, so its time starts again when it is resumed.

import type { ShardContext } from '../../coordinator/shard.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'
import type { IdleStart } from './share-records.ts'

/** After an outage of the whole cluster, workers get this long to return. */
const LOAD_GRACE_MS = 3_600_000
/** Bounds the record. The time of further topics starts again with each change of members. */
const UNSUBSCRIBED_MAX = 100

export class IdleTime {
  stored: IdleStart = {}
  readonly #context: ShardContext<GroupRecord>
  readonly #settings: GroupCoordinatorSettings
  readonly #groupId: string
  readonly #loadedMs: number

  constructor(context: ShardContext<GroupRecord>, settings: GroupCoordinatorSettings, groupId: string) {
    this.#context = context
    this.#settings = settings
    this.#groupId = groupId
    this.#loadedMs = context.clock.monotonicMs()
  }

  /** The fields that make the time start now. */
  get restarted(): IdleStart {
    if (this.#settings.shareSettingsOf(this.#groupId).isPaused) return {}
    const restoreEpoch = this.#context.image().restore?.epochBase
    return { emptySinceMs: Math.floor(this.#context.clock.wallMs()), restoreEpoch }
  }

  /** Like `restarted`, but the time of these topics continues, so that deploys do not keep them from expiring. */
  restartedExcept(topicIds: readonly string[]): IdleStart {
    if (topicIds.length === 0 || this.isOutdated || this.stored.emptySinceMs === undefined) return this.restarted
    const unsubscribed = topicIds
      .slice(0, UNSUBSCRIBED_MAX)
      .map((topicId) => ({ topicId, sinceMs: this.#sinceMs(topicId) }))
    return { ...this.restarted, unsubscribed }
  }

  #sinceMs(topicId: string): number {
    const { emptySinceMs = Infinity, unsubscribed } = this.stored
    return unsubscribed?.find((one) => one.topicId === topicId)?.sinceMs ?? emptySinceMs
  }

  /** True after a pause, a resumption or a restore, and if an earlier release has written the record. */
  get isOutdated(): boolean {
    const { emptySinceMs, restoreEpoch } = this.restarted
    const { stored } = this
    return (emptySinceMs === undefined) !== (stored.emptySinceMs === undefined) || restoreEpoch !== stored.restoreEpoch
  }

  /** True once offsets.retention.minutes have passed. It has a meaning only for a topic without subscribers. */
  hasExpired(topicId: string): boolean {
    const { clock } = this.#context
    const { offsetsRetentionMs } = this.#settings
    return (
      (clock.agreedMs() ?? 0) - this.#sinceMs(topicId) >= offsetsRetentionMs &&
      clock.monotonicMs() - this.#loadedMs >= Math.min(offsetsRetentionMs, LOAD_GRACE_MS) &&
      !this.isOutdated
    )
  }
}
