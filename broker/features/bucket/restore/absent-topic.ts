// Tells how to get back a topic that a restore point lacks.

import type { ListedPoint } from '../../../../src/lib/archive/backup/keys.ts'
import { listPoints, pointAt } from '../../../../src/lib/archive/backup/point.ts'
import { archiveIdOf } from '../../../../src/lib/archive/keys.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { exactTimeText } from '../../../../src/lib/base/time-text.ts'
import { deletedTopicsNamed } from '../../../../src/lib/metadata/deleted-topics.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { isExcluded } from '../excluded-topics.ts'
import { openPoint, type PointCheck } from '../point-check.ts'

/** Each sample reads the metadata of the whole cluster. */
const SAMPLES_MAX = 32

type Search = Omit<PointCheck, 'depth' | 'pace' | 'topics'>

/** Returns nothing unless the brokers still keep a deleted topic of that name. */
export function undeleteAdvice(image: MetadataImage, name: string): string[] {
  if (deletedTopicsNamed(image, name).length === 0) return []
  return [
    `while its name is free, \`weir topic undelete ${name}\` brings back the deleted topic with its latest records and group offsets`
  ]
}

/** `image` is the current metadata. Rejects with ObjectStoreError. */
export async function absentTopicError(
  search: Search,
  listed: ListedPoint,
  image: MetadataImage,
  name: string
): Promise<Error> {
  const found = await findPointWith(search, listed, name, deletedTopicsNamed(image, name)[0]?.deletedMs)
  const advice = found
    ? pointAdvice(found)
    : `choose a time with --at; \`weir history --topic ${name}\` shows when it existed`
  return weirError(
    'RESOURCE_NOT_FOUND',
    `the restore point of ${exactTimeText(listed.timeMs)} has no topic ${name}`,
    [...undeleteAdvice(image, name), advice].join('; otherwise, ')
  )
}

/** Rejects with ObjectStoreError. */
export async function excludedTopicError(search: Search, listed: ListedPoint, name: string): Promise<Error> {
  const found = await findPointWith(search, listed, name, undefined)
  const advice = found ? pointAdvice(found) : 'no point was found that has its records; see remote.backup.enable'
  return weirError('INVALID_REQUEST', `the restore point excludes topic ${name}`, advice)
}

function pointAdvice({ timeMs }: ListedPoint): string {
  return `the backup has it with --at ${exactTimeText(timeMs)}`
}

/** Finds the last point of a period in which the topic was backed up. It can miss a short period. */
async function findPointWith(
  search: Search,
  listed: ListedPoint,
  name: string,
  deletedMs: number | undefined
): Promise<ListedPoint | undefined> {
  const points = await listPoints(search.bucket, archiveIdOf(listed.key))
  const check = { ...search, depth: 'structure', pace: () => Promise.resolve(), topics: [name] } as const
  const hasTopic = async (at: number) => {
    const { image } = await openPoint(check, points[at]!.key)
    if (image === undefined) return false
    const topic = topicByName(image, name)
    return topic !== undefined && !isExcluded(image, topic)
  }
  const end = points.filter(({ sequence }) => sequence < listed.sequence).length
  const beforeDeletion = deletedMs === undefined ? undefined : pointAt(points, deletedMs)
  // Sample the earlier points at exponentially growing distances, from the previous one to the oldest.
  const samples = Array.from({ length: SAMPLES_MAX }, (_, step) => end - Math.round(end ** (step / (SAMPLES_MAX - 1))))
  for (const sample of new Set([beforeDeletion ? points.indexOf(beforeDeletion) : -1, ...samples, points.length - 1])) {
    if (points[sample] === undefined || !(await hasTopic(sample))) continue
    let present = sample
    let absent = sample < end ? end : points.length
    while (absent - present > 1) {
      const middle = (present + absent) >> 1
      if (await hasTopic(middle)) present = middle
      else absent = middle
    }
    return points[present]
  }
  return undefined
}
