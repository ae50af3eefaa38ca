// Tells why a partition takes no writes, why a replica is out of sync, and what holds back the high watermark. This
// module performs no I/O.

import { ErrorCode } from '../../lib/base/error-code.ts'
import { plural } from '../../lib/base/quantities.ts'
import { isStalled } from '../../lib/base/stall.ts'
import type { LocalReplica } from '../../lib/rpc/messages.ts'
import { leaderReport } from '../admin/replica-description.ts'
import type { ObservedPartition, ReplicaObservation } from '../admin/replica-observer.ts'
import { failureReason } from '../errors.ts'
import { classify } from '../findings/catalog.ts'
import { giveUpStep, remountStep } from '../findings/health-catalog.ts'
import type { ComparedLog, Finding, HealthReport, PartitionMove } from '../types.ts'
import { hasQuorum } from './health-findings.ts'
import type { TopicObservation } from './topic-observer.ts'
import { command, count, durationText, list, named, sentence } from './wording.ts'

interface PartitionContext extends ReplicaObservation {
  readonly name: string
  readonly observed: ObservedPartition
  /** The leader's report. */
  readonly led: LocalReplica | undefined
  readonly move: PartitionMove | undefined
  readonly comparedLogs: readonly ComparedLog[]
  readonly displaced: readonly number[]
  readonly hasController: boolean
  isDraining(broker: number): boolean
}

/** The reason why a replica does not keep up. `reason` completes a sentence that ends in "because". */
interface ReplicaCause {
  readonly code: Finding['code']
  readonly reason: string
  readonly nextStep: string
}

export function assessReplication(
  { health, moves, unhealthy }: TopicObservation,
  replicas: ReplicaObservation,
  observed: ObservedPartition
): Finding[] {
  const cluster = health?.observation.metadata?.cluster
  const {
    awaitsAllReplicas = false,
    comparedLogs = [],
    conflicts = [],
    displaced = []
  } = unhealthy.get(observed.partition) ?? {}
  const context: PartitionContext = {
    ...replicas,
    name: `${replicas.topic}:${observed.partition}`,
    observed,
    led: leaderReport(observed),
    move: moves.get(observed.partition),
    comparedLogs,
    displaced,
    hasController: hasQuorum(health),
    isDraining: (broker) => cluster?.brokers.find(({ id }) => id === broker)?.state === 'draining'
  }
  if (observed.leader < 0)
    return [awaitsAllReplicas ? awaitedAfterRecovery(context) : noLeader(context), ...corruption(context)]
  return [
    ...rejectedWrites(context),
    ...heldHighWatermark(context),
    ...observed.replicas
      .filter((id) => !observed.isr.includes(id) && !conflicts.some(({ brokerId }) => brokerId === id))
      .map((id) => outOfSync(context, id)),
    ...singleHostIsr(context, health),
    ...stalledMove(context),
    ...corruption(context)
  ]
}

// ---- writes -------------------------------------------------------------------------------------------------

function noLeader(context: PartitionContext): Finding {
  const { comparedLogs, name, observed } = context
  const { eligible, isr } = observed
  const incomplete = eligible.filter((id) =>
    comparedLogs.some((log) => log.brokerId === id && log.condition === 'incomplete')
  )
  const complete = [...isr, ...eligible].filter((id) => !incomplete.includes(id))
  const isComparing = isr.length === 0 && complete.some((id) => canReport(context, id))
  const wait = isComparing
    ? awaitedReports(context)
    : context.displaced.length > 0
      ? awaitedVolumes(context, complete)
      : awaitedReplicas(context, complete)
  const lacking = incomplete.length === 0 ? '' : `Records are missing on ${named('broker', incomplete)}. `
  return noLeaderFinding(name, { ...wait, why: lacking + wait.why })
}

/** An absent replica may have the most recent log, so an unclean election is not offered. */
function awaitedAfterRecovery(context: PartitionContext): Finding {
  const { comparedLogs, name, observed } = context
  const awaited = observed.replicas.filter((id) => !comparedLogs.some(({ brokerId }) => brokerId === id))
  const rule = 'After a quorum recovery or a restore, every replica must report its log'
  if (awaited.length === 0) {
    const nextStep =
      'Wait for the election. If the active controller logs `replica is newer than the recovered quorum`, restore ' +
      'the backup again with --inventory.'
    return noLeaderFinding(name, { why: `${rule}, and all of them have.`, awaited, nextStep })
  }
  const steps = stepsToRestore(context, awaited) || 'Wait for the election.'
  const ifLost = ' If a disk is lost for good, start a broker with the same node.id and an empty data.dir.'
  return noLeaderFinding(name, {
    why: `${rule}, so it waits for ${named('broker', awaited)}.`,
    awaited,
    nextStep: awaited.some((id) => isLost(context, id)) ? steps + ifLost : steps
  })
}

