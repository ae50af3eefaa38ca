// Keeps partitions writable while some brokers cannot reach each other, although the controller reaches all of them.
//
// A leadership moves to an ISR member that reaches more replicas, and members that the leader does not reach leave the
// ISR. These are clean elections: every ISR member has all committed records. A leader readmits no broker that it is
// disconnected from, so the former leader cannot be elected again while the fault lasts.

import { topicSetting } from '../../src/config/keys.ts'
import { NO_CONFIGS, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import { replicationFactor } from '../../src/metadata/reassignment.ts'
import { accept, type CommandResult, type KeepAlive } from './command-result.ts'
import { activeIn, unfencedIn } from './election.ts'
import { changePartitions, type Change } from './leadership.ts'

/** Broker id → the brokers that it is disconnected from. Symmetric, and without empty entries. */
export type Disconnections = ReadonlyMap<number, readonly number[]>

export interface AvoidDisconnections {
  readonly kind: 'avoidDisconnections'
  readonly disconnections: Disconnections
}

/** The reply is the number of partitions changed. */
export function avoidDisconnections(
  image: MetadataImage,
  { disconnections }: AvoidDisconnections,
  keepAlive: KeepAlive
): CommandResult<number> {
  const records = changePartitions(image, (topic, old) => {
    keepAlive()
    const lost = disconnections.get(old.leader)
    if (lost === undefined || !old.isr.some((id) => lost.includes(id))) return undefined
    const minIsr = topicSetting(image.configs.topics.get(topic.id) ?? NO_CONFIGS, 'min.insync.replicas')
    return decide(image, disconnections, old, Math.min(minIsr, replicationFactor(old)))
  })
  return accept(records.length, records)
}

function decide(
  image: MetadataImage,
  disconnections: Disconnections,
  old: PartitionImage,
  minIsr: number
): Change | undefined {
  const lostBy = (id: number) => disconnections.get(id) ?? []
  const reachedBy = (id: number, among: readonly number[]) => among.filter((other) => !lostBy(id).includes(other))
  const unfenced = old.replicas.filter(unfencedIn(image))
  const reach = (id: number) => reachedBy(id, unfenced).length
  // With equal reach, as with two replicas, the broker that has lost more peers in the whole cluster is the faulty one.
  const betterFirst = (a: number, b: number) => reach(b) - reach(a) || lostBy(a).length - lostBy(b).length
  const remaining = reachedBy(old.leader, old.isr).filter(unfencedIn(image))
  const canCommit = remaining.length >= minIsr
  // While the leader can commit, a member that it reaches does not take over. The former leader would stay in the ISR,
  // and could be elected again because of a full disk or a corrupt replica.
  const best = old.replicas
    .filter((id) => old.isr.includes(id) && activeIn(image)(id))
    .filter((id) => !canCommit || (reach(id) >= minIsr && !remaining.includes(id)))
    .sort(betterFirst)[0]
  if (best !== undefined && betterFirst(best, old.leader) < 0) {
    // Even a member that cannot commit yet is the better leader: a replica that is added later can catch up with it.
    return { leader: best, isr: reach(best) >= minIsr ? reachedBy(best, old.isr) : old.isr }
  }
  // An ISR below min.insync.replicas would commit nothing either, and would rule out a later election.
  return canCommit ? { isr: remaining } : undefined
}
