// The preferred and unclean elections that an admin requests.

import { err, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import { partitionConflicts, type StoredConflict } from '../../src/lib/metadata/log-conflict.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'
import { activeIn, unfencedIn } from './election.ts'
import { completeReplicas } from './eligibility.ts'
import type { Elector } from './leaders/elector.ts'
import type { OffsetRange } from './leaders/facts.ts'
import { currentLogs, type ReportedLog } from './leaders/recovery-elections.ts'
import { epochBefore } from './log-comparison.ts'

/** What the replicas have reported to the active controller. */
export interface ElectionEvidence {
  logsOf(topicId: string, partition: number): readonly ReportedLog[]
  /** Returns the leader's high watermark according to the latest report of a conflict, if there is one. */
  leaderHighWatermarkOf(topicId: string, partition: number): number | undefined
}

export interface ElectLeaders {
  readonly kind: 'electLeaders'
  /** The partitions, without duplicates. An empty list selects all partitions that need an election. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
  /** If true, elect the most recent log for a leaderless partition. If false, elect the preferred leader. */
  readonly unclean: boolean
  readonly evidence?: ElectionEvidence
}

export interface ElectResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export function electLeaders(
  image: MetadataImage,
  command: ElectLeaders,
  elector: Elector
): CommandResult<readonly ElectResult[]> {
  const reply: ElectResult[] = []
  const records: MetadataRecord[] = []
  const all = command.partitions.length === 0
  for (const { topic: name, partition } of all ? allPartitions(image) : command.partitions) {
    elector.keepAlive()
    const found = findTopic(image, name, partition)
    const change = !found.ok
      ? found
      : command.unclean
        ? electUncleanly(elector, found.value, { partition, evidence: command.evidence })
        : electPreferredOf(elector, found.value, partition, !all)
    if (change.ok) records.push(...change.value.records)
    if (change.ok || !all) reply.push({ topic: name, partition, fault: change.ok ? undefined : change.fault })
  }
  return accept(reply, records)
}

export interface ElectUncleanLeader {
  readonly kind: 'electUncleanLeader'
  readonly topic: string
  readonly partition: number
  /** The broker to elect. By default, it is the one with the most recent log. */
  readonly broker?: number | undefined
  readonly validateOnly: boolean
  readonly evidence?: ElectionEvidence | undefined
}

interface ForcedElection {
  readonly leader: number
  /** The committed records that the leader may lack. Undefined if it is known to have all of them. */
  readonly loss: OffsetRange | undefined
}

export interface UncleanElectionReply extends ForcedElection {
  /** The replicas that were compared. A replica that has not reported has no condition, and offsets of -1. */
  readonly replicas: readonly {
    readonly broker: number
    readonly eligible: boolean
    readonly condition: string
    readonly lastEpoch: number
    readonly endOffset: number
  }[]
}

export function electUncleanLeader(
  image: MetadataImage,
  command: ElectUncleanLeader,
  elector: Elector
): CommandResult<UncleanElectionReply> {
  const { evidence, partition, validateOnly } = command
  const found = findTopic(image, command.topic, partition)
  if (!found.ok) return found
  const elected = electUncleanly(elector, found.value, command)
  if (!elected.ok) return elected
  const old = found.value.partitions[partition]!
  const logs = currentLogs(image, old, evidence?.logsOf(found.value.id, partition) ?? [])
  const replicas = (old.leader === -1 ? old.replicas : []).map((broker) => {
    const log = logs.find(({ brokerId }) => brokerId === broker)
    return {
      broker,
      eligible: completeReplicas(old).includes(broker),
      condition: log?.condition ?? '',
      lastEpoch: log === undefined ? -1 : epochBefore(log, Infinity),
      endOffset: log?.endOffset ?? -1
    }
  })
  return accept({ ...elected.value.reply, replicas }, validateOnly ? [] : elected.value.records)
}

function electUncleanly(
  elector: Elector,
  topic: TopicImage,
  { broker, evidence, partition }: Pick<ElectUncleanLeader, 'broker' | 'evidence' | 'partition'>
): CommandResult<ForcedElection> {
  const { image } = elector
  const old = topic.partitions[partition]!
  if (broker !== undefined && !old.replicas.includes(broker)) {
    return err('INVALID_REQUEST', `broker ${broker} is not among the replicas ${old.replicas.join(', ')}`)
  }
  if (broker !== undefined && !unfencedIn(image)(broker)) {
    return err('ELIGIBLE_LEADERS_NOT_AVAILABLE', `broker ${broker} is fenced`, 'start it, or choose another replica')
  }
  if (old.leader === -1) {
    const logs = evidence?.logsOf(topic.id, partition) ?? []
    const { change, loss, records } = elector.decide(topic, partition, { kind: 'unclean', logs, brokerId: broker })
    if (change?.leader !== undefined) return accept({ leader: change.leader, loss }, records)
    return err(
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      `none of the replicas ${old.replicas.join(', ')} is active`,
      'start one of these brokers'
    )
  }
  const conflicts = partitionConflicts(image, topic.id, partition)
  if (conflicts.length === 0) {
    return err('ELECTION_NOT_NEEDED', `the partition already has a leader, broker ${old.leader}`)
  }
  const own = conflicts.find(({ brokerId }) => brokerId === broker)
  if (broker === undefined || (own === undefined && !old.isr.includes(broker))) {
    const followers = conflicts.map(({ brokerId }) => brokerId).join(' or ')
    return err(
      'INVALID_REQUEST',
      `the leader, broker ${old.leader}, lacks committed records that broker ${followers} has`,
      `choose the log to keep with \`weir partition elect ${topic.name}:${partition} --unclean --broker ID\``
    )
  }
  const loss = lossOfChoice(conflicts, own, evidence?.leaderHighWatermarkOf(topic.id, partition))
  const decided = elector.decide(topic, partition, { kind: 'overrule', brokerId: broker, loss })
  return accept({ leader: broker, loss: decided.loss }, decided.records)
}

/** Returns the committed records that the other logs lose if `chosen` wins, or by default if the leader does. */
function lossOfChoice(
  conflicts: readonly StoredConflict[],
  chosen: StoredConflict | undefined,
  leaderHighWatermark: number | undefined
): OffsetRange {
  if (chosen !== undefined) {
    const { fromOffset } = chosen
    return { fromOffset, toOffset: leaderHighWatermark === undefined ? -1 : Math.max(fromOffset, leaderHighWatermark) }
  }
  return {
    fromOffset: Math.min(...conflicts.map(({ fromOffset }) => fromOffset)),
    toOffset: Math.max(...conflicts.map(({ toOffset }) => toOffset))
  }
}

function electPreferredOf(
  elector: Elector,
  topic: TopicImage,
  partition: number,
  isNamed: boolean
): CommandResult<undefined> {
  const { image } = elector
  const { leader, replicas } = topic.partitions[partition]!
  const preferred = replicas[0]!
  if (leader === preferred) return err('ELECTION_NOT_NEEDED', `the preferred leader ${preferred} is already the leader`)
  const { records } = elector.decide(topic, partition, { kind: 'preferred', isNamed })
  if (records.length > 0) return accept(undefined, records)
  const state = activeIn(image)(preferred) ? 'is not in the ISR' : 'is fenced or draining'
  return err(
    'PREFERRED_LEADER_NOT_AVAILABLE',
    `the preferred leader ${preferred} ${state}`,
    'retry once the preferred leader is active and in sync'
  )
}

function findTopic(image: MetadataImage, name: string, partition: number): Result<TopicImage> {
  const topic = topicByName(image, name)
  if (topic?.partitions[partition] !== undefined) return ok(topic)
  return err('UNKNOWN_TOPIC_OR_PARTITION', `partition ${partition} of topic ${name} does not exist`)
}

function* allPartitions(image: MetadataImage): Generator<{ topic: string; partition: number }> {
  for (const topic of image.topics.values()) {
    for (const partition of topic.partitions.keys()) yield { topic: topic.name, partition }
  }
}
