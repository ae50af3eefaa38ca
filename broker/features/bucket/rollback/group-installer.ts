// Installs the groups of one pending rollback. A broker that takes over starts again, which changes nothing.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import type { PointSource } from '../restore/log-restorer.ts'
import { alterRestore, type RestoreDependencies } from '../restore/restore-calls.ts'
import { countShards, readPointGroups } from './point-groups.ts'
import { installGroups } from './shard-calls.ts'

export class GroupInstaller {
  readonly #deps: RestoreDependencies
  readonly #source: PointSource
  readonly #topicId: string
  /** The number of stale members in each shard that has its entries. */
  #stale: number[] = []

  constructor(deps: RestoreDependencies, source: PointSource, topicId: string) {
    this.#deps = deps
    this.#source = source
    this.#topicId = topicId
  }

  /** The number of group members for which the last call to `advance` had to wait. */
  get staleMembers(): number {
    return this.#stale.reduce((sum, count) => sum + count, 0)
  }

  /** Ends the pending state if it can. After a WeirError or an ObjectStoreError, the next call continues. */
  async advance(): Promise<void> {
    const deps = this.#deps
    // A shard that had no stale member is asked too, because a failover or a commit can mark members again.
    this.#stale = await Promise.all(this.#stale.map((_, shard) => installGroups(deps, this.#topicId, shard, [])))
    // A shard without entries gets a request too, which proves that it has seen the rollback and marked its members.
    for (let shard = this.#stale.length; shard < countShards(deps.image()); shard++) {
      const topic = deps.image().topics.get(this.#topicId)
      if (topic?.rollback?.isPending !== true) return
      const entries = await this.#read(topic.source!.sourceTopicId, shard)
      this.#stale[shard] = await installGroups(deps, this.#topicId, shard, entries)
    }
    if (this.staleMembers === 0) await alterRestore(deps, { installedTopicId: this.#topicId })
  }

  async #read(topicId: string, shard: number) {
    const { archives, logger, timers } = this.#deps
    const point = await this.#source.loadPoint()
    const { acceptsLoss } = this.#source
    const pause = () => yieldToEventLoop(timers)
    const entries = await readPointGroups({ source: archives, point, topicId, pause, acceptsLoss }, shard)
    if (entries !== undefined) return entries
    // In a bucket that is not mounted, every object is missing.
    await this.#source.findPoint()
    logger.warn('rolling back without the groups of a damaged offsets partition', { topicId, partition: shard })
    return []
  }
}