function noLeaderFinding(name: string, { why, awaited, nextStep }: Wait): Finding {
  return {
    ...classify('no-leader'),
    ...(awaited.length === 1 ? { broker: awaited[0]! } : {}),
    message: `${name} takes no writes and serves no reads because it has no leader. ${why}`,
    nextStep
  }
}

/** What a leaderless partition waits for. */
interface Wait {
  readonly why: string
  readonly awaited: readonly number[]
  readonly nextStep: string
}

function canReport(context: PartitionContext, id: number): boolean {
  return !isLost(context, id) && brokerCause(context, id)?.code !== 'replica-fenced'
}

function isLost(context: PartitionContext, id: number): boolean {
  return ['replica-down', 'replica-failed'].includes(brokerCause(context, id)?.code ?? '')
}

/** An eligible replica is running, so the partition gets a leader without an operator. */
function awaitedReports(context: PartitionContext): Wait {
  const { comparedLogs, hasController, observed } = context
  if (!hasController) {
    const why = 'The logs of its replicas cannot be compared without an active controller.'
    return { why, awaited: [], nextStep: 'Restore the controller quorum.' }
  }
  const awaited = observed.replicas.filter((id) => !comparedLogs.some(({ brokerId }) => brokerId === id))
  const wait =
    awaited.length === 0 ? '' : `, and waits up to leader.recovery.timeout.ms for ${named('broker', awaited)}`
  const steps = stepsToRestore(context, awaited)
  return {
    why: `The controller compares the logs of the replicas to elect the most recent one${wait}.`,
    awaited,
    nextStep: steps === '' ? 'Wait for the election.' : `${steps} Otherwise, wait for the election.`
  }
}

function awaitedReplicas(context: PartitionContext, awaited: readonly number[]): Wait {
  const causes = awaited.flatMap((id) => brokerCause(context, id) ?? [])
  const why =
    awaited.length === 0
      ? 'No replica is known to have every acknowledged record.'
      : causes.length === 0
        ? `The controller has not elected its in-sync replica on ${named('broker', awaited)} yet.`
        : `Only ${named('broker', awaited)} can lead it without losing records, ` +
          `but ${list(causes.map(({ reason }) => reason))}.`
  const steps = stepsToRestore(context, awaited.length === 0 ? context.observed.replicas : awaited)
  const fallback =
    awaited.length === 0
      ? 'If a disk was replaced, keep the old one: `weir log export DIR` reads the directory of a partition.'
      : 'Check the log of the active controller.'
  const nextStep = (steps || fallback) + uncleanElection(context, awaited)
  return { why, awaited, nextStep }
}

function awaitedVolumes(context: PartitionContext, complete: readonly number[]): Wait {
  const { displaced } = context
  const brokers = named('broker', displaced)
  const steps = [sentence(remountStep(brokers)), stepsToRestore(context, complete)]
  return {
    why: sentence(`${brokers} had every acknowledged record, but started with an empty or older data directory`),
    awaited: [...displaced, ...complete],
    nextStep: steps.join(' ').trim() + uncleanElection(context, complete)
  }
}

function stepsToRestore(context: PartitionContext, ids: readonly number[]): string {
  const down = ids.filter((id) => brokerCause(context, id)?.code === 'replica-down')
  const steps = down.length === 0 ? [] : [`Start ${named('broker', down)}.`]
  // A leaderless partition has an ISR only below feature level 3.
  if (down.length > 1 && context.observed.isr.length > 0) {
    steps.push('One may not be enough, because a broker that restarts can lose its place in the ISR.')
  }
  const others = ids.filter((id) => !down.includes(id)).flatMap((id) => brokerCause(context, id)?.nextStep ?? [])
  return [...steps, ...others].join(' ')
}

/** Offers an unclean election, unless a `complete` replica is running and could still take over without a loss. */
function uncleanElection(context: PartitionContext, complete: readonly number[]): string {
  const { brokers, hasController, name, observed } = context
  const { replicas, reported } = observed
  const candidates = replicas.filter(
    (id) => reported.get(id)?.role === 'follower' && brokers.get(id)?.fenced === false && !context.isDraining(id)
  )
  if (!hasController || !complete.every((id) => isLost(context, id)) || candidates.length === 0) return ''
  const ends = candidates.map((id) => `at offset ${reported.get(id)!.logEndOffset} on broker ${id}`)
  return (
    ` Only if no complete replica can be recovered, run ${command('partition elect', name, '--unclean')}. It elects ` +
    `the most recent available log, and loses all later records. The log ends ${list(ends)}.`
  )
}

