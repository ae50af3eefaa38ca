// Keeps partitions writable when some brokers cannot reach each other but all of them can reach the controller.
//
// Leadership moves to an ISR member that can reach more replicas, and members that the leader cannot reach are removed
// from the ISR. These are clean elections, because every ISR member has all committed records. A leader never adds an
// unreachable broker back to the ISR, so the former leader cannot be re-elected until the network recovers.
//
// If only an eligible replica outside the ISR could commit, the leader resigns, because electing such a replica requires
// a comparison of the logs (recovery-elections.ts).

import { topicSetting } from '../../src/config/resolver.ts'
import { eligibleOf, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import { replicationFactor } from '../../src/metadata/reassignment.ts'
import { accept, type CommandResult, type KeepAlive } from './command-result.ts'
import { activeIn, unfencedIn } from './election.ts'
import { changePartitions, type PartitionUpdate } from './partition-change.ts'

/** Maps each broker id to the brokers that it cannot reach. The relation is symmetric, and no list is empty. */
export type Disconnections = ReadonlyMap<number, readonly number[]>

export interface AvoidDisconnections {
  readonly kind: 'avoidDisconnections'
  readonly disconnections: Disconnections
  /** The brokers that do not receive the controller's responses, and may soon be fenced. */
  readonly unresponsive: readonly number[]
  /** The partitions whose leader may resign, as keys of `isolatedPartitions`. */
  readonly isolated?: readonly string[]
}

/**
 * Changes the leader or ISR of each partition whose leader cannot reach an ISR member. The command's result is the
 * number of partitions changed.
 */
export function avoidDisconnections(
  image: MetadataImage,
  command: AvoidDisconnections,
  keepAlive: KeepAlive
): CommandResult<number> {
  const { disconnections, isolated = [] } = command
  const stillIsolated = isolated.length > 0 ? isolatedPartitions(image, command) : undefined
  const resigning = new Set(isolated.map((key) => stillIsolated?.get(key)?.partition))
  const records = changePartitions(image, (topic, old) => {
    keepAlive()
    if (resigning.has(old)) return { leader: -1, isr: [] }
    const lost = disconnections.get(old.leader)
    if (lost === undefined || !old.isr.some((id) => lost.includes(id))) return undefined
    return decide(image, command, old, minIsrOf(image, topic.id, old))
  })
  return accept(records.length, records)
}

export interface IsolatedPartition {
  readonly topicId: string
  readonly index: number
  readonly partition: PartitionImage
  /** The eligible replicas that could commit, and can take part in an election. */
  readonly successors: readonly number[]
}

/** Returns the partitions that only an eligible replica outside the ISR can make writable, keyed by topic id and index. */
export function isolatedPartitions(
  image: MetadataImage,
  { disconnections, unresponsive }: Pick<AvoidDisconnections, 'disconnections' | 'unresponsive'>
): Map<string, IsolatedPartition> {
  const isolated = new Map<string, IsolatedPartition>()
  for (const { id: topicId, partitions } of image.topics.values()) {
    for (const [index, partition] of partitions.entries()) {
      if (eligibleOf(partition).length === 0 || !disconnections.has(partition.leader)) continue
      const connected = connectedReplicas(image, disconnections, topicId, partition)
      const successors = connected.filter((id) => eligibleOf(partition).includes(id) && !unresponsive.includes(id))
      if (successors.length > 0 && !connected.some((id) => partition.isr.includes(id))) {
        isolated.set(`${topicId}/${index}`, { topicId, index, partition, successors })
      }
    }
  }
  return isolated
}

/** Returns the replicas that can reach enough other replicas to commit as the leader. */
export function connectedReplicas(
  image: MetadataImage,
  disconnections: Disconnections,
  topicId: string,
  partition: PartitionImage
): readonly number[] {
  const minIsr = minIsrOf(image, topicId, partition)
  const usable = usableReplicas(image, partition)
  return usable.filter((id) => usable.filter((other) => canReach(disconnections, id, other)).length >= minIsr)
}

export function canReach(disconnections: Disconnections, from: number, to: number): boolean {
  return disconnections.get(from)?.includes(to) !== true
}

function minIsrOf(image: MetadataImage, topicId: string, partition: PartitionImage): number {
  return Math.min(topicSetting(image, topicId, 'min.insync.replicas'), replicationFactor(partition))
}

/** A draining broker is on its way out, so it counts only if it is already in the ISR. */
function usableReplicas(image: MetadataImage, { isr, replicas }: PartitionImage): readonly number[] {
  return replicas.filter((id) => (isr.includes(id) ? unfencedIn(image) : activeIn(image))(id))
}

function decide(
  image: MetadataImage,
  { disconnections, unresponsive }: AvoidDisconnections,
  old: PartitionImage,
  minIsr: number
): PartitionUpdate | undefined {
  const lostBy = (id: number) => disconnections.get(id) ?? []
  const reachedBy = (id: number, among: readonly number[]) =>
    among.filter((other) => canReach(disconnections, id, other))
  const usable = usableReplicas(image, old)
  const reach = (id: number) => reachedBy(id, usable).length
  // Prefer the broker that can reach more replicas. If two brokers reach equally many, prefer the one with fewer
  // unreachable peers in the whole cluster. With only two replicas, this second rule always decides.
  const betterFirst = (a: number, b: number) => reach(b) - reach(a) || lostBy(a).length - lostBy(b).length
  const remaining = reachedBy(old.leader, old.isr).filter(unfencedIn(image))
  // An unresponsive leader is about to be replaced, so the ISR must keep the members that can take over.
  const canCommit = remaining.length >= minIsr && !unresponsive.includes(old.leader)
  // If the current leader can still commit, consider only the ISR members that it cannot reach. Electing any other
  // member would leave the current leader in the ISR. The current leader could then be re-elected if the new leader had
  // a full disk or a corrupt replica.
  const candidates = usable
    .filter((id) => old.isr.includes(id) && !unresponsive.includes(id))
    .filter((id) => !canCommit || (reach(id) >= minIsr && !remaining.includes(id)))
    .sort(betterFirst)
  const active = candidates.filter(activeIn(image))
  // A broker drains for as long as it is being decommissioned. It is elected only if no other broker could commit.
  const best = canCommit ? active[0] : ([...active, ...candidates].find((id) => reach(id) >= minIsr) ?? active[0])
  if (best !== undefined && betterFirst(best, old.leader) < 0) {
    // Elect the best-connected ISR member. Do so even if that member reaches too few replicas to commit. A replica that
    // is added later can then catch up with this leader.
    return { leader: best, isr: reach(best) >= minIsr ? reachedBy(best, old.isr) : old.isr }
  }
  // Do not shrink the ISR below min.insync.replicas. The partition would still be unable to commit, and the removed
  // members would no longer be eligible to lead.
  return canCommit ? { isr: remaining } : undefined
}
