// Tells why a mirror has not caught up, and why its topics take no writes. This module performs no I/O.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, MirrorProblem, MirrorProgress, MirrorStatus } from '../types.ts'
import { conclude, groupBy } from './findings.ts'
import type { CopyObservation } from './mirror-observer.ts'
import { bytesText, command, count, durationText, list, sentence } from './wording.ts'

const LONG_LAG_MS = 60_000

export function assessMirror(name: string, status: MirrorStatus | WeirError): Diagnosis {
  const subject = `mirror ${name}`
  if (status instanceof WeirError)
    return conclude(subject, 'The mirror could not be described.', [undescribed(status)], [])
  const { caughtUp, copyingTopics, promotedTopics, reason, source, state, stoppedTopics } = status
  const findings = mirrorFindings(status)
  if (!caughtUp && findings.length === 0) findings.push({ ...classify('mirror-behind'), message: sentence(reason) })
  for (const same of byCause(status.warnings)) {
    const { code, needsAction } = same[0]!
    const severity = code === 'late' || code === 'hole' || (code === 'difference' && needsAction) ? 'warning' : 'info'
    findings.push({ ...classify('mirror-difference', severity), ...merge(same) })
  }
  const summary =
    `Mirror ${name} of ${list(source.bootstrap)} is ${state}${caughtUp && state === 'active' ? ' and has caught up' : ''}. ` +
    `It has ${count(copyingTopics + stoppedTopics, 'read-only topic')} and ${count(promotedTopics, 'promoted topic')}.`
  return conclude(subject, summary, findings, [])
}

function undescribed(error: WeirError): Finding {
  const message = sentence(error.message)
  if (error.code === ErrorCode.RESOURCE_NOT_FOUND)
    return { ...classify('not-found'), message, nextStep: 'Run `weir mirror list`.' }
  if (error.code !== ErrorCode.CLUSTER_AUTHORIZATION_FAILED) throw error
  return {
    ...classify('not-authorized'),
    message,
    nextStep: 'Ask an administrator to run `weir acl add USER describe cluster`.'
  }
}

export function assessCopy(topic: string, { name, state, status }: CopyObservation): Finding[] {
  const readOnly: Finding = {
    ...classify('topic-mirrored', status === undefined && state !== 'copying' ? 'warning' : 'info'),
    topic,
    message:
      `${topic} takes no writes, because it belongs to mirror ${name} (${state}). ` +
      'Its records expire and its transactions end when they do at the source.',
    nextStep: `To write here, stop its clients at the source and run ${command('mirror promote', name, `--topic=${topic}`)}.`
  }
  const progress = status?.topics.find((one) => one.name === topic)?.progress
  if (status === undefined || progress === undefined) return [readOnly]
  const problems = status.problems.filter((problem) => problem.topic === topic || problem.topic + problem.group === '')
  return [readOnly, ...mirrorFindings({ ...status, problems, progress })]
}

export function mirrorFindings(status: MirrorStatus): Finding[] {
  const { name, problems, progress, topics } = status
  const stopped = new Set(topics.filter(({ state }) => state === 'stopped').map((topic) => topic.name))
  const findings = byCause(problems).map((same): Finding => {
    const { code, needsAction, topic } = same[0]!
    if (code === 'paused') return { ...classify('mirror-paused'), ...merge(same) }
    const details = {
      ...merge(same),
      nextStep: `Run ${command('mirror status', name)}, and see "If a mirror stops" in the manual.`
    }
    if (!needsAction) return { ...classify('mirror-retrying'), ...details }
    if (stopped.has(topic)) return { ...classify('mirror-stopped', 'error'), ...details }
    return { ...classify('mirror-blocked'), ...details }
  })
  return progress.lagOffsets > 0 ? [...findings, lagFinding(status, progress)] : findings
}

function lagFinding(
  { name, settings }: MirrorStatus,
  { bytesPerSecond, etaMs, lagMs, lagOffsets }: MirrorProgress
): Finding {
  const eta = etaMs < 0 ? '' : ` At ${bytesText(bytesPerSecond)}/s, it catches up in ${durationText(etaMs)}.`
  const throttle = `${bytesText(settings.bytesPerSecond)}/s`
  return {
    ...classify('mirror-behind', lagMs >= LONG_LAG_MS ? 'warning' : 'info'),
    message: `Mirror ${name} has ${count(lagOffsets, 'offset')} left to copy.${eta}`,
    ...(settings.bytesPerSecond > 0 && {
      nextStep: `To remove its throttle of ${throttle}, run ${command('mirror update', name, '--rate 0')}.`
    })
  }
}

function byCause(problems: readonly MirrorProblem[]): MirrorProblem[][] {
  return groupBy(problems, ({ code, needsAction }) => `${code} ${needsAction}`)
}

function merge(same: readonly MirrorProblem[]): Pick<Finding, 'message' | 'topic'> {
  const { message, topic } = same[0]!
  const others = same.length === 1 ? '' : ` The status lists ${same.length - 1} more of this kind.`
  return { message: sentence(message) + others, ...(topic !== '' && { topic }) }
}