function rejectedWrites(context: PartitionContext): Finding[] {
  const { brokers, led, name, observed } = context
  if (led === undefined) return silentLeader(context)
  const broker = observed.leader
  const findings: Finding[] = []
  if (brokers.get(broker)?.response?.diskFull === true) {
    findings.push({
      ...classify('disk-full'),
      broker,
      message:
        `${name} takes no writes because its leader, broker ${broker}, ` +
        'has less free disk space than log.min.free.bytes.',
      nextStep:
        'Free up space on that volume or shorten a retention. ' +
        `\`weir explain broker ${broker}\` shows the largest topics.`
    })
  }
  if (led.underMinIsr) findings.push(underMinIsr(context, led))
  return findings
}

function minIsrOf({ brokers, observed }: PartitionContext): string | undefined {
  return brokers.get(observed.leader)?.response?.settings.find(({ key }) => key === 'min.insync.replicas')?.value
}

function underMinIsr(context: PartitionContext, led: LocalReplica): Finding {
  const { hasController, name, observed, topic } = context
  // The leader keeps a disconnected follower in the ISR, but does not count it.
  const cutOff = observed.isr.filter((id) => led.followers.some((one) => one.brokerId === id && one.disconnected))
  const inSync = observed.isr.filter((id) => !cutOff.includes(id))
  const missing = observed.replicas.filter((id) => !inSync.includes(id))
  const minimum = minIsrOf(context)
  const steps = [
    `Bring ${named('broker', missing)} back in sync.`,
    ...cutOff.flatMap((id) => brokerCause(context, id)?.nextStep ?? [])
  ]
  // The leader itself may be the one that is cut off. A lower minimum would then make it the only in-sync replica.
  if (hasController && cutOff.length === 0) {
    steps.push(
      `If writes cannot wait, ${command('topic alter', topic, `--set min.insync.replicas=${inSync.length}`)} allows ` +
        `them, but they are lost if ${named('broker', inSync)} ${plural(inSync.length, 'fails', 'fail')} too. ` +
        'Restore the setting afterward.'
    )
  }
  return {
    ...classify('under-min-isr'),
    message:
      `${name} rejects writes with acks=all, and its high watermark stays at ${led.highWatermark}, because it has ` +
      `only ${count(inSync.length, 'in-sync replica')} (${named('broker', inSync)}) and min.insync.replicas is ` +
      `${minimum ?? 'higher'}.${cutOff.length === 0 ? '' : ` The leader cannot reach ${named('broker', cutOff)}.`}`,
    nextStep: steps.join(' ')
  }
}

function silentLeader({ brokers, hasController, name, observed }: PartitionContext): Finding[] {
  const broker = observed.leader
  const { address = '', error } = brokers.get(broker) ?? {}
  if (error?.code === ErrorCode.UNSUPPORTED_VERSION) return []
  if (error === undefined || error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    const hasFailed = observed.reported.get(broker)?.role === 'failed'
    const reason = hasFailed ? 'its log has had a disk error' : 'it has not finished opening the log'
    return [
      {
        ...classify('leader-not-ready'),
        broker,
        message: `Broker ${broker} is the leader of ${name} but does not serve it, because ${reason}.`,
        nextStep: `If this lasts for more than a few seconds, check the log and the disk of broker ${broker}.`
      }
    ]
  }
  return [
    {
      ...classify('leader-unreachable'),
      broker,
      message:
        `This client cannot write to ${name} because its leader, broker ${broker} at ${address}, does not respond ` +
        `(${failureReason(error)}).` +
        (hasController ? '' : ' No other leader can be elected without an active controller.'),
      nextStep: hasController
        ? 'If the broker is down, another replica takes over within seconds. ' +
          'Otherwise run `weir doctor` to check the address.'
        : `Restore the controller quorum, or start broker ${broker}.`
    }
  ]
}

// ---- replicas -----------------------------------------------------------------------------------------------

