// Removes a member from its group on behalf of a client that has lost that member's stream.

import { noop } from '../../lib/base/async.ts'
import type { JoinGroup } from '../../lib/rpc/messages.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { Lifetime } from '../lifetime.ts'
import { GroupMembership } from './group-membership.ts'

/** Rejoins as the member, and leaves. It retries until it succeeds or `within` ends, and never rejects. */
export function releaseMember(
  cluster: ClusterClient,
  within: Lifetime,
  join: Omit<JoinGroup, 'memberId' | 'partitions'>,
  memberId: string
): Promise<void> {
  const lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
  const end = () => lifetime.end('member')
  lifetime.onEnd(within.onEnd(end))
  const events = {
    coordinator: { lost: noop, found: () => void membership.leave().then(end) },
    // If the member no longer exists, a client that claims a partition is not admitted, so no rebalance starts.
    owned: () => [{ topic: join.topics[0]!, partition: 0 }],
    rebalance: () => Promise.resolve(),
    lost: end,
    failed: end
  }
  const membership: GroupMembership = new GroupMembership(cluster, lifetime, join, events, memberId)
  membership.start()
  return new Promise((resolve) => lifetime.onEnd(() => resolve()))
}
