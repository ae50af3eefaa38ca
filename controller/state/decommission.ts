// Permanently removes a broker from the cluster by reassigning all its replicas and then unregistering it.

import { err, ok, type Result } from '../../src/base/error-code.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../../src/metadata/image.ts'
import { targetReplicas } from '../../src/metadata/reassignment.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../src/metadata/records.ts'
import { isInternalTopic } from '../../src/metadata/topic-name.ts'
import { notRegistered } from './broker-epoch.ts'
import { partitionChange } from './leadership.ts'
import { startReassignment } from './reassignment-commands.ts'
import { accept, type CommandResult } from './command-result.ts'
import { Placement } from './placement.ts'

/** The maximum number of a broker's partitions that are reassigned concurrently. */
const MOVING_MAX = 1_000
/** The maximum number of leaderless partitions listed in one reply. */
const LEADERLESS_MAX = 20

/**
 * Moves all replicas off a broker and excludes the broker from future replica placement. The caller must repeat the
 * command until no replicas are left. The broker is then unregistered if it is fenced.
 */
export interface DecommissionBroker {
  readonly kind: 'decommissionBroker'
  readonly brokerId: number
  /** The random seed that breaks ties in replica placement. */
  readonly seed: number
}

export interface DecommissionReply {
  /** The number of partitions that still have a replica on the broker. */
  readonly remaining: number
  readonly forgotten: boolean
  /**
   * The number of remaining partitions that have no leader. They cannot move, because there is nothing to copy from.
   */
  readonly leaderless: number
  readonly firstLeaderless: readonly LeaderlessPartition[]
}

export interface LeaderlessPartition {
  readonly topic: string
  readonly partition: number
  readonly isr: readonly number[]
}

export function decommissionBroker(
  image: MetadataImage,
  { brokerId, seed }: DecommissionBroker
): CommandResult<DecommissionReply> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return notRegistered(brokerId)
  const held = [...image.topics.values()].flatMap((topic) =>
    topic.partitions.flatMap((state, partition) =>
      state.replicas.includes(brokerId) ? [{ topic, partition, state }] : []
    )
  )
  if (held.length === 0 && broker.fenced) {
    return accept({ remaining: 0, forgotten: true, leaderless: 0, firstLeaderless: [] }, [
      { kind: 'unregisterBroker', brokerId, brokerEpoch: broker.epoch }
    ])
  }
  const staying = held.filter(({ state }) => targetReplicas(state).includes(brokerId))
  const moves = moveOff(
    withDraining(image, broker),
    brokerId,
    staying.slice(0, Math.max(MOVING_MAX - (held.length - staying.length), 0)),
    seed
  )
  if (!moves.ok) return moves
  const draining: MetadataRecord[] = broker.draining
    ? []
    : [{ kind: 'brokerChange', brokerId, brokerEpoch: broker.epoch, draining: true }]
  const leaderless = held.filter(({ state }) => state.leader === -1)
  return accept(
    {
      remaining: held.length,
      forgotten: false,
      leaderless: leaderless.length,
      firstLeaderless: leaderless
        .slice(0, LEADERLESS_MAX)
        .map(({ topic, partition, state }) => ({ topic: topic.name, partition, isr: state.isr }))
    },
    [...draining, ...moves.value]
  )
}

function withDraining(image: MetadataImage, broker: BrokerImage): MetadataImage {
  return { ...image, brokers: new Map(image.brokers).set(broker.id, { ...broker, draining: true }) }
}

interface HostedPartition {
  readonly topic: TopicImage
  readonly partition: number
  readonly state: PartitionImage
}

function moveOff(
  image: MetadataImage,
  brokerId: number,
  held: readonly HostedPartition[],
  seed: number
): Result<PartitionChangeRecord[]> {
  const placement = new Placement(image, seed)
  const records: PartitionChangeRecord[] = []
  let current: TopicImage | undefined
  for (const { topic, partition, state } of held) {
    if (topic !== current) placement.startTopic(topic.partitions.map(targetReplicas))
    current = topic
    const target = placement.replace(targetReplicas(state), brokerId) ?? withoutReplacement(topic, state, brokerId)
    if (target === undefined) {
      return err(
        'INVALID_REPLICATION_FACTOR',
        `${topic.name}-${partition} has ${targetReplicas(state).length} replicas, ` +
          `and no other active broker is available to take over the replica on broker ${brokerId}`,
        'start another broker, or reduce the number of replicas with `weir partition move`'
      )
    }
    const change = startReassignment(image, state, target)
    if (!change.ok) return change
    records.push(partitionChange(topic, partition, change.value))
  }
  return ok(records)
}

/**
 * Returns a partition's replica list without `brokerId`. The removed replica is replaced later, when another broker
 * joins. Returns undefined if the topic is not internal or no replica would remain.
 */
function withoutReplacement(
  { name }: TopicImage,
  state: PartitionImage,
  brokerId: number
): readonly number[] | undefined {
  const others = targetReplicas(state).filter((id) => id !== brokerId)
  return isInternalTopic(name) && others.length > 0 ? others : undefined
}
