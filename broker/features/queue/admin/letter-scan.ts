// Redrives the dead letters that no index covers, by reading the dead-letter topic. Each letter names an offset, which the
// partition's leader makes available again. The group's position in the dead-letter topic is stored only after that is
// durable, so an interrupted step may be repeated, but no letter is passed over.

import { throwIf, valueOf, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import type { RedriveRange, RequeuedShare, SkippedDeadLetter } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import { offsetLister } from '../../../cluster/offset-lister.ts'
import { PageKind, totalsOf } from '../../../group/share/delivery-state.ts'
import { advancePosition, type RedrivePosition } from '../../../group/share/redrive-position.ts'
import type { SharePartitionState } from '../../../group/share/share-requests.ts'
import { OUTDATED } from '../dead/redrive-steps.ts'
import { readDeadLetters, type DeadLetter, type DeadLetterTopic } from './dead-letter-reader.ts'
import {
  isInDoubt,
  NO_PROGRESS,
  type QueueStates,
  type RedriveDependencies,
  type Step,
  type StepResult
} from './redrive-step.ts'
import { LINK_ITEMS_MAX } from './share-links.ts'

const END = -1
const START: RedrivePosition = { offset: 0, handled: [] }
/** A position is stored under this partition number once all letters from before the index have been read. */
const COMPLETED = -1

function countUnindexed({ state }: SharePartitionState): number {
  return state === undefined ? 0 : state.deadLetters - (totalsOf(state, PageKind.dead)?.counts[0] ?? 0)
}

export class LetterScan {
  readonly #deps: RedriveDependencies
  readonly #queue: QueueStates
  readonly #topic: DeadLetterTopic
  readonly #caller: BrokerCaller

  constructor(deps: RedriveDependencies, queue: QueueStates, topic: DeadLetterTopic, caller: BrokerCaller) {
    this.#deps = deps
    this.#queue = queue
    this.#topic = topic
    this.#caller = caller
  }

  get #hasIndex(): boolean {
    return supports(this.#deps.image(), 'jobQueues')
  }

  /** Anyone who may write to the topic can add letters, so it is read only if it may have some that the index lacks. */
  get #isNeeded(): boolean {
    if (!this.#hasIndex || this.#queue.partitions.some((one) => countUnindexed(one) > 0)) return true
    // An earlier scan can have made the count too low, by sending a job back twice.
    const positions = Array.from({ length: this.#topic.partitionCount }, (_, index) => this.#storedPosition(index))
    return positions.some((position) => position !== undefined) && this.#storedPosition(COMPLETED) === undefined
  }

  /** Returns the ranges that no redrive has read. A record that fails again is not in them, so every redrive ends. */
  async begin(mayRecount: boolean): Promise<readonly RedriveRange[]> {
    if (!this.#isNeeded) return []
    const { name: topic, partitionCount: length } = this.#topic
    const partitions = Array.from({ length }, (_, partition) => ({ topic, partition }))
    const ends = await offsetLister(this.#deps.brokerCalls, this.#caller)(partitions, END)
    const ranges = ends.flatMap((endOffset, partition) => {
      if (typeof endOffset !== 'number') throw new WeirError(endOffset)
      const { offset } = this.#storedPosition(partition) ?? START
      return offset < endOffset ? [{ partition, offset, endOffset }] : []
    })
    if (!mayRecount) return ranges
    if (ranges.length > 0) {
      // This keeps the scan needed until it has completed, even if a repeated step makes the count too low.
      const { partition } = ranges[0]!
      if (this.#hasIndex && this.#storedPosition(partition) === undefined)
        throwIf(await this.#storePosition(partition, START))
      return ranges
    }
    await this.#forgetCountedLetters()
    // After an error, the next redrive stores it.
    if (this.#hasIndex) await this.#storePosition(COMPLETED, START)
    return []
  }

  /**
   * Every letter that the states count was written before the end offsets were read. If no offset is left to read, those
   * letters have been skipped or deleted by retention.
   */
  async #forgetCountedLetters(): Promise<void> {
    const { groupId: group, partitions } = this.#queue
    const shares = partitions.flatMap((one) => {
      const { partition, topic, topicId } = one
      const forgotten = countUnindexed(one)
      return forgotten > 0 ? [{ topic, topicId, partition, group, offsets: [], copies: [], forgotten }] : []
    })
    // After an error, the next redrive corrects the count.
    await this.#deps.brokerCalls.callLeaders(
      methods.replica.requeueShares,
      shares.slice(0, LINK_ITEMS_MAX),
      this.#caller
    )
  }

  /** Handles letters of the first range, and moves its rest to the end, so that it does not hold up the others. */
  async advance({ ranges: [range, ...others], ...request }: Step): Promise<StepResult> {
    const { limit, mayBeRepeated, redriveId, waitsIfInDoubt } = request
    if (range === undefined) return { ...NO_PROGRESS, ranges: [] }
    const { endOffset, partition, steps: step = 0 } = range
    const { groupId } = this.#queue
    const after = ({ offset }: RedrivePosition, steps: number, isUnknown: boolean) => {
      const rest = offset < endOffset ? [{ ...range, offset, steps }] : []
      return { isInDoubt: isUnknown, ranges: isUnknown && waitsIfInDoubt ? [...rest, ...others] : [...others, ...rest] }
    }
    // Use the stored position instead of the cursor's, because another redrive may have moved it.
    const position = this.#storedPosition(partition) ?? START
    const lost = position.steps?.find((one) => one.redriveId === redriveId && one.step >= step)
    if (lost !== undefined) {
      if (lost.step > step) return { ...NO_PROGRESS, ...after(position, step, true), status: statusOf(OUTDATED) }
      const { expiredOffsets, redriven } = lost
      const skipped = lost.skipped.map((letter) => ({ ...letter, partition }))
      return { ...NO_PROGRESS, ...after(position, step + 1, true), redriven, skipped, expiredOffsets }
    }
    // An earlier attempt may have sent back the last letters, which are then yet to be counted.
    const isNeeded = this.#isNeeded || (mayBeRepeated && redriveId !== undefined)
    if (position.offset >= endOffset || !isNeeded) return { ...NO_PROGRESS, ranges: others }
    const source = { ...this.#topic, partition, groupId, offset: position.offset, endOffset }
    const read = await readDeadLetters(this.#deps, source, this.#caller)
    if (!read.ok) return { ...NO_PROGRESS, ...after(position, step, mayBeRepeated), status: statusOf(read.fault) }
    const { expiredOffsets, letters, nextOffset } = read.value
    const handled = new Set(position.handled)
    const { done, error, isUnknown, redriven, skipped } = await this.#requeue(
      partition,
      letters.filter(({ offset }) => !handled.has(offset)).slice(0, limit),
      mayBeRepeated
    )
    const outcome = { redriven, skipped, expiredOffsets }
    const stored = redriveId === undefined ? undefined : { redriveId, step, ...outcome }
    const next = advancePosition(position, { letters: letters.map(({ offset }) => offset), nextOffset }, done, stored)
    const hasMoved = next.offset > position.offset || done.length > 0
    if (hasMoved) throwIf(await this.#storePosition(partition, next))
    return { ...outcome, ...after(next, step + Number(hasMoved), isUnknown), status: statusOf(error) }
  }

  #storedPosition(partition: number): RedrivePosition | undefined {
    return valueOf(this.#deps.groups.redrivePositions(this.#queue.groupId)).get(this.#topic.id, partition)
  }

  #storePosition(partition: number, position: RedrivePosition): Promise<Fault | undefined> {
    return this.#deps.groups.storeRedrivePosition(this.#queue.groupId, this.#topic.id, partition, position)
  }

  /** `done` has the offsets of the letters that were sent back or skipped. */
  async #requeue(partition: number, letters: readonly DeadLetter[], mayBeRepeated: boolean) {
    const done: number[] = []
    const skipped: SkippedDeadLetter[] = []
    const skip = (offset: number, reason: string) => {
      skipped.push({ partition, offset, reason })
      done.push(offset)
    }
    const targets = this.#groupBySource(partition, letters, skip)
    const results = await this.#deps.brokerCalls.callLeaders(
      methods.replica.requeueShares,
      targets.map(({ share }) => share),
      this.#caller
    )
    let redriven = 0
    let error: Fault | undefined
    let isUnknown = results.some((result) => isInDoubt(result, mayBeRepeated))
    for (const [index, result] of results.entries()) {
      error ??= 'status' in result ? faultOf(result.status) : result
      if (!('status' in result)) continue
      const { lettersOf, share } = targets[index]!
      // An earlier attempt may have got further.
      isUnknown ||= mayBeRepeated && result.handled < share.offsets.length
      const missing = new Set(result.missing)
      for (const offset of share.offsets.slice(0, result.handled)) {
        if (missing.has(offset)) for (const letter of lettersOf.get(offset)!) skip(letter, 'record-deleted')
        else done.push(...lettersOf.get(offset)!)
      }
      redriven += result.handled - missing.size
    }
    skipped.sort((a, b) => a.offset - b.offset)
    return { done, skipped, redriven, error, isUnknown }
  }

  /** `lettersOf` maps a source offset to the offsets of its letters. A letter may have been written twice. */
  #groupBySource(
    letterPartition: number,
    letters: readonly DeadLetter[],
    skip: (offset: number, reason: string) => void
  ) {
    const { groupId: group, partitions } = this.#queue
    const keyOf = ({ partition, topicId }: { topicId: string; partition: number }) => `${topicId} ${partition}`
    const sources = new Map(partitions.filter(({ state }) => state !== undefined).map((one) => [keyOf(one), one]))
    const found = new Map<string, Map<number, number[]>>()
    for (const { offset, source } of letters) {
      if (source === undefined) skip(offset, 'invalid-headers')
      else if (!this.#deps.image().topics.has(source.topicId)) skip(offset, 'topic-deleted')
      else if (!sources.has(keyOf(source))) skip(offset, 'not-in-queue')
      else {
        const lettersOf = found.get(keyOf(source)) ?? new Map<number, number[]>()
        found.set(keyOf(source), lettersOf.set(source.offset, [...(lettersOf.get(source.offset) ?? []), offset]))
      }
    }
    const withCopy = new Set(letters.filter(({ hasCopy }) => hasCopy).map(({ offset }) => offset))
    const { id: letterTopicId, name } = this.#topic
    return [...found].map(([key, lettersOf]) => {
      const { partition, topic, topicId } = sources.get(key)!
      const offsets = [...lettersOf.keys()].sort((a, b) => a - b)
      // A forged copy would become a job, so everyone who may write letters must also be allowed to add jobs.
      const trustsCopies = this.#hasIndex && !this.#deps.access.isGrantedWithout(['produce', name], ['produce', topic])
      const copies = offsets
        .map((offset) => ({ offset, letterTopicId, letterPartition, letterOffset: lettersOf.get(offset)![0]! }))
        .filter(({ letterOffset }) => trustsCopies && withCopy.has(letterOffset))
      return {
        lettersOf,
        share: { group, topic, topicId, partition, offsets, copies, forgotten: 0 } satisfies RequeuedShare
      }
    })
  }
}
