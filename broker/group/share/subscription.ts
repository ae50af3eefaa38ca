// The members of a share group that subscribe to the same topics, and their target assignment. Each subscription is
// assigned on its own, so the cost of a rebalance does not depend on the rest of the group.

import { StringSet } from '../../../src/lib/base/string-map.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Partitions } from '../consumer/partition-sets.ts'
import { assignSimply } from './simple-assignor.ts'

interface SubscribedTopic {
  readonly topicId: string
  readonly count: number
  /** The number of partition 0, when the partitions of all subscribed topics are numbered consecutively. */
  readonly first: number
}

export class Subscription<Member> {
  readonly key: string
  readonly topicNames: readonly string[]
  readonly areWorkers: boolean
  /** The numbers of each member's partitions, in ascending order. Not used for workers, who get all. */
  readonly #members = new Map<Member, readonly number[]>()
  #topics: readonly SubscribedTopic[] = []
  #names: StringSet | undefined
  #partitionCount = 0
  /** The assignment that all workers share. */
  #all: Partitions | undefined
  #resolvedIn: MetadataImage['topics'] | undefined
  #isBalanced = false
  #rebalancedAtMs = -Infinity

  constructor(key: string, topicNames: readonly string[], areWorkers: boolean) {
    this.key = key
    this.topicNames = topicNames
    this.areWorkers = areWorkers
  }

  includes(topic: string): boolean {
    return (this.#names ??= new StringSet(this.topicNames)).has(topic)
  }

  get size(): number {
    return this.#members.size
  }
  get isBalanced(): boolean {
    return this.#isBalanced || this.areWorkers
  }

  /** Until the next rebalance, the new member shares one partition with its current readers. */
  add(member: Member): void {
    this.#members.set(member, this.#partitionCount === 0 ? [] : [this.#members.size % this.#partitionCount])
    this.#isBalanced = false
  }

  delete(member: Member): void {
    this.#members.delete(member)
    this.#isBalanced = false
  }

  /** Looks up the topics. Returns true if their partitions have changed since the last call. */
  resolve(image: MetadataImage): boolean {
    if (this.#resolvedIn === image.topics) return false
    const before = this.#topics
    const isFirst = this.#resolvedIn === undefined
    this.#resolvedIn = image.topics
    const topics: SubscribedTopic[] = []
    let first = 0
    for (const name of this.topicNames) {
      const topic = topicByName(image, name)
      if (topic === undefined) continue
      topics.push({ topicId: topic.id, count: topic.partitions.length, first })
      first += topic.partitions.length
    }
    const isSame = (one: SubscribedTopic, at: number) =>
      one.topicId === before[at]!.topicId && one.count === before[at]!.count
    if (topics.length === before.length && topics.every(isSame)) return false
    const firstOf = new Map(topics.map((topic) => [topic.topicId, topic.first]))
    for (const [member, numbers] of this.#members) {
      const kept = this.#partitionsOf(numbers).filter(({ topicId }) => firstOf.has(topicId))
      this.#members.set(
        member,
        kept.flatMap(({ partitions, topicId }) => partitions.map((index) => firstOf.get(topicId)! + index))
      )
    }
    this.#topics = topics
    this.#partitionCount = first
    this.#all = undefined
    this.#isBalanced = false
    this.#rebalancedAtMs = -Infinity
    return !isFirst
  }

  /** Rebalances if that is necessary, and if the last rebalance was at least `intervalMs` ago. Returns true if it did. */
  rebalance(nowMs: number, intervalMs: number): boolean {
    if (this.isBalanced || nowMs - this.#rebalancedAtMs < intervalMs) return false
    const assigned = assignSimply([...this.#members.values()], this.#partitionCount)
    let at = 0
    for (const member of this.#members.keys()) {
      this.#members.set(
        member,
        assigned[at++]!.sort((a, b) => a - b)
      )
    }
    this.#isBalanced = true
    this.#rebalancedAtMs = nowMs
    return true
  }

  assignmentOf(member: Member): Partitions {
    if (!this.areWorkers) return this.#partitionsOf(this.#members.get(member)!)
    return (this.#all ??= this.#partitionsOf(Array.from({ length: this.#partitionCount }, (_, number) => number)))
  }

  #partitionsOf(numbers: readonly number[]): Partitions {
    const found: { topicId: string; partitions: number[] }[] = []
    let at = 0
    for (const number of numbers) {
      while (number >= this.#topics[at]!.first + this.#topics[at]!.count) at++
      const { first, topicId } = this.#topics[at]!
      if (found.at(-1)?.topicId !== topicId) found.push({ topicId, partitions: [] })
      found.at(-1)!.partitions.push(number - first)
    }
    return found
  }
}
