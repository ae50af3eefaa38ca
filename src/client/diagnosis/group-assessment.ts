// Tells why a consumer group lags or rebalances, from what `group-observer.ts` collects. This module performs no I/O.

import { lacksCommit } from '../../lib/base/consumer-lag.ts'
import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { plural } from '../../lib/base/quantities.ts'
import { HELD_CLIENT_ID_PREFIX } from '../../lib/base/records-service.ts'
import { partitionName } from '../../lib/base/topic-partition.ts'
import { OFFSETS_TOPIC } from '../../lib/metadata/topic-name.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, GroupDescription, GroupLag, Rebalance } from '../types.ts'
import { conclude, groupBy, mergePartitions } from './findings.ts'
import { isLagging, LAG_MS, type GroupObservation, type Progress } from './group-observer.ts'
import { healthFindings } from './health-findings.ts'
import { describeTransaction } from './topic-assessment.ts'
import { command, count, durationText, list, named, sentence, timeText } from './wording.ts'

const RECENT_MS = 10 * 60_000
/** This many recent rebalances are reported as a pattern. Joins do not count, because each new member causes one. */
const REPEATED_MIN = 3
const LONG_REBALANCE_MS = 10_000
const SPEED_UP =
  'Speed up the processing, or add consumers. Each partition has one consumer, so you may need more partitions.'

/** The health problems that can make a coordinator unavailable. */
const COORDINATOR_PROBLEMS: ReadonlySet<string> = new Set([
  'no-quorum',
  'broker-inactive',
  'broker-unreachable',
  'coordinators-unavailable'
])

/** The lag findings that describe the partition's member. */
const MEMBER_FINDINGS: ReadonlySet<Finding['code']> = new Set([
  'consumer-stuck',
  'no-committed-offset',
  'consumer-slow',
  'consumer-catching-up'
])

const CAUSES: Readonly<Record<string, string>> = {
  joined: 'joined',
  left: 'left',
  'timed out': 'missed its session or rebalance timeout',
  disconnected: 'lost its connection',
  'subscription changed': 'changed its subscription',
  restarted: 'restarted'
}

export function assessGroup(observation: GroupObservation): Diagnosis {
  const { description, group, skipped } = observation
  const subject = `group ${group}`
  if (description instanceof WeirError) {
    return conclude(subject, 'The group could not be described.', undescribed(observation, description), skipped)
  }
  const findings = [
    ...assessLags(observation, description),
    ...assessRebalances(description, observation.nowMs),
    ...unusedSubscriptions(description)
  ]
  return conclude(subject, summaryOf(description), findings, skipped)
}

/** Explains why a consumer group or a queue could not be described. */
export function undescribed(
  { group, health }: Pick<GroupObservation, 'group' | 'health'>,
  error: WeirError
): Finding[] {
  const finding = (code: Finding['code'], message: string, nextStep: string): Finding => ({
    ...classify(code),
    message: sentence(message),
    nextStep
  })
  if (error.code === ErrorCode.GROUP_ID_NOT_FOUND) {
    const nextStep =
      'Run `weir group list`, or `weir queue list` for queues. A group exists from its first join or commit until its offsets expire.'
    return [finding('not-found', error.message, nextStep)]
  }
  if (error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) {
    const nextStep = `Ask an administrator to run ${command('acl add USER describe', `group:${group}`)}.`
    return [finding('not-authorized', error.message, nextStep)]
  }
  if (!error.retriable) throw error
  return [
    finding(
      'coordinator-unavailable',
      `the coordinator of the group is unavailable (${error.message}), so members can neither join nor commit`,
      `Run \`weir explain ${OFFSETS_TOPIC}\`. The leader of one of its partitions is the coordinator.`
    ),
    ...healthFindings(health).filter(({ code }) => COORDINATOR_PROBLEMS.has(code))
  ]
}

function summaryOf({ coordinator, members, partitions, state }: GroupDescription): string {
  const counted = partitions.filter((lag) => !lacksCommit(lag))
  const unknown = partitions.length - counted.length
  const records = counted.reduce((sum, lag) => sum + Math.max(lag.records, 0), 0)
  const behindMs = counted.reduce((most, lag) => Math.max(most, lag.behindMs), 0)
  const age = behindMs > 0 ? ` and up to ${durationText(behindMs)}` : ''
  return (
    `The group is ${state}, with ${count(members.length, 'member')} and broker ${coordinator} as its coordinator.` +
    (unknown > 0 && counted.length === 0
      ? ''
      : ` It is ${count(records, 'record')}${age} behind in ${count(counted.length, 'partition')}.`) +
    (unknown === 0 ? '' : ` Its lag is unknown in ${count(unknown, 'partition')} without a committed offset.`)
  )
}

