// Keeps every record of a topic with jobs.

import type { AllowCompactionRequest } from '../../../src/rpc/messages.ts'
import type { CleanupGuard } from '../../log/hosted-log.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'

export class JobGuard {
  readonly #replicas: ReplicaManager

  constructor(replicas: ReplicaManager) {
    this.#replicas = replicas
  }

  startCheck(): CleanupGuard {
    return ({ topicId }, _cleanup, end) => Promise.resolve(this.#replicas.jobTopics?.hasJobs(topicId) ? 0 : end)
  }

  allowCompaction({ endOffset, partition, topicId }: AllowCompactionRequest): number {
    const replica = this.#replicas.partition(topicId, partition)
    if (replica?.leader === undefined || !replica.log.retention.isCompacted) return 0
    return Math.min(endOffset, replica.log.compaction.cleanedOffset)
  }
}
