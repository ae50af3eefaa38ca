// Finds the restore point that a request means. Several clusters may have written to one URL.

import type { ListedPoint } from '../../../src/archive/backup/keys.ts'
import { listPoints, pointAt, readMetadata, readRound } from '../../../src/archive/backup/point.ts'
import type { Bucket } from '../../../src/archive/bucket.ts'
import { weirError } from '../../../src/base/error-code.ts'
import { timeText } from '../../../src/base/time-text.ts'
import { isInternalTopic } from '../../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { BackupProblem } from '../../../src/rpc/messages.ts'

const ARCHIVE_ID = /^[0-9a-f]{32}$/
const ARCHIVES_MAX = 100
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
  readonly point: ListedPoint
}

interface InspectedCandidate extends Candidate, Pick<MetadataImage, 'clusterId' | 'restore'> {
  readonly topics: number
  /** The archives that the same cluster wrote earlier. */
  readonly formerIds: readonly string[]
}

/** Rejects with a WeirError if there is no such point or the choice is ambiguous, or with ObjectStoreError. */
export async function selectPoint(bucket: Bucket, query: PointQuery, pause: () => Promise<void>): Promise<Selection> {
  const candidates = await findCandidates(bucket, query)
  if (candidates.length === 1) return { point: candidates[0]!.point, warnings: [] }
  const all: InspectedCandidate[] = []
  for (const candidate of candidates) {
    const image = await readMetadata(bucket, await readRound(bucket, candidate.point.key), pause)
    const former = [...image.remote.archives.values()].filter(({ state }) => state !== 'foreign' && state !== 'current')
    all.push({
      ...candidate,
      clusterId: image.clusterId,
      ...(image.restore && { restore: image.restore }),
      topics: [...image.topicIdByName.keys()].filter((name) => !isInternalTopic(image, name)).length,
      formerIds: former.map(({ id }) => id)
    })
  }
  const left = all.filter((one) => one.topics > 0 && !all.some((other) => continues(other, one)))
  if (left.length === 1) return { point: left[0]!.point, warnings: rehearsalWarnings(left[0]!, all) }
  const listed = all.map(
    ({ archiveId, clusterId, point, topics }) =>
      `${archiveId} (cluster ${clusterId}, topics: ${topics}, ${timeText(point.timeMs)})`
  )
  throw weirError('INVALID_REQUEST', `${bucket.url} has several archives: ${listed.join(', ')}`, SELECT_HINT)
}

/** The bucket does not show whether a restore replaced a cluster, or was a rehearsal while that cluster was idle. */
function rehearsalWarnings({ archiveId, restore }: InspectedCandidate, all: readonly Candidate[]): BackupProblem[] {
  const source = all.find((one) => one.archiveId === restore?.archiveId)
  if (source === undefined) return []
  const message =
    `archive ${archiveId} belongs to a cluster that was itself restored; if that was a rehearsal, ` +
    `select the original with --archive ${source.archiveId} (${timeText(source.point.timeMs)})`
  return [{ code: 'successor', topic: '', message }]
}

/** True if the first candidate took over all of `earlier`. A trial restore beside a busy cluster does not. */
function continues({ formerIds, restore }: InspectedCandidate, earlier: Candidate): boolean {
  if (restore?.archiveId !== earlier.archiveId) return formerIds.includes(earlier.archiveId)
  return restore.topics.length === 0 && restore.pointSequence === earlier.point.sequence
}

async function findCandidates(bucket: Bucket, query: PointQuery): Promise<readonly Candidate[]> {
  const candidates: Candidate[] = []
  let oldestMs = Infinity
  for (const archiveId of await listArchives(bucket, query)) {
    const points = await listPoints(bucket, archiveId)
    const point = pointAt(points, query.atMs)
    if (point !== undefined) candidates.push({ archiveId, point })
    oldestMs = Math.min(oldestMs, points[0]?.timeMs ?? Infinity)
  }
  if (candidates.length > 0) return candidates
  const place = query.archiveId === '' ? bucket.url : `${bucket.url}/${query.archiveId}`
  throw oldestMs === Infinity
    ? weirError('RESOURCE_NOT_FOUND', `${place} has no restore point of another cluster`, urlHint(bucket.url))
    : weirError(
        'RESOURCE_NOT_FOUND',
        `the oldest restore point in ${place} is from ${timeText(oldestMs)}`,
        `choose ${timeText(Math.ceil(oldestMs / 1000) * 1000)} or later`
      )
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
