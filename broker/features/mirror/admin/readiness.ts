// Checks that a promotion would lose nothing: the source is quiet, everything is copied, and the clusters agree.

import { assert } from '../../../../src/lib/base/assert.ts'
import { sleep } from '../../../../src/lib/base/async.ts'
import { durationText } from '../../../../src/lib/base/quantities.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { compare, NOT_COMPARED, type Comparison } from '../compare/comparison.ts'
import type { GroupReport } from '../groups/group-report.ts'
import { problem, problemOf } from '../manager/problems.ts'
import { readOffsets, type TopicOffsets } from '../manager/source-offsets.ts'
import { isProviderTopic } from '../manager/topic-selection.ts'
import {
  copyGroups,
  groupProblems,
  groupWarnings,
  hiddenWarnings,
  inTime,
  lagOf,
  measure,
  sidesOf,
  syncSchemas,
  type Inquiry,
  type MeasuredTopic,
  type Measurement
} from './measurement.ts'

/** How long the source's end offsets must stay the same. A mirror cannot fence the source's producers. */
const QUIET_MS = 5_000
/** The time that the checks after the wait need at least. */
const CHECKS_MS = 500

export interface Readiness extends Measurement {
  readonly comparison: Comparison
}

/** Copies and compares the rest between two measurements. If both find the same ends, it belongs to the final records. */
export async function checkReady(inquiry: Inquiry): Promise<Readiness> {
  const { manager } = inquiry
  const { clock, timers } = manager.deps
  manager.topics.expireSettings()
  const first = await measure(inquiry)
  const blocked = (problems: readonly MirrorProblem[]) => ({ ...first, problems, comparison: NOT_COMPARED })
  const mustBeQuiet = ({ name }: MeasuredTopic) => !isProviderTopic(manager.mirror(), name)
  const watched = first.topics.filter(mustBeQuiet)
  const early = [...first.problems, ...first.topics.flatMap(checkLag)]
  if (early.length > 0) return blocked(early)
  const quietMs = watched.reduce((latest, { quietSinceMs }) => Math.max(latest, quietSinceMs + QUIET_MS), -Infinity)
  if (quietMs + CHECKS_MS > inquiry.deadlineMs) {
    return blocked([problem('producing', `the source has not been quiet for ${durationText(QUIET_MS)} yet`)])
  }
  const originals = first.topics.flatMap(({ original }) => original ?? [])
  const [starts, hidden, schemas] = await Promise.all([
    inTime(inquiry, readOffsets(manager.source, originals, 'start')),
    hiddenWarnings(inquiry),
    // A schema is registered before its records are written, so this finds those of all records up to the ends.
    syncSchemas(inquiry, { isFinal: true }),
    sleep(timers, Math.max(quietMs - clock.monotonicMs(), 0))
  ])
  if (!starts.ok) return blocked([problemOf('source', starts.fault)])
  // The problems of a pass that has finished are differences, which the operator can accept.
  if (schemas.problems.length > 0 && schemas.schemaDifferences === undefined) return blocked(schemas.problems)
  const groups = await copyFinalGroups(inquiry, first)
  const comparison = await compare(sidesOf(inquiry, first, groups, Promise.resolve(schemas)))
  const last = await measure(inquiry)
  const earlier = new Map(first.topics.map((topic) => [topic.copy?.id, topic]))
  const unsettledOf = (topics: readonly MeasuredTopic[]) =>
    last.problems.length > 0
      ? []
      : topics.flatMap((topic) => checkSettled(topic, earlier.get(topic.copy?.id), starts.value))
  const problems = [...last.problems, ...unsettledOf(last.topics.filter(mustBeQuiet)), ...checkGroups(inquiry, groups)]
  if (problems.length === 0) for (const topic of last.topics.filter(mustBeQuiet)) assertComplete(topic)
  const busy = unsettledOf(last.topics.filter((topic) => !mustBeQuiet(topic))).map(providerWarning)
  return {
    ...last,
    problems,
    warnings: [...busy, ...hidden, ...last.warnings, ...schemas.warnings, ...groupWarnings(groups)],
    // Until the source has settled, differences come and go.
    comparison: problems.length === 0 ? comparison : NOT_COMPARED
  }
}

function assertComplete(topic: MeasuredTopic): void {
  assert(lagOf(topic) === 0, 'a topic that is ready for promotion must have all records of its source')
  assert(!hasOpenTransaction(topic), 'a topic that is ready for promotion must have no open transaction')
}

/** A round for named topics skips the bookkeeping of a complete round, for which a promotion need not wait. */
export function copyFinalGroups(inquiry: Inquiry, { topics }: Measurement): Promise<GroupReport> {
  return copyGroups({ ...inquiry, names: new Set(topics.map(({ name }) => name)) })
}

function providerWarning({ topic }: MirrorProblem): MirrorProblem {
  const text = 'it is still in use at the source, probably by the provider, so its latest records are not copied'
  return problem('busy', `${text}; to wait for it, select it with a pattern that starts with __`, { topic })
}

function checkLag(topic: MeasuredTopic): MirrorProblem[] {
  const lag = lagOf(topic)
  return lag > 0 ? [problem('lag', `${lag} offsets have not been copied`, { topic: topic.name })] : []
}

/** `topic` comes from a measurement without problems. */
function checkSettled(
  topic: MeasuredTopic,
  earlier: MeasuredTopic | undefined,
  allStarts: TopicOffsets
): MirrorProblem[] {
  const { ends, name, partitions } = topic
  const found = (code: string, text: string) => [problem(code, text, { topic: name })]
  if (earlier === undefined) return found('pending', 'the copy was created during the checks')
  if (ends!.join() !== earlier.ends!.join() || partitions.some((one, index) => one!.logEndOffset > ends![index]!)) {
    return found('producing', 'the source is still receiving records; stop its producers')
  }
  if (hasOpenTransaction(topic)) return found('transaction', 'a transaction is still open at the source')
  const starts = allStarts.get(name)!
  if (!starts.ok) return [problemOf('source', starts.fault, name)]
  // A local queue can hold such records for as long as its jobs are delayed.
  if (
    partitions.some((one, index) => one!.logStartOffset < Math.min(starts.value[index]!, one!.heldOffset ?? Infinity))
  ) {
    return found('lag', 'records that the source has deleted are not deleted here yet')
  }
  return checkLag(topic)
}

export function hasOpenTransaction({ partitions }: MeasuredTopic): boolean {
  return partitions.some((one) => one !== undefined && one.lastStableOffset < one.highWatermark)
}

export function checkGroups({ manager }: Inquiry, report: GroupReport): MirrorProblem[] {
  const isProviders = (topic: string) => isProviderTopic(manager.mirror(), topic)
  const groups = report.groups.filter(({ topics }) => topics.length === 0 || !topics.every(isProviders))
  const active = groups.filter(({ isActive, state }) => isActive && state === 'copied')
  const text = 'it still has members or commits at the source, and later commits are not copied; stop its consumers'
  return [...groupProblems({ ...report, groups }), ...active.map(({ group }) => problem('consuming', text, { group }))]
}
