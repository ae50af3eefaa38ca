// What the assignors of the new protocol take and return. They work per distinct subscription, not per member: a
// thousand members with the same thousand topics would otherwise cost a million steps.

import { getOrCreate } from '../../../src/base/maps.ts'
import type { Partitions } from './partition-sets.ts'

export interface AssignorMember {
  readonly id: string
  readonly instanceId: string | null
  /** Topics that exist, each once. Members with the same topics should share one array, which is then read once. */
  readonly topicIds: readonly string[]
  /** Its previous target assignment. */
  readonly previous: Partitions
}

/** Returns the partitions by member id. Every partition of a subscribed topic gets exactly one member. */
export type Assignor = (
  members: readonly AssignorMember[],
  partitionsOf: (topicId: string) => number
) => ReadonlyMap<string, Partitions>

/** The members that subscribe to the same topics. */
export interface SharedSubscription {
  readonly topicIds: ReadonlySet<string>
  /** Indexes into the list of all members, ascending. */
  readonly members: number[]
}

export interface SubscriptionIndex {
  /** By the index of a member. */
  readonly ofMember: readonly SharedSubscription[]
  /** By topic id. */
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
