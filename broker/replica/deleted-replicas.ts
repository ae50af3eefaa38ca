// Derives from the metadata which deleted replicas this broker keeps, and reports those that it has given up.

import { WeirError } from '../../src/lib/base/error-code.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../src/lib/error-boundary.ts'
import { inDeletionOrder, isRetainedBy, NEVER_EXPIRES_MS } from '../../src/lib/metadata/deleted-topics.ts'
import { partitionOf, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { COMMAND_ITEMS_MAX } from '../../src/lib/metadata/item-limit.ts'
import { NetworkError } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from '../cluster/controller-link.ts'
import type { RetainedLogs } from '../log/retained-logs.ts'

const REPORT_TIMEOUT_MS = 2_000

/** `applied` returns the image that the replicas have applied, or are applying. */
export function keepDeletedReplicas(retained: RetainedLogs, brokerId: number, applied: () => MetadataImage): void {
  const topics = inDeletionOrder(applied()).map((deleted) => ({
    topic: deleted.topic.name,
    topicId: deleted.topic.id,
    partitions: [...deleted.topic.partitions.keys()].filter((index) => isRetainedBy(deleted, index, brokerId)),
    isErasable: deleted.expiresMs !== NEVER_EXPIRES_MS,
    missedMarkers: deleted.topic.missedMarkers ?? []
  }))
  retained.keep(
    topics.filter(({ partitions }) => partitions.length > 0),
    (topicId, partition) =>
      partitionOf(applied(), topicId, partition)?.replicas.includes(brokerId) === true ||
      isRetainedBy(applied().deletedTopics.get(topicId), partition, brokerId)
  )
}

interface ReporterDependencies {
  readonly brokerId: number
  readonly link: ControllerLink
  brokerEpoch(): number
  image(): MetadataImage
}

/** The report is repeated until the metadata shows it, which removes the topics from `retained.discarded`. */
export function reportDiscardedReplicas(
  retained: RetainedLogs,
  deps: ReporterDependencies,
  ports: BoundaryDependencies
): void {
  const boundary = new ErrorBoundary(ports, { task: 'reporting erased topics' })
  let isReporting = false
  const report = async () => {
    const topics = [...retained.discarded]
      .slice(0, COMMAND_ITEMS_MAX)
      .map((topicId) => ({ topicId, deletedOffset: deps.image().deletedTopics.get(topicId)?.deletedOffset ?? -1 }))
    isReporting = true
    try {
      const request = { brokerId: deps.brokerId, brokerEpoch: deps.brokerEpoch(), topics }
      await deps.link.call(methods.brokerLink.discardDeletedTopics, request, REPORT_TIMEOUT_MS)
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
    } finally {
      isReporting = false
    }
  }
  retained.onDiscarded = () => {
    if (!isReporting) boundary.spawn(report())
  }
}