/** Returns the state of the broker or its disk that keeps the replica from working, if there is one. */
function brokerCause(context: PartitionContext, id: number): ReplicaCause | undefined {
  const { brokers, hasController, led, observed } = context
  const reply = brokers.get(id)
  const isRunning = reply?.response !== undefined || reply?.error?.code === ErrorCode.UNSUPPORTED_VERSION
  const isDisconnected = led?.followers.some(({ brokerId, disconnected }) => brokerId === id && disconnected) === true
  const cause = (code: Finding['code'], reason: string, nextStep: string) => ({ code, reason, nextStep })
  // Without a quorum, a broker that is down cannot be fenced.
  if (!isRunning && (reply?.fenced !== false || (isDisconnected && !hasController))) {
    return cause('replica-down', `broker ${id} is down`, `Start broker ${id}.`)
  }
  if (reply.fenced) {
    const reason = `broker ${id} is running but fenced, as it is still starting or cannot reach the controller`
    return cause('replica-fenced', reason, `Run \`weir explain broker ${id}\`.`)
  }
  if (observed.reported.get(id)?.role === 'failed') {
    const nextStep = `See the log of broker ${id} for the error. The replica recovers once its files are usable again.`
    return cause('replica-failed', `the log on broker ${id} has had a disk error`, nextStep)
  }
  if (reply?.response?.diskFull === true) {
    const nextStep = `Free up space on that volume. \`weir explain broker ${id}\` shows the largest topics.`
    return cause('replica-disk-full', `the disk of broker ${id} is full`, nextStep)
  }
  if (isDisconnected) {
    const reason = `the leader, broker ${observed.leader}, cannot reach broker ${id}`
    const nextStep = `Check that broker ${id} is running, and the network between the gRPC ports of the two brokers.`
    return cause('replica-disconnected', reason, nextStep)
  }
  if (context.isDraining(id) && !observed.isr.includes(id)) {
    return cause(
      'replica-draining',
      `broker ${id} is drained`,
      `When the maintenance is over, run \`weir node resume ${id}\`.`
    )
  }
  return undefined
}

const REBUILD_WAITS: ReadonlyMap<string | undefined, string> = new Map([
  ['isr', 'it has left the ISR'],
  ['repair', "the leader's corrupt records are repaired"],
  ['verification', 'the leader has verified its own log'],
  ['upgrade', 'it has been upgraded']
])

function progressCause({ led, move, observed }: PartitionContext, id: number): ReplicaCause {
  const etaMs = move?.progress?.etaMs
  const wait = etaMs === undefined ? 'Wait for it to catch up' : `Wait about ${durationText(etaMs)} for it to catch up`
  if (led?.followers.some(({ brokerId, throttled }) => brokerId === id && throttled) === true) {
    return {
      code: 'replica-throttled',
      reason: `a replication throttle limits the rate at which broker ${id} receives records`,
      nextStep: `${wait}, or raise move.max.bytes.per.second or the replication.throttled.rate settings of the brokers.`
    }
  }
  const rebuildWait = REBUILD_WAITS.get(led?.followers.find(({ brokerId }) => brokerId === id)?.rebuildWait)
  if (rebuildWait !== undefined) {
    const reason = `broker ${id} must copy the log again, but keeps its own until ${rebuildWait}`
    return {
      code: 'replica-behind',
      reason,
      nextStep: `${wait}, unless the leader has corrupt records that it cannot repair.`
    }
  }
  const { ackableOffset = 0, logEndOffset = 0 } = observed.reported.get(id) ?? {}
  const reason =
    move?.adding.includes(id) === true
      ? `broker ${id} is still copying the partition for a move`
      : ackableOffset < logEndOffset
        ? `broker ${id} has not flushed ${count(logEndOffset - ackableOffset, 'record')} that it has received`
        : `broker ${id} has not caught up with the leader`
  const nextStep = `${wait}. If the gap does not shrink, check the disk and the network of broker ${id}.`
  return { code: 'replica-behind', reason, nextStep }
}

function outOfSync(context: PartitionContext, id: number): Finding {
  const { hasController, led, name, observed } = context
  const { code, nextStep, reason } = brokerCause(context, id) ?? progressCause(context, id)
  const progress = led?.followers.find(({ brokerId }) => brokerId === id)
  const offset = observed.reported.get(id)?.logEndOffset ?? progress?.acknowledgedOffset ?? -1
  const sinceMs = progress?.sinceCaughtUpMs ?? -1
  const gap =
    led === undefined || offset < 0 || offset >= led.logEndOffset
      ? ''
      : ` It is at offset ${offset}, ${count(led.logEndOffset - offset, 'record')} behind the leader` +
        `${sinceMs > 0 ? `, and last had all records ${durationText(sinceMs)} ago` : ''}.`
  const rejoin = hasController ? '' : ' It cannot rejoin the ISR without an active controller.'
  const message = `The replica of ${name} on broker ${id} is out of sync because ${reason}.${gap}${rejoin}`
  return { ...classify(code), broker: id, message, nextStep }
}