// ---- lag ----------------------------------------------------------------------------------------------------

function assessLags(observation: GroupObservation, description: GroupDescription): Finding[] {
  // Put the largest lag first, because a merged finding describes its first partition.
  const lags = description.partitions.toSorted((a, b) => b.records - a.records)
  const isMoving = (lag: GroupLag) =>
    lag.memberId !== '' && observation.progress.get(partitionName(lag))?.lastCommit !== undefined
  const backlogs = new Map(lags.filter((lag) => isMoving(lag) && isLagging(lag)).map((lag) => [lag.memberId, lag]))
  const assessed = lags.flatMap((lag) =>
    assessLag(observation, description, lag, backlogs.get(lag.memberId)).map((finding) => ({
      finding: { ...finding, topic: lag.topic, partitions: [lag.partition] },
      scope: MEMBER_FINDINGS.has(finding.code) ? `${isMoving(lag)} ${lag.memberId}` : ''
    }))
  )
  return groupBy(assessed, ({ scope }) => scope).flatMap((same) => mergePartitions(same.map(({ finding }) => finding)))
}

/** `backlog` is a partition in which the same member has made progress, and still lags. */
function assessLag(
  observation: GroupObservation,
  description: GroupDescription,
  lag: GroupLag,
  backlog: GroupLag | undefined
): Finding[] {
  const name = partitionName(lag)
  if (lag.error !== undefined) {
    const message = sentence(`the group cannot read ${name}, or its lag is unknown: ${lag.error.message}`)
    return [{ ...classify('lag-unknown'), message, nextStep: `Run ${command('explain', name)}.` }]
  }
  const findings = outOfRange(description, lag)
  if (!isLagging(lag)) return findings
  if (lag.memberId === '') return [...findings, ...unread(description, lag)]
  const owner = description.members.find(({ memberId }) => memberId === lag.memberId)
  if (owner?.clientId.startsWith(HELD_CLIENT_ID_PREFIX) === true) return [...findings, held(description, lag)]
  const progress = observation.progress.get(name)
  if (progress === undefined || observation.watchedMs === 0) return findings
  const member = memberText(description, lag.memberId)
  return [
    ...findings,
    ...(progress.lastCommit === undefined
      ? [stalled(observation, lag, member, backlog)]
      : moving(progress, lag, member))
  ]
}

function lagText(lag: GroupLag): string {
  if (lacksCommit(lag)) return `without a committed offset in ${partitionName(lag)}`
  const age = lag.behindMs < 0 ? '' : ` (${durationText(lag.behindMs)})`
  return `${count(lag.records, 'record')}${age} behind in ${partitionName(lag)}`
}

function memberText({ members }: GroupDescription, memberId: string): string {
  const member = members.find((one) => one.memberId === memberId)
  if (member === undefined) return `member ${JSON.stringify(memberId)}`
  return `member ${JSON.stringify(member.clientId === '' ? memberId : member.clientId)} at ${member.host}`
}

function outOfRange({ group }: GroupDescription, lag: GroupLag): Finding[] {
  const { highWatermark, logStartOffset, offset } = lag
  if (offset < 0 || (offset >= logStartOffset && offset <= highWatermark)) return []
  const isBefore = offset < logStartOffset
  const why = isBefore
    ? `the log starts at ${logStartOffset}, so the group lost ${count(logStartOffset - offset, 'record')} to ` +
      'retention or a trim before reading them'
    : `the high watermark is only ${highWatermark}: the offset was set too high, or the log lost records`
  // `--to end` would skip the records that are written until the command is run.
  const reset = command(
    'group reset',
    group,
    `--topic=${partitionName(lag)} --to ${isBefore ? 'start' : highWatermark} --execute`
  )
  return [
    {
      ...classify('offset-out-of-range'),
      message: `The committed offset of ${partitionName(lag)} is ${offset}, but ${why}.`,
      nextStep:
        'A consumer resumes according to its reset policy. To choose the position, ' +
        `stop the group and run ${reset}.`
    }
  ]
}

function unread({ members, rebalances }: GroupDescription, lag: GroupLag): Finding[] {
  if (members.length === 0) {
    return [
      {
        ...classify('no-members'),
        message: `The group is ${lagText(lag)} and has no members.`,
        nextStep:
          'Start its consumers. Those that assign partitions manually are not members, and may still be running.'
      }
    ]
  }
  // During a rebalance, partitions have no owner for a while.
  if (rebalances.at(-1)?.durationMs === -1) return []
  const isSubscribed = members.some(({ topics }) => topics.includes(lag.topic))
  return [
    {
      ...classify('partition-unassigned'),
      message:
        `The group is ${lagText(lag)}, because ` +
        `${isSubscribed ? 'it is assigned to no member' : `no member subscribes to ${lag.topic}`}.`,
      nextStep: 'Check the subscriptions of the consumers. If the group no longer reads the topic, ignore this lag.'
    }
  ]
}

