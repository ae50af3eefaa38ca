// Groups the leader, ISR and replica changes of one Raft entry. A failover of thousands of partitions becomes one
// change of leaders and one of ISRs, which take a few bytes per partition and still name each of them.

import { isSameList } from '../../src/lib/base/compare.ts'
import type { HistoryCause, HistoryType } from '../../src/lib/base/history-kinds.ts'
import { eligibleOf, withChange, type MetadataImage, type PartitionImage } from '../../src/lib/metadata/image.ts'
import { queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import { isReassigning, originalReplicas, targetReplicas } from '../../src/lib/metadata/reassignment.ts'
import type { CancelQueuedMoveRecord, PartitionChangeRecord, QueueMoveRecord } from '../../src/lib/metadata/records.ts'
import type { Change, Origin, Transition } from './events.ts'

/** A change is continued in another one at about this size, so that none exceeds the limit of its queue. */
const CHANGE_BYTES_MAX = 448 * 1024
/** Upper bounds of the JSON size of a number with its comma, and of the fixed parts of a topic and a transition. */
const NUMBER_BYTES = 7
const BROKER_ID_BYTES = 11
const TOPIC_BYTES = 5
const TRANSITION_BYTES = 52

/** The order of the changes of one entry. */
const TYPES = [
  'move-queued',
  'move-started',
  'move-canceled',
  'isr-changed',
  'leader-changed',
  'move-completed'
] as const satisfies readonly HistoryType[]
type PartitionChangeType = (typeof TYPES)[number]

interface TransitionDraft extends Transition {
  readonly topics: [string, ...number[]][]
}

interface Draft {
  readonly type: PartitionChangeType
  readonly cause: HistoryCause
  readonly transitions: TransitionDraft[]
  bytes: number
  /** The transitions by a hash of their broker ids. */
  readonly index: Map<number, TransitionDraft[]>
}

type Details = Pick<Transition, 'unclean' | 'eligible'>

const NO_DETAILS: Details = {}
const NO_BROKERS: readonly number[] = []

export class PartitionChanges {
  readonly #before: MetadataImage
  readonly #cause: HistoryCause
  readonly #drafts: Draft[] = []
  /** The partition whose record is being added. */
  #topic = ''
  #partition = 0

  constructor(before: MetadataImage, { cause }: Origin) {
    this.#before = before
    this.#cause = cause
  }

  list(): readonly Change[] {
    return this.#drafts
      .toSorted((a, b) => TYPES.indexOf(a.type) - TYPES.indexOf(b.type))
      .map(({ type, cause, transitions }) => ({ type, cause, transitions }))
  }

  change(record: PartitionChangeRecord): void {
    const old = this.#select(record)
    if (old === undefined) return
    const { leader, replicas } = record
    // A leader's ISR proposal has one of three causes, which only the change itself shows.
    const isProposal = this.#cause === 'follower-caught-up'
    const cause = isProposal && replicas !== undefined ? 'move' : this.#cause
    if (leader !== undefined && leader !== old.leader) {
      // The first election after a quorum recovery has no ISR to choose from, but loses no records.
      const isUnclean = record.leaderRecovering === true && cause !== 'quorum-recovery'
      this.#add(
        'leader-changed',
        cause,
        leaderList(old.leader),
        leaderList(leader),
        isUnclean ? { unclean: true } : NO_DETAILS
      )
    }
    this.#addIsrChange(cause, old, record)
    if (replicas !== undefined) this.#addMove(cause, old, withChange(old, record))
  }

  queue(record: QueueMoveRecord | CancelQueuedMoveRecord): void {
    const replicas = this.#select(record)?.replicas
    if (replicas === undefined) return
    if (record.kind === 'queueMove') return this.#add('move-queued', this.#cause, replicas, record.replicas)
    const move = queuedMoveOf(this.#before, record.topicId, record.partition)
    if (move !== undefined) this.#add('move-canceled', this.#cause, replicas, move.replicas)
  }

  #addIsrChange(cause: HistoryCause, old: PartitionImage, record: PartitionChangeRecord): void {
    const { isr = old.isr, eligible = eligibleOf(old) } = record
    if (haveSameMembers(isr, old.isr) && haveSameMembers(eligible, eligibleOf(old))) return
    const hasOnlyGrown = isr.length > old.isr.length && old.isr.every((id) => isr.includes(id))
    const specific = cause === 'follower-caught-up' && !hasOnlyGrown ? 'follower-lag' : cause
    this.#add('isr-changed', specific, old.isr, isr, eligible.length > 0 ? { eligible } : NO_DETAILS)
  }

  #addMove(cause: HistoryCause, old: PartitionImage, next: PartitionImage): void {
    const original = originalReplicas(old)
    if (isReassigning(next)) return this.#add('move-started', cause, original, targetReplicas(next))
    const isCanceled = isReassigning(old) && haveSameMembers(next.replicas, original)
    if (isCanceled) this.#add('move-canceled', cause, original, targetReplicas(old))
    else this.#add('move-completed', cause, original, next.replicas)
  }

  /** Makes the record's partition the current one, and returns its state before the entry. */
  #select({
    topicId,
    partition
  }: {
    readonly topicId: string
    readonly partition: number
  }): PartitionImage | undefined {
    const topic = this.#before.topics.get(topicId)
    this.#topic = topic?.name ?? ''
    this.#partition = partition
    return topic?.partitions[partition]
  }

  #add(
    type: PartitionChangeType,
    cause: HistoryCause,
    before: readonly number[],
    after: readonly number[],
    details = NO_DETAILS
  ): void {
    const draft = this.#draftFor(type, cause)
    const { topics } = transitionIn(draft, before, after, details)
    const last = topics.at(-1)
    if (last?.[0] === this.#topic) last.push(this.#partition)
    else {
      topics.push([this.#topic, this.#partition])
      draft.bytes += this.#topic.length + TOPIC_BYTES
    }
    draft.bytes += NUMBER_BYTES
  }

  #draftFor(type: PartitionChangeType, cause: HistoryCause): Draft {
    const found = this.#drafts.findLast((draft) => draft.type === type && draft.cause === cause)
    if (found !== undefined && found.bytes < CHANGE_BYTES_MAX) return found
    const draft: Draft = { type, cause, transitions: [], bytes: 0, index: new Map() }
    this.#drafts.push(draft)
    return draft
  }
}

/** Finds or adds a transition. This runs for every partition of a failover, so it builds no string as a key. */
function transitionIn(
  draft: Draft,
  before: readonly number[],
  after: readonly number[],
  details: Details
): TransitionDraft {
  const { unclean, eligible = NO_BROKERS } = details
  const hash = hashIds(after, hashIds(before, before.length))
  const candidates = draft.index.get(hash) ?? []
  for (const known of candidates) {
    if (
      isSameList(known.before, before) &&
      isSameList(known.after, after) &&
      known.unclean === unclean &&
      isSameList(known.eligible ?? NO_BROKERS, eligible)
    ) {
      return known
    }
  }
  const transition: TransitionDraft = { before, after, ...details, topics: [] }
  draft.index.set(hash, [...candidates, transition])
  draft.transitions.push(transition)
  draft.bytes += TRANSITION_BYTES + (before.length + after.length + eligible.length) * BROKER_ID_BYTES
  return transition
}

function hashIds(ids: readonly number[], seed: number): number {
  let hash = seed
  for (const id of ids) hash = (Math.imul(hash, 131) + id) & 0x3fffffff
  return hash
}

function leaderList(leader: number): readonly number[] {
  return leader === -1 ? NO_BROKERS : [leader]
}

function haveSameMembers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id))
}
