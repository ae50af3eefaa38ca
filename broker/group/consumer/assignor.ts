// The input and output types of the server-side assignors. Assignors iterate over distinct subscriptions instead of
// members, because 1,000 members with the same 1,000 topics would otherwise take a million steps.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { Partitions } from './partition-sets.ts'

export interface AssignorMember {
  readonly id: string
  readonly instanceId: string | null
  /**
   * The distinct ids of the existing subscribed topics. Members with the same topics should share one array, so that it
   * is read only once.
   */
  readonly topicIds: readonly string[]
  /** The member's previous target assignment. */
  readonly previous: Partitions
}

/** Returns the assignment for each member id. Every partition of a subscribed topic goes to exactly one member. */
export type Assignor = (
  members: readonly AssignorMember[],
  partitionsOf: (topicId: string) => number
) => ReadonlyMap<string, Partitions>

/** A set of topics and the members that subscribe to exactly that set. */
export interface SharedSubscription {
  readonly topicIds: ReadonlySet<string>
  /** The members' indexes in the assignor's member list, in ascending order. */
  readonly members: number[]
}

export interface SubscriptionIndex {
  /** The subscription of each member, by the member's index. */
  readonly ofMember: readonly SharedSubscription[]
  /** The subscriptions that include each topic, keyed by topic id. */
  readonly ofTopic: ReadonlyMap<string, readonly SharedSubscription[]>
}

export function subscriptionsOf(members: readonly AssignorMember[]): SubscriptionIndex {
  const byArray = new Map<readonly string[], SharedSubscription>()
  const byContent = new Map<string, SharedSubscription>()
  const ofMember = members.map(({ topicIds }, index) => {
    const subscription = getOrCreate(byArray, topicIds, () =>
      getOrCreate(byContent, topicIds.join(), () => ({ topicIds: new Set(topicIds), members: [] }))
    )
    subscription.members.push(index)
    return subscription
  })
  const ofTopic = new Map<string, SharedSubscription[]>()
  for (const subscription of byContent.values()) {
    for (const topicId of subscription.topicIds) getOrCreate(ofTopic, topicId, () => []).push(subscription)
  }
  return { ofMember, ofTopic }
}
