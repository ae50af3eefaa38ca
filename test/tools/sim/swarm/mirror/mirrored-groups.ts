// Two groups commit offsets in the source of a mirror, and one of them moves to the target before the promotion. Checks
// the offsets that the target returns for them (X6).

import type { CommittedLog } from '../../checkers/committed-log.ts'
import type { CopiedLog } from '../../checkers/copied-log.ts'
import { GroupOffsets } from '../group-offsets.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import type { MirrorObserver } from './mirror-observer.ts'

const STAYING = 'staying'
const MOVING = 'moving'
/** The groups that commit only in the source, including those of the other swarm clients. */
const COPIED_GROUPS = [STAYING, 'classic', 'consumer', 'sdk', 'copy']
const COMMITTED_IN_TARGET = 'target'

export class MirroredGroups {
  readonly #source: GroupOffsets
  readonly #target: GroupOffsets
  readonly #observer: MirrorObserver
  /** The highest offset that the staying group has tried to commit for each source log. */
  readonly #attempted = new Map<CommittedLog, number>()
  /** The copies for which the moving group has committed in the target. */
  readonly #moved = new Set<CommittedLog>()

  constructor(source: Swarm, target: Swarm, observer: MirrorObserver) {
    this.#source = new GroupOffsets(source)
    this.#target = new GroupOffsets(target)
    this.#observer = observer
  }

  commitInSource(): Promise<void> {
    const { swarm } = this.#source
    return swarm.repeat('committer', 500, async (random) => {
      const group = pick(random, [STAYING, STAYING, MOVING])
      const log = swarm.pickLog(random)
      if (group === STAYING) this.#attempted.set(log, log.endOffset)
      await this.#source.commit(group, log, '')
    })
  }

  watchTarget(): Promise<void> {
    return this.#target.swarm.repeat('committer', 1_000, async (random) => {
      const { pairs } = this.#observer
      if (pairs.length === 0) return
      const pair = pick(random, pairs)
      await this.#check(pair)
      if (random.below(12) > 0) return
      this.#observer.causedDifferences.add(`group:${MOVING}`)
      await this.#target.commit(MOVING, pair.copy, COMMITTED_IN_TARGET)
      this.#moved.add(pair.copy)
    })
  }

  /** Commits earlier offsets in the source, which a promotion must still copy. */
  async rewind(pairs: readonly CopiedLog[]): Promise<undefined> {
    for (const { source } of pairs) {
      const offset = this.#attempted.get(source)
      if (offset !== undefined) await this.#source.commit(STAYING, source, '', Math.floor(offset / 2))
    }
  }

  /** Describes an offset that differs between the clusters. The source's groups must have stopped. */
  async findDifference(pairs: readonly CopiedLog[]): Promise<string | undefined> {
    for (const pair of pairs) {
      await this.#check(pair)
      for (const group of COPIED_GROUPS) {
        const { committedOffset: original } = await this.#source.fetch(group, pair.source)
        const { committedOffset: copied } = await this.#target.fetch(group, pair.copy)
        if (copied !== original)
          return `group ${group} is at ${pair.copy.name}@${copied}, but at ${original} in the source`
      }
    }
    return undefined
  }

  async #check({ copy, source }: CopiedLog): Promise<void> {
    const { swarm } = this.#target
    const fail = (what: string) => {
      if (!copy.isDeleted) this.#observer.fail(`X6: ${what}`)
    }
    const { committedLeaderEpoch: epoch, committedOffset: offset } = await this.#target.fetch(STAYING, copy)
    const what = `the copied offset ${copy.name}@${offset}`
    // After a forced promotion, an offset is raised to the log start, which skips no record.
    const isRaised = this.#observer.wasForced(copy) && offset <= copy.startOffset
    if (!isRaised && offset > copy.copiedEnd)
      fail(`${what} is beyond the copied records, which end at ${copy.copiedEnd}`)
    if (!isRaised && offset > (this.#attempted.get(source) ?? -1)) fail(`${what} is beyond every commit in the source`)
    // Kafka's Java consumer ignores all metadata whose leader epoch is below that of its committed offset.
    const leaderEpoch = swarm.stateOf(copy)?.leaderEpoch ?? Infinity
    if (epoch > leaderEpoch) fail(`${what} has leader epoch ${epoch}, but the partition is in epoch ${leaderEpoch}`)
    if (!this.#moved.has(copy)) return
    const { metadata } = await this.#target.fetch(MOVING, copy)
    if (metadata !== COMMITTED_IN_TARGET) fail(`a commit for ${copy.name} in the target was overwritten`)
    swarm.world.coverage.reached('mirror: a group that has moved keeps its offset')
  }
}
