// Pairs each partition in the target of a mirror with its source, and checks the pair after every event.

import type { TopicImage } from '../../../../../src/lib/metadata/image.ts'
import { isMirrored, type TopicMirror } from '../../../../../src/lib/metadata/mirror.ts'
import { tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { CopiedLog } from '../../checkers/copied-log.ts'
import type { Swarm } from '../swarm.ts'

export class MirrorObserver {
  readonly #source: Swarm
  readonly #target: Swarm
  readonly #pairs = new Map<CommittedLog, CopiedLog>()
  /** The latest state of each copy, keyed by topic id. */
  readonly #states = new Map<string, TopicMirror>()
  /** The ids of the copies for which an operator has tried to accept a gap. */
  readonly acceptedGaps = new Set<string>()
  /** The names of the differences that clients of the target may have caused. A promotion accepts no others. */
  readonly causedDifferences = new Set<string>()
  /** The source's partitions whose topic has at some time not had its own cleanup.policy with `compact`. */
  readonly uncompacted = new Set<CommittedLog>()
  /** The time at which each copy was promoted, keyed by topic id. */
  readonly promotedMs = new Map<string, number>()

  constructor(source: Swarm, target: Swarm) {
    this.#source = source
    this.#target = target
    // In a failback seed, the target has had topics before this mirror.
    const earlier = new Set(target.recorder.topics.keys())
    target.recorder.onTopicsChanged = () => {
      for (const topic of target.recorder.topics.values()) if (!earlier.has(topic.id)) this.#follow(topic)
    }
  }

  /** The partitions whose copy has not been deleted. */
  get pairs(): readonly CopiedLog[] {
    return [...this.#pairs.values()].filter(({ copy }) => !copy.isDeleted)
  }

  isMirrored({ identity }: CommittedLog): boolean {
    return isMirrored({ mirror: this.#states.get(identity.topicId) })
  }

  wasForced({ identity }: CommittedLog): boolean {
    return this.#states.get(identity.topicId)?.wasForced === true
  }

  /** Returns how far a source partition has ever been copied. */
  copiedEndOf(log: CommittedLog): number {
    return Math.max(0, ...[...this.#pairs.values()].map(({ copy, source }) => (source === log ? copy.copiedEnd : 0)))
  }

  /** Returns the offset before which an operator has deleted a copy's records by turning its tiering off. */
  discardedEndOf({ identity: { partition, topicId } }: CommittedLog): number {
    return tierHeadOf(this.#target.cluster.image!, topicId, partition).discardedOffset
  }

  readonly fail = (what: string): void => {
    this.#target.world.fail('mirror', what)
  }

  /** A leader follows the source's log start until it learns of the promotion. */
  followLogStarts(): void {
    for (const { copy, source } of this.#pairs.values())
      if (source.startOffset > 0) this.#target.recorder.logStarts.allowTrim(copy.name, source.startOffset)
  }

  check(): void {
    const { image } = this.#source.cluster
    for (const pair of this.#pairs.values()) {
      const { copy, source } = pair
      pair.check()
      const configs = image?.configs.topics.get(source.identity.topicId)
      if (configs !== undefined && configs.get('cleanup.policy')?.includes('compact') !== true)
        this.uncompacted.add(source)
      if (copy.startOffset <= source.startOffset || copy.isDeleted || !this.isMirrored(copy)) continue
      if (copy.startOffset <= this.discardedEndOf(copy)) continue
      this.fail(`X2: the copy of ${copy.name} starts at ${copy.startOffset}, but its source at ${source.startOffset}`)
    }
  }

  #follow({ id, mirror, name }: TopicImage): void {
    if (mirror === undefined) return this.fail(`X5: ${name} was created in the target, but not by the mirror`)
    const before = this.#states.get(id)
    this.#states.set(id, mirror)
    const { coverage, nowMs } = this.#target.world
    for (const [partition, offset] of mirror.startOffsets.entries()) {
      const copy = this.#target.recorder.logOf({ topicId: id, partition })!
      const source = this.#source.recorder.logOf({ topicId: mirror.sourceTopicId, partition })
      if (source === undefined) return this.fail(`X1: the source of ${copy.name} has never existed`)
      if (!this.#pairs.has(copy)) {
        this.#pairs.set(copy, new CopiedLog(source, copy, this.fail))
        if (offset > 0) coverage.reached('mirror: a copy starts above offset 0')
        if (before !== undefined) coverage.reached('mirror: a partition is added to a copy')
      } else if (offset !== before!.startOffsets[partition] && !this.acceptedGaps.has(id)) {
        this.fail(`X2: ${copy.name} skips to ${offset}, but no operator has accepted a gap`)
      }
      this.#pairs.get(copy)!.startAt(offset)
    }
    if (mirror.state === 'promoted' && !this.promotedMs.has(id)) this.promotedMs.set(id, nowMs)
    if (before?.state === 'promoted' && mirror.state !== 'promoted') this.fail(`X7: ${name} is no longer promoted`)
    if (mirror.state !== 'stopped' || before?.state === 'stopped') return
    const { code, reason } = mirror.stop!
    coverage.reached(`mirror: a copy stops (${code})`)
    if (this.pairs.some((pair) => pair.copy.identity.topicId === id && pair.justifiesStop(code))) return
    this.fail(`X4: the copy of ${name} stops without a cause: ${code}: ${reason}`)
  }
}
