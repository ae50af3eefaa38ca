// A recovery of the metadata can lose the outcomes of transactions that ended while their topic was deleted. A leader
// that was down at that time has no copy of them, so it asks the other replicas before it serves.

import { sleep } from '../../../src/lib/base/async.ts'
import { WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { partitionOf, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { DiskError, NetworkError, type Ports } from '../../../src/lib/ports.ts'
import type { ReadMissedMarkersRequest, ReadMissedMarkersResponse } from '../../../src/lib/rpc/messages.ts'
import type { RetainedLogs } from '../../log/retained-logs.ts'
import type { LeaderPreparation, PreparationRun } from '../leader-preparations.ts'
import type { Partition } from '../partition.ts'
import { epochBeforeRecovery } from '../produce/recovered-transactions.ts'

/** After this time, the leader serves without a replica's copy, and relies on `checkLostOutcome`. */
const WAIT_MS = 5_000
const RETRY_MS = 100

export interface LostOutcomeDependencies extends Pick<Ports, 'clock' | 'logger' | 'timers'> {
  readonly brokerId: number
  readonly retained: RetainedLogs
  image(): MetadataImage
  readMissedMarkers(brokerId: number, request: ReadMissedMarkersRequest): Promise<ReadMissedMarkersResponse>
}

export function outcomePreparation(deps: LostOutcomeDependencies): LeaderPreparation {
  return {
    isNeeded: (partition) => mayLackOutcome(deps, partition),
    prepare: async (run) => {
      const peers = run.partition.image.replicas.filter((id) => id !== deps.brokerId)
      await Promise.all(peers.map((peer) => copyFrom(deps, run, peer)))
    }
  }
}

/** True if a transaction has been open since before a recovery. */
function mayLackOutcome(deps: LostOutcomeDependencies, { index, log, topicId }: Partition): boolean {
  const { firstOffset } = log.producers.transactions
  if (firstOffset === Infinity || !supports(deps.image(), 'undelete')) return false
  return epochBeforeRecovery(log, partitionOf(deps.image(), topicId, index)?.leaderEpoch ?? 0, firstOffset) < Infinity
}

async function copyFrom(deps: LostOutcomeDependencies, run: PreparationRun, peer: number): Promise<void> {
  const { index: partition, topic, topicId } = run.partition
  const deadlineMs = deps.clock.monotonicMs() + WAIT_MS
  while (!run.signal.aborted) {
    try {
      const { markers } = await deps.readMissedMarkers(peer, { topicId, partition })
      await run.change(() => deps.retained.addMissedMarkers({ topic, topicId, partition }, markers))
      return
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      if (deps.clock.monotonicMs() >= deadlineMs) {
        const fields = { topic, partition, replica: peer, reason: error.message }
        return deps.logger.warn(
          'failed to ask a replica for transaction outcomes that a recovery may have lost',
          fields
        )
      }
    }
    await sleep(deps.timers, RETRY_MS)
  }
}

/** Serves `ReadMissedMarkers`. The file is in place only once the replica is open. */
export async function serveMissedMarkers(
  retained: RetainedLogs,
  replica: Partition | undefined
): Promise<ReadMissedMarkersResponse> {
  if (replica === undefined) throw weirError('REPLICA_NOT_AVAILABLE', 'the replica is not open', 'retry')
  const { index: partition, topic, topicId } = replica
  try {
    const markers = await retained.missedMarkersOf({ topic, topicId, partition })
    return { markers: markers.map((marker) => ({ joinedEpochs: [], ...marker })) }
  } catch (error) {
    throw error instanceof DiskError ? weirError('KAFKA_STORAGE_ERROR', error.message) : error
  }
}
