// Derives a health report from the cluster state that `health-observer.ts` collects. This module performs no I/O.

import { conflictText, lossText } from '../../lib/base/loss-text.ts'
import { command } from '../../lib/base/shell-word.ts'
import { DEAD_JOBS_NAMES, OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../lib/metadata/topic-name.ts'
import type {
  BrokerDescription,
  ClusterDescription,
  ClusterObservation,
  HealthFinding,
  HealthNoticeCode,
  HealthProblemCode,
  HealthReport,
  HealthWarningCode,
  NodeProbe,
  QuorumDescription
} from '../types.ts'
import { holdNotices, holdProblems, jobLossNotices } from './health-holds.ts'
import { nodeVersions, upgradeStatus } from './upgrade-status.ts'

type HealthProblem = HealthFinding<HealthProblemCode>

const NO_BROKERS: HealthProblem = {
  code: 'no-brokers',
  message: 'no broker is registered: start the brokers, or check their logs'
}

/** Derives the problems and warnings of a cluster from an observation, as `admin.describeHealth` does. */
export function assessHealth(observation: ClusterObservation): HealthReport {
  const { metadata, probes } = observation
  const problems =
    metadata === undefined
      ? problemsWithoutQuorum(probes)
      : [
          ...lossProblems(metadata.cluster),
          ...controllerProblems(metadata.cluster, metadata.quorum),
          ...(metadata.cluster.brokers.length === 0 ? [NO_BROKERS] : []),
          ...metadata.cluster.brokers.flatMap((broker) => brokerProblems(broker, probes)),
          ...disconnectedPairs(probes),
          ...holdProblems(probes),
          ...partitionProblems(metadata.cluster)
        ]
  const notices = [
    ...(metadata?.cluster.brokers.flatMap(brokerNotices) ?? []),
    ...bucketNotices(probes),
    ...holdNotices(probes),
    ...jobLossNotices(metadata?.cluster.health.jobLosses),
    ...probes.flatMap(strayNotices),
    ...colocationNotices(metadata?.cluster.health.colocated),
    ...singleHostNotices(metadata?.cluster.health.singleHostIsr)
  ]
  for (const message of metadata?.cluster.health.retentionMismatches?.messages ?? []) {
    notices.push({ code: 'retention-mismatch', message })
  }
  const stopped = metadata?.cluster.health.stoppedMirrorTopics ?? 0
  if (stopped > 0) {
    const subject = pluralize(stopped, 'mirrored topic is', 'mirrored topics are')
    const message = `${subject} no longer copied: run \`weir mirror list\` and \`weir mirror status NAME\``
    notices.push({ code: 'mirror-stopped', message })
  }
  return {
    healthy: problems.length === 0,
    problems,
    warnings: metadata === undefined ? [] : warningsOf(metadata),
    ...(notices.length > 0 && { notices }),
    observation
  }
}

// ---- controllers --------------------------------------------------------------------------------------------

function problemsWithoutQuorum(probes: readonly NodeProbe[]): HealthProblem[] {
  const controllers = probes.filter(({ kind }) => kind === 'controller')
  const reachable = controllers.filter(({ error }) => error === undefined).length
  const counts =
    controllers.length === 0
      ? ''
      : `: ${reachable} of ${controllers.length} controllers are reachable, ` +
        `and a quorum needs ${Math.floor(controllers.length / 2) + 1}`
  return [
    { code: 'no-quorum', message: `no active controller is responding${counts}` },
    ...probes.flatMap((probe) => (probe.error === undefined ? stallProblems(probe) : [unreachable(probe)]))
  ]
}

function controllerProblems(cluster: ClusterDescription, quorum: QuorumDescription): HealthProblem[] {
  return quorum.voters.flatMap(({ id, address, lastContactMs, matchIndex, nonVoting, role }): HealthProblem[] => {
    const name = `controller ${id} (${address})`
    if (role === 'unknown') {
      const since = lastContactMs < 0 ? 'since becoming active' : `for ${lastContactMs} ms`
      return [
        {
          code: 'controller-down',
          message: `${name} is down: the active controller has not heard from it ${since}`
        }
      ]
    }
    if (nonVoting !== true && matchIndex >= Math.min(cluster.metadataOffset, quorum.commitIndex)) return []
    return [
      { code: 'controller-behind', message: `${name} is catching up and cannot help commit metadata changes yet` }
    ]
  })
}

/** Returns true if every controller is reachable, can vote, and has replicated the metadata in `cluster`. */
export function isQuorumInSync(cluster: ClusterDescription, quorum: QuorumDescription): boolean {
  return controllerProblems(cluster, quorum).length === 0
}

// ---- brokers ------------------------------------------------------------------------------------------------

/** Returns the problems that concern one broker. */
export function problemsOfBroker({ metadata, probes }: ClusterObservation, id: number): HealthProblem[] {
  const broker = metadata?.cluster.brokers.find((candidate) => candidate.id === id)
  const own = probes.filter((probe) => probe.kind === 'broker' && probe.id === id)
  return [
    ...(broker === undefined ? own.flatMap(stallProblems) : brokerProblems(broker, probes)),
    ...probes
      .filter((other) => other.kind === 'broker' && other.id !== id)
      .flatMap((other) => disconnectedPairs([...own, other]))
  ]
}

function brokerProblems(broker: BrokerDescription, probes: readonly NodeProbe[]): HealthProblem[] {
  const { id, address, damaged = [], failedReplicas, full, state } = broker
  const probe = probes.find((candidate) => candidate.kind === 'broker' && candidate.id === id)
  const problems: HealthProblem[] = []
  // Either the broker or the controller may notice a state change first, so use the worse of the two states.
  const worstState = state === 'active' ? (probe?.node?.state ?? state) : state
  if (worstState !== 'active') {
    // A broker that is shutting down reports that state itself.
    const isDrained = state === 'draining' && probe?.node?.state === 'active'
    const remedy = isDrained ? `: to return it to service, run \`weir node resume ${id}\`` : ''
    problems.push({ code: 'broker-inactive', message: `broker ${id} (${address}) is ${worstState}${remedy}` })
  } else if (probe?.error !== undefined) {
    problems.push(unreachable(probe))
  }
  if (probe !== undefined) problems.push(...stallProblems(probe))
  if (full)
    problems.push({ code: 'disk-full', message: `broker ${id} is low on disk space and is rejecting produce requests` })
  if (broker.diskHung === true) {
    problems.push({ code: 'disk-hung', message: `the disk of broker ${id} did not respond within log.io.timeout.ms` })
  }
  if (failedReplicas > 0) {
    problems.push({
      code: 'replicas-failed',
      message: `broker ${id} has ${pluralize(failedReplicas, 'failed replica', 'failed replicas')}: see the broker log`
    })
  }
  for (const { firstOffset, lastOffset, noGoodCopy, partition, topic } of damaged) {
    problems.push({
      code: 'records-corrupt',
      message:
        `corrupt records at offsets ${firstOffset} to ${lastOffset} of ${topic}-${partition} on broker ${id}: ` +
        (noGoodCopy
          ? `no replica has a good copy; ${giveUpStep(`${topic}:${partition}`, firstOffset)}`
          : 'a good copy is being fetched from another replica')
    })
  }
  return problems
}

export function giveUpStep(partition: string, offset: number): string {
  const accept = command('loss accept', partition, `--offset ${offset}`)
  return `if no copy of the segment can be restored, give up these records with ${accept}`
}

function unreachable({ kind, id, address, error }: NodeProbe): HealthProblem {
  return {
    code: kind === 'broker' ? 'broker-unreachable' : 'controller-down',
    message: `${kind} ${id} (${address}) is unreachable from this client: ${error}`
  }
}

function stallProblems({ id, node }: NodeProbe): HealthProblem[] {
  const problems: HealthProblem[] = []
  if (node !== undefined && node.stalledPartitions > 0) {
    problems.push({
      code: 'partitions-stalled',
      message:
        `broker ${id} hosts ${pluralize(node.stalledPartitions, 'stalled partition', 'stalled partitions')}` +
        ' whose high watermark is not advancing: check the disks and the network on the brokers that host the replicas'
    })
  }
  if (node !== undefined && node.unavailableCoordinators > 0) {
    problems.push({
      code: 'coordinators-unavailable',
      message:
        `${pluralize(node.unavailableCoordinators, 'coordinator', 'coordinators')} on broker ${id} failed or ` +
        'did not finish loading, so some consumer groups or transactions are unavailable: see the broker log'
    })
  }
  if (node?.metadataStalled === true) {
    problems.push({
      code: 'metadata-stalled',
      message: `broker ${id} is taking too long to apply a metadata change: check its disk`
    })
  }
  return problems
}

/**
 * Reports pairs of brokers that list each other as disconnected. If a broker is down, its list is empty, so it is not
 * part of any pair. Such a broker is reported separately.
 */
function disconnectedPairs(probes: readonly NodeProbe[]): HealthProblem[] {
  const lost = new Map(
    probes.filter(({ kind }) => kind === 'broker').map(({ id, node }) => [id, node?.disconnectedBrokers ?? []])
  )
  return [...lost].flatMap(([id, others]) =>
    others
      .filter((other) => id < other && lost.get(other)?.includes(id) === true)
      .map(
        (other): HealthProblem => ({
          code: 'brokers-disconnected',
          message: `brokers ${id} and ${other} cannot reach each other`
        })
      )
  )
}

// ---- partitions ---------------------------------------------------------------------------------------------

function lossProblems({ health: { dataLosses, logConflicts } }: ClusterDescription): HealthProblem[] {
  const problems: HealthProblem[] = []
  const add = (code: HealthProblemCode, texts: string[], total: number, one: string, many: string, remedy: string) => {
    if (total > texts.length) texts.push(`the cluster has ${pluralize(total, one, many)} in total`)
    problems.push(...texts.map((text) => ({ code, message: `${text}: see ${remedy}` })))
  }
  if (dataLosses) {
    const { losses, total } = dataLosses
    add('data-loss', losses.map(lossText), total, 'unacknowledged loss', 'unacknowledged losses', '`weir loss list`')
  }
  if (logConflicts) {
    const { conflicts, total } = logConflicts
    add('log-conflict', conflicts.map(conflictText), total, 'log conflict', 'log conflicts', '`weir explain TOPIC`')
  }
  return problems
}

function partitionProblems({ health }: ClusterDescription): HealthProblem[] {
  const counts = [
    ['leaderless', health.leaderless, 'has no leader', 'have no leader'],
    ['under-min-isr', health.underMinIsr, 'is below min.insync.replicas', 'are below min.insync.replicas'],
    ['under-replicated', health.underReplicated, 'is under-replicated', 'are under-replicated']
  ] as const
  return [
    ...counts
      .filter(([, partitions]) => partitions > 0)
      .map(([code, partitions, one, many]) => ({
        code,
        message: pluralize(partitions, `partition ${one}`, `partitions ${many}`)
      })),
    ...(health.unavailableInternalTopics ?? []).map(
      (topic): HealthProblem => ({
        code: 'internal-topic-unavailable',
        message:
          `${topic} has partitions that reject writes: some ` +
          (DEAD_JOBS_NAMES.includes(topic)
            ? 'queues cannot store dead jobs'
            : topic === SCHEMAS_TOPIC
              ? 'clients cannot register schemas'
              : `${topic === OFFSETS_TOPIC ? 'consumer groups' : 'transactional producers'} cannot commit`)
      })
    )
  ]
}

function warningsOf({
  cluster,
  offsetsReplicas
}: NonNullable<ClusterObservation['metadata']>): HealthFinding<HealthWarningCode>[] {
  const warnings = cluster.controllers
    .filter(({ nearlyFull }) => nearlyFull)
    .map(
      ({ id }): HealthFinding<HealthWarningCode> => ({
        code: 'controller-disk-low',
        message: `the volume of controller ${id} is nearly full: free up disk space`
      })
    )
  for (const { id, address } of cluster.controllers.filter(({ learner }) => learner === true)) {
    warnings.push({
      code: 'controller-learner',
      message:
        `controller ${id} is a learner and does not vote: ` +
        `run \`weir quorum add ${id}@${address}\` or \`weir quorum remove ${id}\``
    })
  }
  for (const { moves, message } of cluster.health.stalledMoves ?? []) {
    warnings.push({ code: 'moves-stalled', message: `${pluralize(moves, 'move is', 'moves are')} stalled: ${message}` })
  }
  if (cluster.health.cleanupPaused === true) {
    warnings.push({
      code: 'cleanup-paused',
      message:
        'retention and compaction are paused, so disk usage only grows: check the settings of every topic, then run ' +
        '`weir config alter broker --unset log.cleanup.paused`'
    })
  }
  if (cluster.health.open === true) {
    warnings.push({
      code: 'open-access',
      message: 'any client that can reach these nodes has full access: set tls.mode=required'
    })
  }
  if (
    cluster.featureLevel !== undefined &&
    upgradeStatus(cluster.featureLevel, nodeVersions(cluster)).state === 'ready'
  ) {
    warnings.push({
      code: 'upgrade-not-finalized',
      message:
        `every node is upgraded, but the cluster is still at feature level ${cluster.featureLevel}: ` +
        'run `weir cluster upgrade finalize` once you no longer need to roll back'
    })
  }
  if (cluster.health.imbalance !== undefined) {
    warnings.push({
      code: 'unbalanced',
      message: `the cluster is unbalanced (${cluster.health.imbalance}): run \`weir cluster balance\` to see a plan`
    })
  }
  if (offsetsReplicas !== undefined) {
    warnings.push({
      code: 'few-offsets-replicas',
      message:
        `${OFFSETS_TOPIC} has ${offsetsReplicas.now} of ${offsetsReplicas.wanted} replicas ` +
        '(offsets.topic.replication.factor): the missing replicas will be added when more brokers are available'
    })
  }
  return warnings
}

/** A failing bucket is not a problem, because that would block the rolling restart that corrects its settings. */
export function bucketNotices(probes: readonly NodeProbe[]): HealthFinding<HealthNoticeCode>[] {
  const notices: HealthFinding<HealthNoticeCode>[] = probes.flatMap(({ id, node }) =>
    (node?.bucket?.problems ?? []).map((problem) => ({ code: 'bucket-failing', message: `broker ${id}: ${problem}` }))
  )
  for (const message of new Set(probes.flatMap(({ node }) => node?.bucket?.warnings ?? [])))
    notices.push({ code: 'bucket-warning', message })
  if (probes.some(({ node }) => node?.bucket?.restoring === true)) {
    const message =
      'the cluster is being restored from a bucket: repeat `weir cluster restore --from URL` to follow the progress'
    notices.push({ code: 'restore-running', message })
  }
  return notices
}

/** A standby is not a problem, because scripts wait for a healthy cluster after they restart a drained broker. */
export function brokerNotices({
  displacedReplicas,
  id,
  standby,
  state
}: BrokerDescription): HealthFinding<HealthNoticeCode>[] {
  const notices: HealthFinding<HealthNoticeCode>[] = []
  if (displacedReplicas !== undefined) {
    const message =
      `broker ${id} started with an empty or older data directory, and the previous one has the records of ` +
      `${pluralize(displacedReplicas, 'leaderless partition', 'leaderless partitions')}: ${remountStep(`broker ${id}`)}; ` +
      `only if that directory is gone for good, give up its records with \`weir partition elect --unclean --restored ${id}\``
    notices.push({ code: 'volume-missing', message })
  }
  if (standby === true && state === 'active') {
    const message =
      `broker ${id} has restarted after a drain, so it replicates but leads only as a last resort: ` +
      `when the maintenance is over, run \`weir node resume ${id}\``
    notices.push({ code: 'broker-standby', message })
  }
  return notices
}

export function remountStep(brokers: string): string {
  return `stop ${brokers}, mount the volume or the most recent copy of data.dir, and restart`
}

function strayNotices({ id, node }: NodeProbe): HealthFinding<HealthNoticeCode>[] {
  if (node?.strayReplicas === undefined) return []
  const message =
    `broker ${id} has ${pluralize(node.strayReplicas, 'stray replica', 'stray replicas')}, whose records no topic serves: ` +
    'save what you need from the -stray directories in its data.dir with `weir log export DIR`, then delete them'
  return [{ code: 'stray-replicas', message }]
}

function colocationNotices(partitions = 0): HealthFinding<HealthNoticeCode>[] {
  if (partitions === 0) return []
  const message =
    `${pluralize(partitions, 'partition has', 'partitions have')} several replicas on one host, whose loss can ` +
    'stop writes: with at least as many hosts as replicas, run `weir cluster balance --execute`'
  return [{ code: 'colocated-replicas', message }]
}

function singleHostNotices(partitions = 0): HealthFinding<HealthNoticeCode>[] {
  if (partitions === 0) return []
  const message =
    `${pluralize(partitions, 'partition meets', 'partitions meet')} min.insync.replicas on one host alone, whose ` +
    'failure can lose acknowledged records: bring the replicas on other hosts back in sync, or if there are none, ' +
    'run `weir cluster balance --execute`'
  return [{ code: 'single-host-isr', message }]
}

function pluralize(number: number, one: string, many: string): string {
  return `${number} ${number === 1 ? one : many}`
}