function held(description: GroupDescription, lag: GroupLag): Finding {
  return {
    ...classify('consumer-stuck'),
    message:
      `The group is ${lagText(lag)}, which has been held since a broker shutdown for ` +
      `${memberText(description, lag.memberId)}. The hold lasts until its client reconnects with ` +
      `\`previous_member_id\` ${JSON.stringify(lag.memberId)}, or its \`ack_timeout_ms\` expires.`,
    nextStep:
      'Wait for the client to finish its record. If it is dead, release the member: see "Held members" in the manual.'
  }
}

function stalled(
  { nowMs, stableOffsets, watchedMs }: GroupObservation,
  lag: GroupLag,
  member: string,
  backlog: GroupLag | undefined
): Finding {
  const name = partitionName(lag)
  const stable = stableOffsets.get(name)
  // The lag is counted from the first unread record, which skips the transaction markers after the committed offset.
  if (stable !== undefined && lag.highWatermark - lag.records >= stable.offset) {
    const { nextStep, owner } = describeTransaction(name, stable.transaction, nowMs)
    return {
      ...classify('consumer-blocked-by-transaction'),
      message:
        `The group is ${lagText(lag)} because it has reached an open transaction at offset ${stable.offset}, ` +
        `which a read_committed consumer cannot pass.${owner}`,
      nextStep
    }
  }
  // A consumer processes what it has fetched from one partition before it turns to the next.
  if (backlog !== undefined) {
    return {
      ...classify('consumer-slow'),
      message:
        `The group is ${lagText(lag)}, where it committed nothing in ${durationText(watchedMs)}. ` +
        `It is not stuck but slow: ${member} is working through the backlog of ${partitionName(backlog)}.`,
      nextStep: `${SPEED_UP} If that consumer reads its partitions in parallel, check its log instead.`
    }
  }
  // Kafka clients start at the end by default, and many commit nothing until they have received a record.
  if (lag.offset < 0) {
    return {
      ...classify('no-committed-offset'),
      message:
        `The group has never committed an offset in ${name}, which has ${count(lag.records, 'record')}. ` +
        `Either ${member} started at the end and has received nothing yet, or it is stuck or does not commit.`,
      nextStep: 'Check the log of that consumer, and its reset policy (auto.offset.reset in Kafka clients).'
    }
  }
  const offset = Math.max(lag.offset, lag.logStartOffset)
  const consume = command('consume', lag.topic, `--partition ${lag.partition} --from ${offset} --max 1`)
  return {
    ...classify('consumer-stuck'),
    message:
      `The group is ${lagText(lag)} and stuck: ${member} committed no progress in ${durationText(watchedMs)} ` +
      `and is still at offset ${lag.offset}.`,
    nextStep:
      'Check the log of that consumer. It may be failing on one record, or be blocked, paused or not committing. ' +
      `${consume} shows its next record.`
  }
}

function moving({ first, firstCommit, lastCommit }: Progress, lag: GroupLag, member: string): Finding[] {
  const from = firstCommit === lastCommit ? first : firstCommit!
  const to = lastCommit!
  const perSecond = (records: number) => (records * 1000) / Math.max(to.atMs - from.atMs, 1)
  const read = perSecond(to.offset - (from.offset < 0 ? lag.logStartOffset : from.offset))
  const written = perSecond(to.highWatermark - from.highWatermark)
  // The records can have old timestamps for another reason than lag, as they do during a backfill.
  if (lag.records < (read * LAG_MS) / 1000) return []
  const rounded = (rate: number) => (Math.abs(rate) < 10 ? Number(rate.toFixed(1)) : Math.round(rate))
  const rates = `${member} commits ${rounded(read)} records/s while producers write ${rounded(written)} records/s`
  if (read > written) {
    const left = durationText((lag.records / (read - written)) * 1000)
    const message = `The group is ${lagText(lag)} and catching up: ${rates}, which closes the gap in about ${left}.`
    return [{ ...classify('consumer-catching-up'), message }]
  }
  return [
    {
      ...classify('consumer-slow'),
      message: `The group is ${lagText(lag)}. It is not stuck but too slow: ${rates}.`,
      nextStep: SPEED_UP
    }
  ]
}

// ---- rebalances ---------------------------------------------------------------------------------------------

