// Gathers what the dry run of a rollback reports, and the groups of which a plain restore warns.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import type { Pause } from '../../../../src/lib/archive/backup/slices.ts'
import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { byText } from '../../../../src/lib/base/compare.ts'
import { weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { nameListText } from '../../../../src/lib/base/name-list-text.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import { countText } from '../../../../src/lib/base/quantities.ts'
import { StringSet } from '../../../../src/lib/base/string-map.ts'
import { deletedTopicsNamed } from '../../../../src/lib/metadata/deleted-topics.ts'
import { NO_CONFIGS, topicByName, type MetadataImage, type TopicImage } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { BackupProblem, RolledBackGroup, RollbackTopicResponse } from '../../../../src/lib/rpc/messages.ts'
import { offsetLister } from '../../../cluster/offset-lister.ts'
import { LATEST } from '../../../replica/fetch/list-offsets.ts'
import type { SalvagedPoint } from '../restore/point-reader.ts'
import type { RestoreDependencies } from '../restore/restore-calls.ts'
import type { SelectedTopic } from '../restore/restored-topics.ts'
import { forecastGroups, type TopicBounds } from './forecast.ts'
import { countShards, readPointGroups } from './point-groups.ts'
import { readLiveGroups, SHARD_CALLER } from './shard-calls.ts'

/** These limit the size of a response. */
const GROUPS_MAX = 1_000
const PARTITIONS_MAX = 100_000
const NAME_CHARACTERS_MAX = 1024 * 1024
/** How long a warning may delay a plain restore. */
const WARNING_MS = 5_000
const RETENTION_KEYS: readonly string[] = ['retention.ms', 'retention.bytes']

export interface PlanQuery {
  readonly point: SalvagedPoint
  readonly original: SelectedTopic
  readonly acceptsLoss: boolean
  readonly access: Pick<Access, 'isAuthorized'>
  readonly principal: Principal
}

type Effects = Pick<RollbackTopicResponse, 'discarded' | 'groups' | 'omittedGroups'> & {
  readonly warnings: readonly BackupProblem[]
}

/** Rejects with a WeirError if a coordinator is unavailable, and with ObjectStoreError. */
export async function forecastRollback(deps: RestoreDependencies, query: PlanQuery): Promise<Effects> {
  const { original } = query
  const image = deps.image()
  const live = topicByName(image, original.name)
  const last = live ?? deletedTopicsNamed(image, original.name).find(({ topic }) => continues(topic, original))?.topic
  const isComparable = last !== undefined && continues(last, original)
  const liveEndOffsets = live && isComparable ? await readEndOffsets(deps, live) : undefined
  const bounds = { ...boundsOf(original), isComparable, liveEndOffsets }
  const found = await forecastShards(deps, query, bounds, last?.id)
  const { changed, franzGo, groups, lostShards, memberless, streams } = found
  const listed = withinLimits(groups.filter(({ group }) => isVisible(query, group)))
  const messages = {
    'other-records':
      live !== undefined &&
      !isComparable &&
      `topic ${live.name} was re-created after the point, so none of its current records is known to be kept`,
    partitions:
      live !== undefined &&
      live.partitions.length > original.partitions.length &&
      `topic ${live.name} returns to ${countText(original.partitions.length, 'partition')}, from ${live.partitions.length}`,
    'group-kind':
      changed.length > 0 &&
      `these groups have changed their kind since the point, and get no position: ${namesOf(query, changed)}`,
    'no-members':
      memberless.length > 0 &&
      'a consumer that assigns its own partitions keeps its position and overwrites the restored offsets, so stop it ' +
        `first; the offsets of these groups were last set without a member: ${namesOf(query, memberless)}`,
    streams:
      streams.length > 0 &&
      'Kafka Streams loses all of its partitions and repeats uncommitted records of its other topics, so stop these ' +
        `applications first: ${namesOf(query, streams)}`,
    'franz-go':
      franzGo.length > 0 &&
      'franz-go rejects the restored topic with UNKNOWN_TOPIC_ID until it is restarted, so stop the members of these ' +
        `groups first, or restart them afterward: ${namesOf(query, franzGo)}`,
    jobs:
      groups.some(({ kind, repeated }) => kind === 'queue' && repeated !== 0) &&
      'jobs that were canceled or have died since the point run again',
    damaged:
      lostShards.length > 0 &&
      `the groups in these damaged partitions of ${OFFSETS_TOPIC} get no position: ${lostShards.join(', ')}`
  }
  return {
    discarded: liveEndOffsets?.reduce((sum, end, at) => sum + Math.max(end - (bounds.endOffsets[at] ?? 0), 0), 0),
    groups: listed,
    omittedGroups: groups.length - listed.length,
    warnings: Object.entries(messages).flatMap(([code, message]) =>
      message ? { code, message, topic: original.name } : []
    )
  }
}

/** Names the groups that a plain restore leaves without their positions. A restore does not need them, so it never fails. */
export async function restoredGroupWarnings(deps: RestoreDependencies, query: PlanQuery): Promise<BackupProblem[]> {
  const { name: topic } = query.original
  const bounds = { ...boundsOf(query.original), isComparable: false, liveEndOffsets: undefined }
  const deadlineMs = deps.clock.monotonicMs() + WARNING_MS
  const pause = () => {
    if (deps.clock.monotonicMs() > deadlineMs) throw weirError('REQUEST_TIMED_OUT', 'reading the groups timed out')
    return yieldToEventLoop(deps.timers)
  }
  const found = await forecastShards(deps, query, bounds, undefined, pause).catch((error: unknown): undefined => {
    if (!(error instanceof WeirError || error instanceof ObjectStoreError)) throw error
  })
  if (found?.groups.length === 0 && found.lostShards.length === 0) return []
  const names = found?.groups.length
    ? ` (${namesOf(
        query,
        found.groups.map(({ group }) => group)
      )})`
    : ''
  const message =
    `the groups and queues of ${topic}${names} get no offsets and no job states, so they may process its records ` +
    'again; `weir topic rollback` restores those too'
  return [{ code: 'groups', message, topic }]
}

/** Handles one shard at a time, to limit the memory. */
async function forecastShards(
  deps: RestoreDependencies,
  { acceptsLoss, original, point }: PlanQuery,
  bounds: TopicBounds,
  currentId: string | undefined,
  pause: Pause = () => yieldToEventLoop(deps.timers)
) {
  const lostShards: number[] = []
  const query = { source: deps.archives, point, topicId: original.id, pause, acceptsLoss }
  const forecasts = []
  const memberless = new StringSet()
  const streams = new StringSet()
  const franzGo = new StringSet()
  for (let shard = 0; shard < countShards(deps.image()); shard++) {
    const atPoint = await readPointGroups(query, shard)
    if (atPoint === undefined) lostShards.push(shard)
    const current = currentId === undefined ? [] : await readLiveGroups(deps, currentId, shard)
    for (const { group, offset } of current) if (offset?.isMemberless === true) memberless.add(group)
    for (const { group, offset } of current) if (offset?.isStreams === true) streams.add(group)
    for (const { group, hasFranzGoMember } of current) if (hasFranzGoMember === true) franzGo.add(group)
    const positions = current.filter(({ hasFranzGoMember }) => hasFranzGoMember !== true)
    forecasts.push(forecastGroups(atPoint ?? [], positions, bounds))
  }
  const groups = forecasts.flatMap((one) => one.groups).sort((a, b) => byText(a.group, b.group))
  return {
    groups,
    changed: forecasts.flatMap((one) => one.changed),
    franzGo: [...franzGo].sort(byText),
    lostShards,
    memberless: [...memberless].sort(byText),
    streams: [...streams].sort(byText)
  }
}

function boundsOf({ backups }: SelectedTopic): Pick<TopicBounds, 'startOffsets' | 'endOffsets'> {
  return {
    startOffsets: backups.map((backup) => backup?.logStartOffset ?? 0),
    endOffsets: backups.map((backup) => backup?.endOffset ?? 0)
  }
}

/** True if each offset of the point means the same record in `topic`. */
function continues({ id, restored, source }: TopicImage, original: SelectedTopic): boolean {
  if (id === original.id) return true
  const { endOffsets } = boundsOf(original)
  return source?.sourceTopicId === original.id && endOffsets.every((end, at) => end <= (restored!.endOffsets[at] ?? 0))
}

/** A topic that has lost a leader is a reason for a rollback, so that is no error. */
async function readEndOffsets(deps: RestoreDependencies, { name, partitions }: TopicImage) {
  const all = partitions.map((_, partition) => ({ topic: name, partition }))
  const ends = await offsetLister(deps.brokerCalls, SHARD_CALLER)(all, LATEST)
  return ends.every((end) => typeof end === 'number') ? ends : undefined
}

function isVisible({ access, principal }: PlanQuery, group: string): boolean {
  return access.isAuthorized(principal, 'describeGroup', group)
}

function namesOf(query: PlanQuery, groups: readonly string[]): string {
  return nameListText(
    groups.filter((group) => isVisible(query, group)),
    groups.length
  )
}

function withinLimits(groups: readonly RolledBackGroup[]): readonly RolledBackGroup[] {
  let partitions = 0
  let characters = 0
  return groups.slice(0, GROUPS_MAX).filter(({ group, positions, resetPartitions }) => {
    partitions += positions.length + resetPartitions.length
    characters += group.length
    return partitions <= PARTITIONS_MAX && characters <= NAME_CHARACTERS_MAX
  })
}

/** Says how the topic's settings will differ from its current ones. The values are for those who may read them. */
export function settingWarnings(image: MetadataImage, replacedId: string, query: PlanQuery): BackupProblem[] {
  const { access, original, point, principal } = query
  const { name: topic } = original
  const then = point.image.configs.topics.get(original.id) ?? NO_CONFIGS
  const now = image.topics.has(replacedId)
    ? (image.configs.topics.get(replacedId) ?? NO_CONFIGS)
    : (image.deletedTopics.get(replacedId)?.configs ?? then)
  const options = RETENTION_KEYS.map((key) => (now.has(key) ? `--set ${key}=${now.get(key)}` : `--unset ${key}`))
  const remedy = access.isAuthorized(principal, 'describeTopicConfigs', topic)
    ? `run \`weir topic alter ${topic} ${options.join(' ')}\``
    : 'limit it again'
  const retention = `topic ${topic} gets unlimited retention, so that no record expires before it is repeated; once its groups have caught up, ${remedy}`
  const changed = [...new Set([...then.keys(), ...now.keys()])].filter(
    (key) => then.get(key) !== now.get(key) && !RETENTION_KEYS.includes(key)
  )
  const settings = `these settings of ${topic} return to their values at the point: ${changed.sort().join(', ')}`
  return [
    { code: 'retention', message: retention, topic },
    ...(changed.length > 0 ? [{ code: 'settings', message: settings, topic }] : [])
  ]
}
