// Copies the offsets of a mirror's consumer groups and queues, one round at a time.

import { SerialQueue } from '../../../../src/lib/base/async.ts'
import { errFrom, ErrorCode, fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import { mirroredTopics, type NameFilter } from '../../../../src/lib/metadata/mirror.ts'
import type { Logger } from '../../../../src/lib/ports.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { CopyRound } from '../../../group/offsets/copy-requests.ts'
import { canCopyJobs, JobCopier, withoutEstimates, type JobCopierDependencies } from '../queues/job-copier.ts'
import { CommitWatch } from './commit-watch.ts'
import { readCopiedEnds } from './copied-ends.ts'
import { advanceDrained } from './drained-queues.ts'
import { failureOf, offsetsToStore, progressOf } from './group-plan.ts'
import type { GroupProgress, GroupReport } from './group-report.ts'
import { completeRound, storeGroups, type GroupStoreDependencies } from './group-store.ts'
import {
  isKafkaGroup,
  QueueSettingsCopier,
  readQueueSettings,
  type QueueSettingsDependencies
} from './queue-settings.ts'
import { findSourceCoordinator, GROUPS_PER_REQUEST, listSourceGroups, type SourceGroup } from './source-groups.ts'
import { mayHaveOffset, readSourceOffsets } from './source-offsets.ts'
import { mayRead } from './source-subscriptions.ts'

export interface GroupCopierDependencies
  extends GroupStoreDependencies,
    QueueSettingsDependencies,
    JobCopierDependencies {
  readonly logger: Logger
}

export interface GroupCopyOptions {
  /** The names of the topics whose offsets are copied. Default: all that the mirror is copying. */
  readonly topics?: ReadonlySet<string> | undefined
  readonly signal?: { readonly aborted: boolean } | undefined
}

interface RunningRound {
  readonly id: CopyRound
  readonly mirrorId: number
  readonly source: KafkaSource
  /** By name. */
  readonly topics: ReadonlyMap<string, TopicImage>
  readonly groups: GroupProgress[]
  /** True if the round precedes a promotion. */
  readonly isFinal: boolean
  /** True if an offset of the source was not sent to its coordinator. */
  hasOmitted: boolean
  isCanceled(): boolean
}

const CANCELED = fault('NOT_COORDINATOR', 'the copying of groups was interrupted', 'retry')

export class GroupCopier {
  readonly #deps: GroupCopierDependencies
  readonly #name: string
  readonly #managerEpoch: number
  readonly #rounds = new SerialQueue()
  readonly #commits = new CommitWatch()
  readonly #jobs: JobCopier
  readonly #settings: QueueSettingsCopier
  /** The latest report on each group. */
  #known = new StringMap<GroupProgress>()

  constructor(deps: GroupCopierDependencies, mirrorName: string, managerEpoch: number) {
    this.#deps = deps
    this.#name = mirrorName
    this.#managerEpoch = managerEpoch
    this.#jobs = new JobCopier(deps)
    this.#settings = new QueueSettingsCopier(deps)
  }

  /** Reads the source after the call. The errors of both clusters are in the report. */
  copy(source: KafkaSource, options: GroupCopyOptions = {}): Promise<GroupReport> {
    return this.#rounds.run(() => this.#run(source, options))
  }

  async #run(source: KafkaSource, { signal, topics }: GroupCopyOptions): Promise<GroupReport> {
    const image = this.#deps.image()
    const mirror = this.#name
    const managerEpoch = this.#managerEpoch
    const copies = mirroredTopics(image, mirror).filter(
      (topic) => topic.mirror.state === 'copying' && topics?.has(topic.name) !== false
    )
    const round: RunningRound = {
      id: { mirror, managerEpoch, metadataOffset: image.offset, startedMs: Math.floor(this.#deps.clock.monotonicMs()) },
      mirrorId: image.mirrors.get(mirror)?.id ?? -1,
      source,
      topics: new Map(copies.map((topic) => [topic.name, topic])),
      groups: [],
      isFinal: topics !== undefined,
      hasOmitted: false,
      isCanceled: () =>
        signal?.aborted === true || this.#deps.image().mirrors.get(mirror)?.manager.epoch !== managerEpoch
    }
    if (round.isCanceled()) return { groups: [], fault: CANCELED }
    if (copies.length === 0) return { groups: [], fault: undefined }
    const filter = image.mirrors.get(mirror)!.settings.groups
    const listed = await listSourceGroups(source, filter)
    const unlisted = await this.#findUnlisted(round, filter, listed.groups, listed.fault)
    const lists = groupByKey([...listed.groups, ...unlisted], ({ brokerId, isQueue }) => `${brokerId} ${isQueue}`)
    await Promise.all(Array.from(lists.values(), (groups) => this.#copyAll(round, groups)))
    const groups = round.groups.sort((a, b) => (a.group < b.group ? -1 : 1))
    if (round.isCanceled()) return { groups, fault: CANCELED }
    if (topics === undefined) {
      this.#remember(groups)
      this.#commits.retain(groups)
      this.#settings.retain(this.#known)
      this.#jobs.retain(groups, round.topics)
      const isComplete = !listed.fault && !round.hasOmitted && groups.every(({ state }) => state !== 'failed')
      if (isComplete) await completeRound(this.#deps, round.id)
    }
    return { groups, fault: listed.fault }
  }

  /** A known group is not taken as deleted until its coordinator says so. A failover or an ACL can hide it as well. */
  async #findUnlisted(
    round: RunningRound,
    filter: NameFilter,
    listed: readonly SourceGroup[],
    listingError: Fault | undefined
  ): Promise<readonly SourceGroup[]> {
    const names = new StringSet(listed.map(({ group }) => group))
    const found: SourceGroup[] = []
    let error = listingError
    for (const known of this.#known.values()) {
      const { group, isQueue, topics } = known
      if (names.has(group) || !matchesFilter(filter, group) || round.isCanceled()) continue
      const located = error === undefined ? await resultOf(findSourceCoordinator(round.source, group)) : errFrom(error)
      if (located.ok) found.push({ group, isQueue, isActive: true, brokerId: located.value })
      else round.groups.push({ ...failureOf(known, located.fault), topics })
      if (!located.ok && located.fault.code !== ErrorCode.GROUP_AUTHORIZATION_FAILED) error = located.fault
    }
    return found
  }

  /** After a failed request, the remaining groups of the coordinator fail too, instead of each waiting for a timeout. */
  async #copyAll(round: RunningRound, groups: readonly SourceGroup[]): Promise<void> {
    for (let at = 0; at < groups.length && !round.isCanceled(); at += GROUPS_PER_REQUEST) {
      const copied = await resultOf(this.#copySome(round, groups.slice(at, at + GROUPS_PER_REQUEST)))
      const reports = copied.ok ? copied.value : groups.slice(at).map((group) => failureOf(group, copied.fault))
      for (const report of reports) round.groups.push(report)
      if (!copied.ok) return
    }
  }

  async #copySome(round: RunningRound, groups: readonly SourceGroup[]): Promise<readonly GroupProgress[]> {
    const { id, source, topics } = round
    const results = await readSourceOffsets(source, groups)
    const unread = results.flatMap((result, at) => (result.ok ? [] : [failureOf(groups[at]!, result.fault)]))
    const found = results.flatMap((result, at) => {
      const read = result.ok ? result.value.filter(({ topic }) => topics.has(topic)) : []
      if (!result.ok || read.length === 0) return []
      const isActive = this.#commits.observe(groups[at]!, read, this.#deps.clock.monotonicMs())
      return [{ ...groups[at]!, isActive, read }]
    })
    // Only a promotion needs to know which topics the members read.
    for (const one of round.isFinal ? found.filter(({ isActive }) => isActive) : []) {
      one.isActive = await mayRead(source, one, [...new Set(one.read.map(({ topic }) => topic))])
    }
    const ends = await readCopiedEnds(
      this.#deps.brokerCalls,
      source,
      topics,
      found.flatMap(({ read }) => read)
    )
    const keepsStates = found[0]?.isQueue === true && (await canCopyJobs(this.#deps.image(), source))
    const advanced = keepsStates
      ? found.map((one) => ({ ...one, read: one.read.map(withoutEstimates) }))
      : await advanceDrained(source, found, ends)
    // The groups are all of one kind, so either each has settings or none has.
    const settings = await readQueueSettings(
      source,
      advanced.flatMap(({ group, isQueue }) => (isQueue ? [group] : []))
    )
    if (round.isCanceled()) return []
    // A coordinator of an earlier release rejects a queue without a position.
    const needsOffsets = !supports(this.#deps.image(), 'queueHolds')
    const plans = advanced.flatMap((one, at) => {
      const read = needsOffsets || isKafkaGroup(settings[at]) ? one.read.filter(mayHaveOffset) : one.read
      if (read.length === 0) return []
      return {
        ...one,
        read,
        settings: settings[at],
        isKafkaGroup: isKafkaGroup(settings[at]),
        keepsStates,
        offsets: offsetsToStore(read, ends)
      }
    })
    round.hasOmitted ||= plans.some(({ offsets, read }) => offsets.length < read.length)
    const outcomes = await storeGroups(this.#deps, id, plans)
    const settingResults = await Promise.all(
      plans.map(async ({ group, isQueue, offsets, settings: original }, at) => {
        const outcome = outcomes[at]!
        if (!isQueue || offsets.length === 0 || !outcome.ok) return undefined
        if (!outcome.value.isInUse) return this.#settings.copy(round.mirrorId, group, original!)
        return outcome.value.movedTopicIds.length > 0 ? this.#settings.release(group) : undefined
      })
    )
    const withJobs = plans.flatMap(({ group, read }, at) => {
      const outcome = outcomes[at]!
      if (!keepsStates || !outcome.ok) return []
      return read
        .filter((one) => one.offset >= 0 && ends(one) && !outcome.value.movedTopicIds.includes(ends(one)!.topicId))
        .map(({ partition, topic }) => ({ group, topic, partition }))
    })
    const jobProblems = await this.#jobs.copy(round, groups[0]!.brokerId, withJobs)
    const reports = plans.map((plan, at) => {
      const outcome = outcomes[at]!
      const copied = settingResults[at]
      if (!outcome.ok) return failureOf(plan, outcome.fault, plan.read)
      if (copied?.ok === false) return failureOf(plan, copied.fault, plan.read)
      const moved = new Set(outcome.value.movedTopicIds)
      const progress = {
        ...progressOf(plan, plan.read, ends, (topic) => moved.has(topics.get(topic)!.id)),
        ...(copied?.value !== undefined && { settingsWarning: copied.value })
      }
      return progress.state === 'failed' ? progress : { ...progress, ...jobProblems.get(plan.group) }
    })
    return [...unread, ...reports]
  }

  #remember(groups: readonly GroupProgress[]): void {
    const failed = groups.filter(({ group, state }) => state === 'failed' && this.#known.get(group)?.state !== state)
    if (failed.length > 0) {
      const { group, reason } = failed[0]!
      this.#deps.logger.warn('failed to copy groups, retrying', {
        mirror: this.#name,
        count: failed.length,
        group,
        reason
      })
    }
    this.#known = new StringMap()
    for (const one of groups) this.#known.set(one.group, one)
  }
}
