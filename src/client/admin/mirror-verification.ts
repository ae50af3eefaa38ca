// Requests the comparison of a mirror's partitions page by page. The records stay on the brokers.

import { weirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { VerifyMirrorRequest, VerifyMirrorResponse } from '../../lib/rpc/messages.ts'
import type { MirrorStatus, MirrorTopicStatus, MirrorVerification, VerifyMirrorOptions } from './mirror-types.ts'

const CONCURRENT_PARTITIONS = 2

export async function verifyMirror(
  status: MirrorStatus,
  options: VerifyMirrorOptions,
  verifyPage: (request: VerifyMirrorRequest) => Promise<VerifyMirrorResponse>
): Promise<MirrorVerification> {
  const topics = selectTopics(status, options.topics)
  const partitions = topics
    .filter(hasCopy)
    .flatMap(({ name, partitionCount: length }) =>
      Array.from({ length }, (_, partition) => ({ topic: name, partition }))
    )
  const totals = { partitions: partitions.length, records: 0, bytes: 0, compacted: 0 }
  const found = new Map<TopicPartition, NonNullable<VerifyMirrorResponse['difference']>>()
  const holes = new Map<TopicPartition, number>()
  const remaining = partitions.values()
  let hasFailed = false
  const verifyRemaining = async () => {
    for (const partition of remaining) {
      let page: VerifyMirrorResponse | undefined
      let checkKeys = false
      do {
        if (hasFailed) return
        const position = { offset: page?.nextOffset ?? 0, endOffset: page?.endOffset }
        page = await verifyPage({ name: status.name, ...partition, ...position })
        for (const field of ['records', 'bytes', 'compacted'] as const) totals[field] += page[field]
        if (typeof page.holeOffset === 'number' && !holes.has(partition)) holes.set(partition, page.holeOffset)
        checkKeys ||= page.compacted > 0
        options.onProgress?.(totals.records)
      } while (!page.difference && page.nextOffset < page.endOffset)
      while (checkKeys && !page.difference) {
        if (hasFailed) return
        page = await verifyPage({ name: status.name, ...partition, offset: 0, endOffset: page.endOffset, checkKeys })
        checkKeys = page.nextOffset < page.endOffset
      }
      if (page.difference) found.set(partition, page.difference)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_PARTITIONS }, verifyRemaining)).catch((error: unknown) => {
    hasFailed = true
    throw error
  })
  const missingTopics = topics.filter((topic) => !hasCopy(topic)).map(({ name }) => name)
  const lags = topics.map(({ progress }) => progress.lagOffsets)
  const problems = status.problems.filter(({ code }) => code === 'schemas')
  const uncopied = status.problems.filter(
    ({ code, topic }) => topic === '' && ['acls', 'denied', 'failed', 'groups'].includes(code)
  )
  const differing = status.warnings.filter(
    ({ code, topic }) => code === 'difference' && (topic === '' || topics.some(({ name }) => name === topic))
  )
  const clusterDifferences = [...uncopied, ...differing]
  const isRefused = uncopied.length > 0 || differing.some(({ needsAction }) => needsAction)
  return {
    identical: found.size === 0 && missingTopics.length === 0 && problems.length === 0 && !isRefused,
    ...totals,
    lagOffsets: lags.includes(-1) ? -1 : lags.reduce((sum, lag) => sum + lag, 0),
    differences: partitions.filter((one) => found.has(one)).map((one) => ({ ...one, ...found.get(one)! })),
    ...(holes.size > 0 && {
      holes: partitions.filter((one) => holes.has(one)).map((one) => ({ ...one, offset: holes.get(one)! }))
    }),
    ...(clusterDifferences.length > 0 && { clusterDifferences }),
    missingTopics,
    ...(status.schemaRegistryUrl !== undefined && { schemas: { versions: status.schemaVersions ?? 0, problems } })
  }
}

function hasCopy({ state }: MirrorTopicStatus): boolean {
  return state !== 'pending' && state !== 'blocked'
}

/** Throws if there is nothing to compare, which must not look like a successful comparison. */
function selectTopics(status: MirrorStatus, names: readonly string[] | undefined): readonly MirrorTopicStatus[] {
  const topics = status.topics.filter(({ name, state }) => state !== 'promoted' && (names?.includes(name) ?? true))
  const unknown = names?.find((name) => !topics.some((topic) => topic.name === name))
  if (topics.length > 0 && unknown === undefined) return topics
  throw weirError(
    'INVALID_REQUEST',
    `mirror ${status.name} has no unpromoted topic ${unknown ?? 'to verify'}`,
    `see \`weir mirror status ${status.name}\``
  )
}
