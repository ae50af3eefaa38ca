// Finds the restore point that a request means. Several clusters may have written to one URL.

import { backupPrefix, type ListedPoint } from '../../../../src/lib/archive/backup/keys.ts'
import { listPoints, pointAt, readMetadata, readRound } from '../../../../src/lib/archive/backup/point.ts'
import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { timeText } from '../../../../src/lib/base/time-text.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { BackupProblem } from '../../../../src/lib/rpc/messages.ts'
import { asDamage } from './point-reader.ts'

const ARCHIVE_ID = /^[0-9a-f]{32}$/
const ARCHIVES_MAX = 100
const SAMPLES_MAX = 16
const SELECT_HINT = 'select one with --archive'

export interface PointQuery {
  /** Empty to consider every archive except `ownIds`. */
  readonly archiveId: string
  readonly atMs: number | undefined
  readonly ownIds: readonly string[]
}

export interface Selection {
  readonly point: ListedPoint
  readonly warnings: readonly BackupProblem[]
}

interface Candidate {
  readonly archiveId: string
  readonly points: readonly ListedPoint[]
  readonly newest: ListedPoint
  /** Undefined if every point is later than the requested time. */
  readonly point: ListedPoint | undefined
}

interface InspectedCandidate extends Candidate, Pick<MetadataImage, 'clusterId' | 'restore'> {
  /** Undefined if no point is readable. */
  readonly topics: number | undefined
  /** The archives that the same cluster wrote earlier. */
  readonly formerIds: readonly string[]
}

/** Rejects with a WeirError if there is no such point or the choice is ambiguous, or with ObjectStoreError. */
export async function selectPoint(bucket: Bucket, query: PointQuery, pause: () => Promise<void>): Promise<Selection> {
  const { candidates, warnings } = await findCandidates(bucket, query)
  if (candidates.length === 1) return { point: candidates[0]!.point!, warnings }
  const inspected: InspectedCandidate[] = []
  for (const candidate of candidates) inspected.push(await inspect(bucket, candidate, pause))
  // An archive without a point at the requested time is dropped only if its predecessor is a candidate. Otherwise the
  // point of an unrelated cluster could be chosen.
  const hasPredecessor = ({ formerIds, restore }: InspectedCandidate) =>
    candidates.some(({ archiveId }) => archiveId === restore?.archiveId || formerIds.includes(archiveId))
  const all = inspected.filter((one) => one.point !== undefined || !hasPredecessor(one))
  const left =
    all.length === 1 ? all : all.filter((one) => one.topics !== 0 && !all.some((other) => continues(other, one)))
  if (left.length === 1) {
    const { archiveId, point, points } = left[0]!
    if (point === undefined) throw tooEarly(`${bucket.url}/${archiveId}`, points[0]!.timeMs)
    return { point, warnings: [...warnings, ...rehearsalWarnings(left[0]!, all)] }
  }
  const listed = all.map(
    ({ archiveId, clusterId, newest, topics }) =>
      `${archiveId} (cluster ${clusterId}, topics: ${topics ?? 'unknown'}, ${timeText(newest.timeMs)})`
  )
  throw weirError('INVALID_REQUEST', `${bucket.url} has several archives: ${listed.join(', ')}`, SELECT_HINT)
}

/** Returns some of the points, newest first and at doubling distances. */
function sampleBackward(points: readonly ListedPoint[]): ListedPoint[] {
  const positions = Array.from({ length: SAMPLES_MAX }, (_, power) => Math.max(points.length - 2 ** power, 0))
  return [...new Set(positions)].flatMap((position) => points[position] ?? [])
}

async function inspect(bucket: Bucket, candidate: Candidate, pause: () => Promise<void>): Promise<InspectedCandidate> {
  const { point, points } = candidate
  let found: InspectedCandidate = { ...candidate, clusterId: 'unknown', topics: undefined, formerIds: [] }
  for (const listed of new Set([...(point ? [point] : []), ...sampleBackward(points)])) {
    const image = await readRound(bucket, listed.key)
      .then((round) => readMetadata(bucket, round, pause))
      .catch(asDamage)
    if (image instanceof ObjectStoreError) continue
    const former = [...image.remote.archives.values()].filter(({ state }) => state !== 'foreign' && state !== 'current')
    found = {
      ...candidate,
      clusterId: image.clusterId,
      ...(image.restore && { restore: image.restore }),
      topics: [...image.topicIdByName.keys()].filter((name) => !isInternalTopic(image, name)).length,
      formerIds: former.map(({ id }) => id)
    }
    // A cluster that was empty at one time may still be the one that is meant.
    if (found.topics !== 0 || listed === candidate.newest) break
  }
  return found
}

