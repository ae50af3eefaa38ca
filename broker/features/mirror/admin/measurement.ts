// Compares a mirror's copies with the current state of the source. Status and promotion both rest on this.

import { sleep, withTimeout } from '../../../../src/lib/base/async.ts'
import { weirError, type Result } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { partitionOf } from '../../../../src/lib/metadata/image.ts'
import { isUnchecked, mirroredTopics } from '../../../../src/lib/metadata/mirror.ts'
import type { InspectedCopy, MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { Sides } from '../compare/difference.ts'
import type { GroupReport } from '../groups/group-report.ts'
import type { ManagedMirror } from '../manager/managed-mirror.ts'
import type { MirrorManager } from '../manager/mirror-manager.ts'
import { NO_FINDINGS, problem, problemOf, type Findings } from '../manager/problems.ts'
import { readOffsets } from '../manager/source-offsets.ts'
import { mayBePurged } from '../manager/streams-purges.ts'
import { selectTopics, unusedPatterns, type SelectedTopic } from '../manager/topic-selection.ts'
import type { TopicRound } from '../manager/topic-sync.ts'
import { schemaProblem, type SchemaFindings } from '../schemas/schema-findings.ts'

const LEADER_TIMEOUT_MS = 2_000
const HIDDEN_WAIT_MS = 2_000
/** The pauses while the copies approach the ends that were read. A busy source is always slightly ahead. */
const WAITS_MS = [20, 50, 100, 200, 400, 600]

/** What a request examines, and until when on the monotonic clock it waits for the source. */
export interface Inquiry {
  readonly manager: MirrorManager
  /** Undefined for the whole mirror. */
  readonly names: ReadonlySet<string> | undefined
  readonly deadlineMs: number
}

export interface MeasuredTopic extends SelectedTopic {
  /** The source's high watermarks, read during the request. */
  readonly ends: readonly number[] | undefined
  /** When a request first read these ends, on the monotonic clock. */
  readonly quietSinceMs: number
  /** An element for each partition of the copy. It is undefined if the current leader did not report. */
  readonly partitions: readonly (InspectedCopy | undefined)[]
}

export interface Measurement extends Findings {
  readonly topics: readonly MeasuredTopic[]
}

/** The copies are complete if there is no problem, and `lagOf` is 0 for every topic. */
export async function measure(inquiry: Inquiry): Promise<Measurement> {
  const { deadlineMs, manager, names } = inquiry
  const { clock, image, timers } = manager.deps
  const isIncluded = (name: string) => names === undefined || name === '' || names.has(name)
  const imageBefore = image()
  const [round, before] = await Promise.all([syncTopics(inquiry), inspectCopies(manager)])
  const select = () =>
    selectTopics(image(), manager.mirror(), round.catalog ?? manager.topics.catalog).filter(({ name }) =>
      isIncluded(name)
    )
  const originals = round.catalog === undefined ? [] : select().flatMap(({ original }) => original ?? [])
  const allEnds = await inTime(inquiry, readOffsets(manager.source, originals, 'end'))
  const readMs = clock.monotonicMs()
  const general = round.problems.filter(({ topic }) => isIncluded(topic))
  if (manager.mirror().state === 'paused') {
    const text = `the mirror is paused; run \`weir mirror resume ${manager.mirror().name}\``
    general.unshift(problem('paused', text, { needsAction: true }))
  }
  if (!allEnds.ok) general.push(problemOf('source', allEnds.fault))
  const explained = new Set(general.map(({ topic }) => topic))

  for (let tries = 0; ; tries++) {
    const copies = await inspectCopies(manager)
    const problems = [...general]
    const topics = select().map((selected) => {
      const ends = allEnds.ok ? allEnds.value.get(selected.name) : undefined
      const quietSinceMs =
        ends?.ok && selected.copy ? manager.quiet.observe(selected.copy.id, ends.value, readMs) : readMs
      const topic = { ...selected, ends: ends?.ok ? ends.value : undefined, quietSinceMs, partitions: copies(selected) }
      // The round may have missed this stop, and the next one may end it.
      const mayResume = mayBePurged(topic) && imageBefore.topics.get(topic.copy!.id)?.mirror?.stop === undefined
      if (topic.obstacle !== undefined) problems.push({ ...topic.obstacle, ...(mayResume && { needsAction: false }) })
      else if (ends?.ok === false) problems.push(problemOf('source', ends.fault, topic.name))
      else if (!explained.has('') && !explained.has(topic.name)) problems.push(...checkCopy(topic, before(selected)))
      if (topic.copy?.mirror.purgeMarks?.some(isUnchecked) && problems.at(-1)?.topic !== topic.name) {
        problems.push(problem('connecting', 'it has not been checked for missed tombstones yet', { topic: topic.name }))
      }
      return topic
    })
    const isComplete = problems.length === 0 && topics.every((topic) => lagOf(topic) === 0)
    const isStuck = problems.some(({ code }) => code !== 'connecting' && code !== 'unavailable')
    const waitMs = WAITS_MS[tries] ?? Infinity
    if (isComplete || isStuck || clock.monotonicMs() + waitMs > deadlineMs) {
      const unused = names === undefined && round.catalog !== undefined ? unusedPatterns(manager.mirror(), topics) : []
      const included = round.warnings.filter(({ topic }) => isIncluded(topic))
      return { topics, problems, warnings: [...topics.flatMap(holeWarnings), ...unused, ...included] }
    }
    await sleep(timers, waitMs)
  }
}

function holeWarnings({ name, partitions }: MeasuredTopic): MirrorProblem[] {
  const holes = partitions.flatMap((one) => (one?.hole ? [{ ...one.hole, partition: one.partition }] : []))
  if (holes.length === 0) return []
  const { endOffset, offset, partition } = holes[0]!
  const others = holes.length > 1 ? `, and offsets of ${holes.length - 1} more` : ''
  const text =
    `the source skips offsets ${offset} to ${endOffset - 1} of partition ${partition}${others}; unless the topic was ` +
    "once compacted, the source's log is damaged and the copy lacks records. Repair the source, then run " +
    `\`weir topic delete ${name}\` here to copy it afresh`
  return [problem('hole', text, { topic: name })]
}

/** Returns the number of the source's offsets that are not committed here, or -1 if it is unknown. */
export function lagOf({ ends, partitions }: MeasuredTopic): number {
  if (ends?.length !== partitions.length || partitions.includes(undefined)) return -1
  return ends.reduce((sum, end, index) => sum + Math.max(end - partitions[index]!.highWatermark, 0), 0)
}

/** Stops waiting for `task` at the deadline. The task continues. */
export function inTime<T>({ deadlineMs, manager }: Inquiry, task: Promise<T>): Promise<Result<T>> {
  const { clock, timers } = manager.deps
  const late = () => weirError('REQUEST_TIMED_OUT', 'the source could not be read in time; it is unreachable or slow')
  return resultOf(withTimeout(timers, task, Math.max(deadlineMs - clock.monotonicMs(), 0), late))
}

export async function syncTopics(inquiry: Inquiry): Promise<TopicRound> {
  const round = await inTime(inquiry, inquiry.manager.syncTopics())
  return round.ok ? round.value : { catalog: undefined, problems: [problemOf('source', round.fault)], warnings: [] }
}

export async function copyGroups(inquiry: Inquiry): Promise<GroupReport> {
  const report = await inTime(inquiry, inquiry.manager.copyGroups(inquiry.names))
  return report.ok ? report.value : { groups: [], fault: report.fault }
}

export async function syncSchemas(inquiry: Inquiry, { isFinal = false } = {}): Promise<SchemaFindings> {
  const { manager } = inquiry
  const isFollowing = () => manager.mirror().registry !== undefined
  if (manager.schemas === undefined)
    return isFollowing()
      ? { problems: [schemaProblem('not copied while the mirror is paused')], warnings: [] }
      : NO_FINDINGS
  const round = await inTime(inquiry, isFinal ? manager.schemas.syncAll(inquiry.deadlineMs) : manager.schemas.sync())
  if (round.ok) return round.value
  if (!isFollowing()) return NO_FINDINGS
  const late = schemaProblem(
    "the comparison has not finished; the source's registry is unreachable, or needs a longer --timeout"
  )
  return { problems: [late, ...manager.schemas.findings.problems], warnings: [] }
}

/** Returns what to compare. `report` is from a round of groups that began after the measurement. */
export function sidesOf(
  inquiry: Inquiry,
  { topics }: Measurement,
  report: GroupReport,
  schemas: Promise<SchemaFindings>
): Sides {
  const { deadlineMs, manager, names } = inquiry
  const { deps, source } = manager
  const mirror = manager.mirror()
  const isWhole = names === undefined
  return { deps, source, mirror, isPlanned: false, topics, groups: report.groups, schemas, isWhole, deadlineMs }
}

/** A broker of the source that hangs delays this only briefly. */
export async function hiddenWarnings(inquiry: Inquiry): Promise<MirrorProblem[]> {
  const { manager } = inquiry
  const deadlineMs = Math.min(inquiry.deadlineMs, manager.deps.clock.monotonicMs() + HIDDEN_WAIT_MS)
  const found = await inTime({ ...inquiry, deadlineMs }, manager.findHidden())
  return found.ok
    ? found.value.filter(({ topic }) => topic === '' || (!inquiry.names && !manager.topics.catalog?.topics.has(topic)))
    : []
}

export function groupProblems({ fault, groups }: GroupReport): MirrorProblem[] {
  return [
    ...(fault === undefined ? [] : [problemOf('groups', fault)]),
    ...groups
      .filter(({ state }) => state === 'behind' || state === 'failed')
      .map(({ group, reason, state }) => problem(state, reason, { group }))
  ]
}

export function groupWarnings({ groups }: Pick<GroupReport, 'groups'>): MirrorProblem[] {
  return groups.flatMap(({ group, reason, settingsWarning = '', state }) =>
    [state === 'copied' ? reason : '', settingsWarning]
      .filter((text) => text !== '')
      .map((text) => problem('groups', text, { group }))
  )
}

/** True if the mirror is paused or its source cannot be read, so that groups cannot be copied either. */
export function isHalted({ problems }: Findings): boolean {
  return problems.some(({ code, topic }) => topic === '' && (code === 'paused' || code === 'source'))
}

/** `before` was reported before the ends were read, so it cannot be ahead of an intact source. */
function checkCopy(topic: MeasuredTopic, before: MeasuredTopic['partitions']): MirrorProblem[] {
  const { copy, ends, name, partitions } = topic
  const found = (code: string, text: string) => [problem(code, text, { topic: name })]
  if (copy === undefined) return found('pending', 'the copy has not been created yet')
  if (ends === undefined) return found('source', 'the source did not describe it')
  if (ends.length !== partitions.length) {
    return found('pending', `it has ${ends.length} partitions at the source and ${partitions.length} here`)
  }
  for (const [index, partition] of partitions.entries()) {
    if (partition === undefined) return found('unavailable', `partition ${index} has no responding leader here`)
    const { reason, state } = partition
    if (state !== 'copying') return found(state, `partition ${index} is ${state}${reason === '' ? '' : `: ${reason}`}`)
    const copied = before[index]?.logEndOffset ?? 0
    if (copied > ends[index]!) {
      return found('ahead', `partition ${index} ends at ${copied} here, but at ${ends[index]} at the source`)
    }
  }
  return []
}

/** Asks the leaders for their progress. Reports from another leader epoch than the current one are ignored. */
async function inspectCopies(managed: ManagedMirror): Promise<(topic: SelectedTopic) => MeasuredTopic['partitions']> {
  const { brokerCalls, image } = managed.deps
  const { name: mirror } = managed.mirror()
  const leaders = new Set(mirroredTopics(image(), mirror).flatMap((topic) => topic.partitions.map((one) => one.leader)))
  leaders.delete(-1)
  const caller = { principal: NODE, timeoutMs: LEADER_TIMEOUT_MS }
  const responses = await Promise.all(
    [...leaders].map((id) => resultOf(brokerCalls.call(id, methods.replica.inspectCopies, { mirror }, caller)))
  )
  const reports = new Map(
    responses
      .flatMap((response) => (response.ok ? response.value.partitions : []))
      .filter(
        ({ leaderEpoch, partition, topicId }) => partitionOf(image(), topicId, partition)?.leaderEpoch === leaderEpoch
      )
      .map((report) => [`${report.topicId} ${report.partition}`, report])
  )
  return ({ copy }) => copy?.partitions.map((_, index) => reports.get(`${copy.id} ${index}`)) ?? []
}