function causeText(description: GroupDescription, { cause, memberId }: Rebalance): string {
  if (cause === 'topics changed') return 'a subscribed topic changed'
  if (memberId === '')
    return cause === 'restarted' ? 'the coordinator restarted the rebalance' : `a member ${CAUSES[cause] ?? cause}`
  return `${memberText(description, memberId)} ${CAUSES[cause] ?? cause}`
}

function assessRebalances(description: GroupDescription, nowMs: number): Finding[] {
  const last = description.rebalances.at(-1)
  if (last === undefined) return []
  const age = durationText(nowMs - last.started)
  const because = `because ${causeText(description, last)}`
  const latest: Finding =
    last.durationMs < 0 && nowMs - last.started >= LONG_REBALANCE_MS
      ? {
          ...classify('rebalance-stuck'),
          message:
            `A rebalance began ${age} ago ${because}, and it is still waiting for a member to ` +
            `${description.type === 'classic' ? 'rejoin' : 'give up partitions'} (${description.state}).`,
          nextStep:
            'Look for a consumer that is busy with one batch or has died. It is usually not the one that caused the ' +
            'rebalance. The coordinator removes it after its rebalance timeout, which is max.poll.interval.ms in ' +
            'Kafka clients. For gRPC Subscribe, it is `ack_timeout_ms`, and `paced` shortens the wait.'
        }
      : {
          ...classify('last-rebalance'),
          message:
            `The last rebalance began ${age} ago, at ${timeText(last.started)}, ${because}. It ` +
            `${last.durationMs < 0 ? 'is still in progress' : `took ${durationText(last.durationMs)}`}.`
        }
  return [...repeatedRebalances(description.rebalances.filter(({ started }) => nowMs - started < RECENT_MS)), latest]
}

function repeatedRebalances(recent: readonly Rebalance[]): Finding[] {
  const having = (cause: string) => recent.filter((rebalance) => rebalance.cause === cause).length
  if (recent.length - having('joined') < REPEATED_MIN) return []
  const causes = [...new Set(recent.map(({ cause }) => cause))].sort((a, b) => having(b) - having(a))
  const message =
    `The group rebalanced ${count(recent.length, 'time')} in the last ${durationText(RECENT_MS)}. The causes were ` +
    `${list(causes.map((cause) => `"${cause}" (${having(cause)})`))}.`
  if (having('timed out') >= REPEATED_MIN) {
    const nextStep =
      'Members miss heartbeats or take too long between polls. Look for pauses and crashes of the consumers, process ' +
      'fewer records per poll, or raise their session timeout and max.poll.interval.ms.'
    return [{ ...classify('members-timing-out'), message, nextStep }]
  }
  const nextStep =
    having('subscription changed') + having('topics changed') >= REPEATED_MIN
      ? 'Check why the subscriptions of the consumers, or the topics that they match, keep changing.'
      : 'Unless this is a deployment, check why the consumers keep restarting. ' +
        'Members with an instance id restart without a rebalance.'
  return [{ ...classify('frequent-rebalances'), message, nextStep }]
}

// ---- assignments --------------------------------------------------------------------------------------------

function unusedSubscriptions({ members, partitions, protocolType, state }: GroupDescription): Finding[] {
  if (state !== 'Stable' || protocolType !== 'consumer') return []
  // `partitions` has every partition that is assigned or has a committed offset.
  const known = new Set(partitions.map(({ topic }) => topic))
  const unassigned = [...new Set(members.flatMap(({ topics }) => topics))].filter((topic) => !known.has(topic))
  const idle = members.filter((one) => one.partitions.length === 0 && one.topics.some((topic) => known.has(topic)))
  return [...unassignedTopics(unassigned), ...idleMembers(idle.length, members.length)]
}

function unassignedTopics(topics: readonly string[]): Finding[] {
  if (topics.length === 0) return []
  const names = topics.map((topic) => JSON.stringify(topic))
  return [
    {
      ...classify('topic-unassigned'),
      topic: topics[0]!,
      message:
        `The group subscribes to ${named('topic', names)}, of which no partition is assigned. Such a topic does not ` +
        'exist, was created after the last rebalance, or is hidden from the consumers by ACLs.',
      nextStep: `Run ${command('explain topic', topics[0]!)}, and check the subscriptions of the consumers.`
    }
  ]
}

function idleMembers(idle: number, members: number): Finding[] {
  if (idle === 0) return []
  const message =
    `${idle} of ${count(members, 'member')} ${plural(idle, 'has', 'have')} no partition, ` +
    'because a partition has only one consumer.'
  return [{ ...classify('idle-members'), message }]
}