/** Like `selectPoint`, for the archives that the cluster of `image` has written itself. */
export async function selectOwnPoint(
  image: MetadataImage,
  bucketOf: (archiveId: string) => Bucket,
  atMs: number | undefined
): Promise<ListedPoint> {
  const own = [...image.remote.archives.values()].filter(({ state }) => state !== 'foreign')
  const points: ListedPoint[][] = []
  for (const { id, state } of own.sort((a, b) => Number(b.state === 'current') - Number(a.state === 'current'))) {
    points.push(await listPoints(bucketOf(id), id))
    if (state === 'current' && pointAt(points[0]!, atMs) !== undefined) break
  }
  const all = points.length === 1 ? points[0]! : points.flat().sort((a, b) => a.timeMs - b.timeMs)
  const point = pointAt(all, atMs)
  if (point !== undefined) return point
  if (all.length > 0) throw tooEarly("this cluster's backup", all[0]!.timeMs)
  throw weirError('RESOURCE_NOT_FOUND', 'this cluster has no restore point', 'run `weir cluster backup status`')
}

function tooEarly(place: string, oldestMs: number): Error {
  return weirError(
    'RESOURCE_NOT_FOUND',
    `the oldest restore point in ${place} is from ${timeText(oldestMs)}`,
    `choose ${timeText(Math.ceil(oldestMs / 1000) * 1000)} or later`
  )
}

/** The bucket does not show whether a restore replaced a cluster, or was a rehearsal while that cluster was idle. */
function rehearsalWarnings({ archiveId, restore }: InspectedCandidate, all: readonly Candidate[]): BackupProblem[] {
  const source = all.find((one) => one.archiveId === restore?.archiveId)
  if (source === undefined) return []
  const message =
    `archive ${archiveId} belongs to a cluster that was itself restored; if that was a rehearsal, ` +
    `select the original with --archive ${source.archiveId} (${timeText((source.point ?? source.newest).timeMs)})`
  return [{ code: 'successor', topic: '', message }]
}

/** True if the first candidate took over all of `earlier`. A trial restore beside a busy cluster does not. */
function continues({ formerIds, restore }: InspectedCandidate, earlier: Candidate): boolean {
  if (restore?.archiveId !== earlier.archiveId) return formerIds.includes(earlier.archiveId)
  return restore.topics.length === 0 && restore.pointSequence === earlier.newest.sequence
}

async function findCandidates(bucket: Bucket, query: PointQuery) {
  const warnings: BackupProblem[] = []
  const candidates: Candidate[] = []
  let oldestMs = Infinity
  for (const archiveId of await listArchives(bucket, query)) {
    const points = await listPoints(bucket, archiveId)
    const point = pointAt(points, query.atMs)
    if (points.length > 0) candidates.push({ archiveId, points, newest: points.at(-1)!, point })
    else warnings.push(...(await checkUnpublished(bucket, archiveId)))
    oldestMs = Math.min(oldestMs, points[0]?.timeMs ?? Infinity)
  }
  if (candidates.some(({ point }) => point !== undefined)) return { candidates, warnings }
  const place = query.archiveId === '' ? bucket.url : `${bucket.url}/${query.archiveId}`
  throw oldestMs === Infinity
    ? weirError(
        'RESOURCE_NOT_FOUND',
        `${place} has no restore point of another cluster`,
        warnings[0]?.message ?? urlHint(bucket.url)
      )
    : tooEarly(place, oldestMs)
}

/** An archive that has lost its markers may be the one that is meant. */
async function checkUnpublished(bucket: Bucket, archiveId: string): Promise<BackupProblem[]> {
  const message =
    `archive ${archiveId} has uploads but no restore point; either its first backup never finished, ` +
    `or the objects in ${archiveId}/points/ are missing and should be put back`
  for await (const keys of bucket.list(backupPrefix(archiveId)))
    if (keys.some((key) => key.endsWith('.round'))) return [{ code: 'unpublished', topic: '', message }]
  return []
}

function urlHint(url: string): string {
  const slash = url.lastIndexOf('/')
  const name = url.slice(slash + 1)
  return ARCHIVE_ID.test(name)
    ? `if this is an archive, use --from ${url.slice(0, slash)} --archive ${name}`
    : 'run the restore on a new, empty cluster, with the remote.storage.url of the old one'
}

async function listArchives(bucket: Bucket, { archiveId, ownIds }: PointQuery): Promise<readonly string[]> {
  if (ARCHIVE_ID.test(archiveId)) return [archiveId]
  if (archiveId !== '') {
    throw weirError(
      'INVALID_REQUEST',
      `invalid archive id ${JSON.stringify(archiveId.slice(0, 40))}: expected 32 hex digits`
    )
  }
  const ids = new Set<string>()
  for await (const keys of bucket.list('', { isShallow: true })) {
    for (const id of keys.map((key) => key.slice(0, -1))) if (ARCHIVE_ID.test(id) && !ownIds.includes(id)) ids.add(id)
    if (ids.size > ARCHIVES_MAX) {
      throw weirError('INVALID_REQUEST', `${bucket.url} has more than ${ARCHIVES_MAX} archives`, SELECT_HINT)
    }
  }
  return [...ids].sort()
}
