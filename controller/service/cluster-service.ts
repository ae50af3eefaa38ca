// The Admin RPCs that describe the cluster and the quorum, elect leaders, and drain brokers.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { isLoopback } from '../../src/lib/base/address.ts'
import { WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { NodeRelease } from '../../src/lib/base/release.ts'
import { safestValues } from '../../src/lib/config/deletion-settings.ts'
import type { NodeAddress } from '../../src/lib/config/keys.ts'
import { topicSetting } from '../../src/lib/config/resolver.ts'
import { colocatedIn, countHosts, hostOfBroker } from '../../src/lib/metadata/broker-host.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { dataLosses } from '../../src/lib/metadata/data-loss.ts'
import { jobLosses } from '../../src/lib/metadata/job-loss.ts'
import {
  displacedBrokers,
  type BrokerImage,
  type MetadataImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import { conflictsByPartition, partitionConflicts, type StoredConflict } from '../../src/lib/metadata/log-conflict.ts'
import { awaitsLogEnds } from '../../src/lib/metadata/recovered-partition.ts'
import { isUnderReplicated, replicationFactor, targetReplicas } from '../../src/lib/metadata/reassignment.ts'
import type { Clock, Handler } from '../../src/lib/ports.ts'
import type {
  BrokerDescription,
  ClockHealth,
  ClusterHealth,
  DescribeClusterResponse,
  DescribeQuorumResponse,
  LogConflict,
  PartitionListing,
  QuorumVoter
} from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { partitionMetadata } from '../../src/lib/rpc/topic-metadata.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../failover/broker-sessions.ts'
import { releaseFields } from '../node-releases.ts'
import { retentionMismatches } from '../state/commands.ts'
import { brokerChanges, withAudit } from './admin-audit.ts'
import { canDescribeJobLoss } from './data-loss-service.ts'
import { countStalledSchedules } from './schedule-state.ts'
import type { Forwarder } from './forwarder.ts'
import type { CancellableDelays } from './cancellable-delays.ts'
import type { LeaderRecovery } from '../failover/leader-recovery.ts'
import { electLeaders, electUncleanLeader } from './elect-leaders.ts'
import { resolveTopics } from './resolve-topics.ts'

const POLL_MS = 10
/** The number of losses, and of conflicts, that the health of the cluster lists. */
const HEALTH_LISTED_MAX = 5
const HIDDEN_MISMATCH =
  'the brokers disagree about a setting that deletes data: for details, use an account with describe-configs on the cluster'

/** The part of the Raft driver that this service uses. */
export interface QuorumDriver {
  status(): {
    readonly commit: number
    readonly last: number
    readonly leaderId: number
    /** The target of the leadership transfer in progress, or 0 if there is none. */
    readonly transferee: number
    readonly followers: readonly { readonly id: number; readonly match: number; readonly canVote: boolean }[]
  }
  transfer(to: number): boolean
}

export interface ClusterServiceDependencies {
  readonly access: Access
  readonly nodeId: number
  readonly controller: ActiveController
  readonly sessions: BrokerSessions
  readonly leaderRecovery: LeaderRecovery
  readonly quorum: QuorumDriver
  readonly balancer: { readonly imbalance: string }
  readonly forwarder: Forwarder
  readonly clock: Clock
  readonly delays: CancellableDelays
  /** A controller that is disconnected, or has been silent for longer than this, is reported with role `unknown`. */
  readonly electionTimeoutMs: number
  /** True if nodes accept connections without authentication. */
  readonly isOpen: boolean
  /** Returns the voters and the learners. */
  controllers(): readonly (NodeAddress & { readonly voter: boolean })[]
  isFollowing(nodeId: number): boolean
  /** Returns the time of the last message from a controller in monotonic ms, or undefined if there was none. */
  lastContactMs(nodeId: number): number | undefined
  /** True if the last message from a controller reported a nearly full disk. */
  isNearlyFull(nodeId: number): boolean
  describeClocks(): ClockHealth | undefined
  /** Returns the release of a controller, or undefined if it is down. */
  releaseOf(nodeId: number): NodeRelease | undefined
}

export const ELECT_LEADERS = withAudit(methods.admin.electLeaders, ({ partitions, unclean }, response) =>
  partitions.map(({ partition, topic }, index) => ({
    original: { partitions: [partitions[index]] },
    resource: `TOPIC:${topic}`,
    request: { partition, unclean },
    status: response?.partitions[index]?.status
  }))
)

const ELECT_UNCLEAN_LEADER = withAudit(methods.admin.electUncleanLeader, ({ broker, partition, topic }, response) => [
  { resource: `TOPIC:${topic}`, request: { partition, broker: response?.leader ?? broker } }
])

export const DRAIN_BROKER = withAudit(methods.admin.drainBroker, brokerChanges)

export const RESUME_BROKER = withAudit(methods.admin.resumeBroker, brokerChanges)

const UNREGISTER_BROKER = withAudit(methods.admin.unregisterBroker, brokerChanges)

export const TRANSFER_LEADERSHIP = withAudit(
  methods.admin.transferLeadership,
  ({ to }, _response, { activeControllerId }) =>
    to === activeControllerId ? [] : [{ resource: `CONTROLLER:${to}`, original: { to } }]
)

export function clusterService(deps: ClusterServiceDependencies): readonly Handler[] {
  const { controller, forwarder } = deps
  return [
    forwarder.active(methods.admin.describeCluster, async (_request, { principal }) =>
      describeCluster(deps, principal, await controller.read())
    ),
    forwarder.active(methods.admin.listPartitions, async ({ topics, onlyUnhealthy }, { principal }) => {
      const image = await controller.read()
      return {
        partitions: listPartitions(deps, image, resolveTopics(deps.access, principal, image, topics), onlyUnhealthy)
      }
    }),
    forwarder.idempotent(ELECT_UNCLEAN_LEADER, (request, _caller, origin) => electUncleanLeader(deps, request, origin)),
    forwarder.idempotent(ELECT_LEADERS, (request, _caller, origin) => electLeaders(deps, request, origin)),
    forwarder.idempotent(DRAIN_BROKER, ({ host, id, onlyIfSafe, persistent, requestId }, _caller, origin) =>
      controller.submit({ kind: 'drainBroker', brokerId: id, host, onlyIfSafe, persistent }, requestId, origin)
    ),
    forwarder.idempotent(RESUME_BROKER, async ({ host, id, requestId }, _caller, origin) => {
      await controller.submit({ kind: 'resumeBroker', brokerId: id, host }, requestId, origin)
      return {}
    }),
    forwarder.idempotent(UNREGISTER_BROKER, async ({ id, requestId }, _caller, origin) => {
      await controller.submit({ kind: 'unregisterBroker', brokerId: id }, requestId, origin)
      return {}
    }),
    forwarder.active(methods.admin.describeQuorum, () => Promise.resolve(describeQuorum(deps))),
    forwarder.active(TRANSFER_LEADERSHIP, ({ to }, caller) => transfer(deps, to, caller.timeoutMs))
  ]
}

// ---- cluster ------------------------------------------------------------------------------------------------

export function describeCluster(
  deps: ClusterServiceDependencies,
  principal: Principal,
  image: MetadataImage
): DescribeClusterResponse {
  const { leaderId, term } = deps.controller.leadership
  const leads = new Map<number, number>()
  const replicas = new Map<number, number>()
  const displaced = new Map<number, number>()
  const unavailableInternal = new Set<string>()
  const isColocated = colocatedIn(image)
  let colocated = 0
  let singleHostIsr = 0
  let stoppedMirrorTopics = 0
  const clocks = deps.describeClocks()
  const stalledSchedules = countStalledSchedules(image, deps.clock.wallMs())
  const health = {
    topics: image.topics.size,
    partitions: 0,
    leaderless: 0,
    underReplicated: 0,
    underMinIsr: 0,
    ...retentionHealth(deps, principal, image),
    ...(deps.balancer.imbalance !== '' && { imbalance: deps.balancer.imbalance }),
    open: deps.isOpen && [...deps.controllers(), ...image.brokers.values()].some(({ address }) => !isLoopback(address))
  }
  for (const topic of image.topics.values()) {
    if (topic.mirror?.state === 'stopped') stoppedMirrorTopics++
    const minIsr = topicSetting(image, topic.id, 'min.insync.replicas')
    for (const partition of topic.partitions) {
      health.partitions++
      if (partition.leader === -1) health.leaderless++
      if (isUnderReplicated(partition)) health.underReplicated++
      if (isColocated(targetReplicas(partition))) colocated++
      const isUnderMinIsr = partition.isr.length < Math.min(minIsr, replicationFactor(partition))
      if (isUnderMinIsr) health.underMinIsr++
      else if (minIsr > 1 && isColocated(partition.isr) && countHosts(image, partition.isr) === 1) singleHostIsr++
      if ((isUnderMinIsr || partition.leader === -1) && isInternalTopic(image, topic.name))
        unavailableInternal.add(topic.name)
      leads.set(partition.leader, (leads.get(partition.leader) ?? 0) + 1)
      for (const id of partition.replicas) replicas.set(id, (replicas.get(id) ?? 0) + 1)
      for (const id of displacedBrokers(partition)) displaced.set(id, (displaced.get(id) ?? 0) + 1)
    }
  }
  return {
    clusterId: image.clusterId,
    clusterUuid: image.clusterUuid,
    featureLevel: image.featureLevel,
    metadataOffset: image.offset,
    controllerId: leaderId,
    controllerEpoch: term,
    brokers: [...image.brokers.values()]
      .sort((a, b) => a.id - b.id)
      .map((broker) =>
        describeBroker(deps, principal, broker, {
          leads: leads.get(broker.id) ?? 0,
          replicas: replicas.get(broker.id) ?? 0,
          ...(displaced.has(broker.id) && { displacedReplicas: displaced.get(broker.id)! })
        })
      ),
    controllers: deps.controllers().map(({ id, address, voter }) => ({
      id,
      address,
      active: id === leaderId,
      nearlyFull: deps.isNearlyFull(id),
      ...releaseFields(deps.releaseOf(id)),
      ...(voter ? {} : { learner: true })
    })),
    health: {
      ...health,
      ...(colocated > 0 && { colocated }),
      ...(singleHostIsr > 0 && { singleHostIsr }),
      ...(stoppedMirrorTopics > 0 && { stoppedMirrorTopics }),
      ...(clocks !== undefined && { clocks }),
      ...(stalledSchedules > 0 && { stalledSchedules }),
      ...lossesAndConflicts(deps, principal, image),
      unavailableInternalTopics: [...unavailableInternal],
      stalledMoves: deps.sessions.moves.stalled(image)
    } satisfies ClusterHealth
  }
}

function retentionHealth(
  { access, sessions }: ClusterServiceDependencies,
  principal: Principal,
  image: MetadataImage
): Pick<ClusterHealth, 'cleanupPaused' | 'retentionMismatches'> {
  const paused = safestValues(image).get('log.cleanup.paused') ?? image.configs.cluster.get('log.cleanup.paused')
  const hasOlderBroker = [...image.brokers.values()].some(
    ({ id, epoch }) => (sessions.releaseOf(id, epoch) ?? image).featureLevel < FEATURE_LEVELS.safestRetention
  )
  const found = retentionMismatches(image, hasOlderBroker)
  const messages = access.isAuthorized(principal, 'describeClusterConfigs') ? found : [HIDDEN_MISMATCH]
  return {
    ...(paused === 'true' && { cleanupPaused: true }),
    ...(found.length > 0 && { retentionMismatches: { messages } })
  }
}

function lossesAndConflicts(
  deps: ClusterServiceDependencies,
  principal: Principal,
  image: MetadataImage
): Pick<ClusterHealth, 'dataLosses' | 'jobLosses' | 'logConflicts'> {
  const firstVisible = <T extends { readonly topic: string }>(items: readonly T[]) =>
    items.filter(({ topic }) => deps.access.isAuthorized(principal, 'describeTopic', topic)).slice(0, HEALTH_LISTED_MAX)
  const losses = dataLosses(image).filter(({ acknowledged }) => !acknowledged)
  const lostJobs = jobLosses(image).filter(({ acknowledged }) => !acknowledged)
  const listed = lostJobs.filter((loss) => canDescribeJobLoss(deps.access, principal, loss)).slice(0, HEALTH_LISTED_MAX)
  const conflicts = toLogConflicts(image, conflictsByPartition(image).flat())
  return {
    ...(losses.length > 0 && { dataLosses: { losses: firstVisible(losses), total: losses.length } }),
    ...(lostJobs.length > 0 && { jobLosses: { losses: listed, total: lostJobs.length } }),
    ...(conflicts.length > 0 && { logConflicts: { conflicts: firstVisible(conflicts), total: conflicts.length } })
  }
}

function describeBroker(
  { access, sessions }: ClusterServiceDependencies,
  principal: Principal,
  broker: BrokerImage,
  counts: Pick<BrokerDescription, 'displacedReplicas' | 'leads' | 'replicas'>
): BrokerDescription {
  const { id, address, rack, epoch, httpAddress, kafkaAddress } = broker
  const metadataOffset = sessions.metadataOffset(id)
  const starting = sessions.hasRecentContact(id) && metadataOffset < 0
  const state = !broker.fenced ? (broker.draining ? 'draining' : 'active') : starting ? 'starting' : 'fenced'
  return {
    id,
    address,
    rack,
    host: hostOfBroker(broker),
    brokerEpoch: epoch,
    state,
    ...(broker.intent === 'standby' && { standby: true }),
    ...counts,
    ...releaseFields(sessions.releaseOf(id, epoch)),
    metadataOffset,
    httpAddress,
    kafkaAddress,
    full: sessions.fullFor(0).includes(id),
    ...(sessions.suspectDisks().includes(id) && { diskHung: true }),
    failedReplicas: sessions.failedReplicas(id),
    damaged: sessions.corruptRanges(id).filter(({ topic }) => access.isAuthorized(principal, 'describeTopic', topic))
  }
}

function listPartitions(
  { leaderRecovery }: ClusterServiceDependencies,
  image: MetadataImage,
  topics: readonly TopicImage[],
  onlyUnhealthy: boolean
): PartitionListing[] {
  return topics.flatMap(({ id, name, partitions }) =>
    partitions.flatMap((state, index) => {
      const conflicts = toLogConflicts(image, partitionConflicts(image, id, index))
      if (onlyUnhealthy && state.leader !== -1 && !isUnderReplicated(state) && conflicts.length === 0) return []
      const comparedLogs = leaderRecovery.comparedLogs(id, index)
      const displaced = displacedBrokers(state)
      const listing = { topic: name, partition: partitionMetadata(index, state), conflicts, comparedLogs, displaced }
      return [awaitsLogEnds(state) ? { ...listing, awaitsAllReplicas: true } : listing]
    })
  )
}

/** Omits deleted topics, and leaderless partitions, which are reported as offline. */
function toLogConflicts(image: MetadataImage, conflicts: readonly StoredConflict[]): LogConflict[] {
  return conflicts.flatMap(({ leaderEpoch: _leaderEpoch, topicId, ...conflict }) => {
    const topic = image.topics.get(topicId)
    const leader = topic?.partitions[conflict.partition]?.leader ?? -1
    return topic === undefined || leader === -1 ? [] : [{ topic: topic.name, leader, ...conflict }]
  })
}

// ---- controllers --------------------------------------------------------------------------------------------

export function describeQuorum(deps: ClusterServiceDependencies): DescribeQuorumResponse {
  const { commit, last, followers } = deps.quorum.status()
  const nowMs = deps.clock.monotonicMs()
  const describe = ({ id, address }: NodeAddress, role: string): QuorumVoter => {
    if (id === deps.nodeId) return { id, address, role: 'leader', matchIndex: last, lastContactMs: 0 }
    const silentMs = nowMs - (deps.lastContactMs(id) ?? -Infinity)
    const follower = followers.find((one) => one.id === id)
    return {
      id,
      address,
      role: deps.isFollowing(id) && silentMs <= deps.electionTimeoutMs ? role : 'unknown',
      matchIndex: follower?.match ?? 0,
      ...(follower?.canVote === false || role === 'learner' ? { nonVoting: true } : {}),
      lastContactMs: silentMs === Infinity ? -1 : Math.round(silentMs)
    }
  }
  const members = deps.controllers()
  return {
    leaderId: deps.nodeId,
    // While a disk write is blocked, the Raft core may already be in a later term with another leader.
    term: deps.controller.leadership.term,
    commitIndex: commit,
    voters: members.filter(({ voter }) => voter).map((member) => describe(member, 'follower')),
    learners: members.filter(({ voter }) => !voter).map((member) => describe(member, 'learner'))
  }
}

/** Resolves when `to` is the leader. Rejects if Raft aborts the transfer or half of the caller's timeout elapses. */
async function transfer(
  deps: ClusterServiceDependencies,
  to: number,
  timeoutMs: number
): Promise<{ leaderId: number }> {
  const { nodeId, controller, quorum, clock, delays } = deps
  if (to === nodeId) return { leaderId: to }
  if (!deps.controllers().some(({ id, voter }) => id === to && voter)) {
    throw weirError(
      'INVALID_REQUEST',
      `controller ${to} is not one of the voters`,
      'run `weir quorum status` to list the voters'
    )
  }
  if (!quorum.transfer(to)) throw new WeirError(controller.notController())
  const deadlineMs = clock.monotonicMs() + timeoutMs / 2
  while (controller.leadership.leaderId !== to) {
    const isAborted = controller.leadership.leaderId === nodeId && quorum.status().transferee !== to
    if (isAborted || delays.closed || clock.monotonicMs() >= deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `timed out transferring leadership to controller ${to}`,
        'the target controller may be down or lagging; check `weir quorum status`'
      )
    }
    await delays.for(POLL_MS)
  }
  return { leaderId: to }
}