function heldHighWatermark(context: PartitionContext): Finding[] {
  const { hasController, led, name, observed } = context
  if (led === undefined || !(led.stalled ?? isStalled(led.stalledMs)) || led.underMinIsr) return []
  const stall =
    `The high watermark of ${name} has been at ${led.highWatermark} for ${durationText(led.stalledMs)}, so ` +
    `${count(led.logEndOffset - led.highWatermark, 'record')} cannot be acknowledged or read.`
  if (led.ackableOffset <= led.highWatermark) {
    const canDrain = hasController && observed.isr.length > Number(minIsrOf(context) ?? 1)
    return [
      {
        ...classify('disk-holds-high-watermark'),
        broker: observed.leader,
        message: `${stall} The leader, broker ${observed.leader}, has not flushed them to its own disk.`,
        nextStep:
          `Check the disk of broker ${observed.leader}.` +
          (canDrain ? ` \`weir node drain ${observed.leader}\` moves leadership away from it.` : '')
      }
    ]
  }
  if (observed.eligible.length > 0 && !hasController) {
    return [
      {
        ...classify('follower-holds-high-watermark'),
        broker: observed.eligible[0]!,
        message: `${stall} The leader needs an active controller to commit without ${named('broker', observed.eligible)}.`,
        nextStep: 'Restore the controller quorum.'
      }
    ]
  }
  return led.followers
    .filter(
      ({ acknowledgedOffset, brokerId }) => observed.isr.includes(brokerId) && acknowledgedOffset <= led.highWatermark
    )
    .map(({ brokerId }): Finding => {
      const { nextStep, reason } = brokerCause(context, brokerId) ?? progressCause(context, brokerId)
      const removal = hasController
        ? 'The leader removes the replica from the ISR after replica.lag.time.max.ms.'
        : 'The leader cannot remove the replica from the ISR without an active controller.'
      return {
        ...classify('follower-holds-high-watermark'),
        broker: brokerId,
        message:
          `${stall} The in-sync replica on broker ${brokerId} has not acknowledged them, ` +
          `because ${reason}. ${removal}`,
        nextStep
      }
    })
}

function singleHostIsr(context: PartitionContext, health: HealthReport | undefined): Finding[] {
  const { led, name, observed } = context
  const cluster = health?.observation.metadata?.cluster
  if (cluster?.health.singleHostIsr === undefined || led?.underMinIsr !== false) return []
  const hostOf = (broker: number) => cluster.brokers.find(({ id }) => id === broker)?.host
  const host = hostOf(observed.leader)
  const elsewhere = observed.replicas.filter((id) => hostOf(id) !== host)
  const required = Math.min(Number(minIsrOf(context) ?? 1), observed.isr.length)
  if (required < 2 || elsewhere.some((id) => observed.isr.includes(id))) return []
  return [
    {
      ...classify('single-host-isr'),
      message:
        `${name} meets min.insync.replicas only with ${named('broker', observed.isr)} on host ${host}, ` +
        'so a failure of that host can lose acknowledged records.',
      nextStep:
        elsewhere.length > 0
          ? `Bring ${named('broker', elsewhere)} back in sync.`
          : 'To spread the replicas over the hosts, run `weir cluster balance --execute`.'
    }
  ]
}

function stalledMove({ move, name, topic }: PartitionContext): Finding[] {
  if (move?.stall === undefined) return []
  return [
    {
      ...classify('move-stalled'),
      message: sentence(`the move of ${name} cannot complete: ${move.stall.message}`),
      nextStep: `Remove the cause, or cancel the move. \`weir partition moves --topic=${topic}\` shows its progress.`
    }
  ]
}

function corruption({ name, observed }: PartitionContext): Finding[] {
  return [...observed.reported]
    .filter(([, { corrupt }]) => corrupt.length > 0)
    .map(([broker, { corrupt }]) => ({
      ...classify('records-corrupt', broker === observed.leader ? 'error' : 'warning'),
      broker,
      message:
        `The replica of ${name} on broker ${broker} has corrupt records at offsets ` +
        `${list(corrupt.map(({ firstOffset, lastOffset }) => `${firstOffset} to ${lastOffset}`))}.`,
      nextStep:
        `Check the disk of broker ${broker}. ` +
        (observed.replicas.length > 1
          ? 'The broker repairs the records if another replica has them intact.'
          : 'No other replica has these records.') +
        (broker === observed.leader ? ` ${sentence(giveUpStep(name, corrupt[0]!.firstOffset))}` : '')
    }))
}
