// Lets a partition leader ask the transaction coordinator to add the partition to a transaction, or to verify that it
// was added, before the producer's first batch is appended.

import { sleep } from '../../src/lib/base/async.ts'
import { ErrorCode, fault, WeirError, type Fault } from '../../src/lib/base/error-code.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import { backoffMs } from '../../src/lib/base/retry.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { Clock, Timers } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { faultOf } from '../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls } from '../cluster/broker-calls.ts'
import { coordinatorPartition } from '../coordinator/coordinator-location.ts'
import type { AddOrVerifyPartition, VerifyingLeader } from '../replica/produce/transaction-admission.ts'

/** The maximum time to wait for the coordinator. After that, the client gets a retriable error. */
const TIMEOUT_MS = 2_000
const RETRY_BACKOFF = { firstMs: 10, maxMs: 100 }

/** The errors that occur during a coordinator change, or while the previous transaction is still completing. */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT
])

export interface PartitionVerifierDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly brokerCalls: BrokerCalls
  readonly image: () => MetadataImage
}

export function createPartitionVerifier({
  brokerCalls,
  clock,
  image,
  timers
}: PartitionVerifierDependencies): AddOrVerifyPartition {
  const callCoordinator = async (
    request: Parameters<typeof methods.replica.joinTransaction.encodeRequest>[0],
    id: string,
    timeoutMs: number,
    leader: VerifyingLeader | undefined
  ): Promise<Fault | undefined> => {
    const coordinator = coordinatorPartition(image(), TRANSACTIONS_TOPIC, id)?.leader ?? -1
    if (coordinator < 0)
      return fault('COORDINATOR_NOT_AVAILABLE', 'the transaction coordinator is not available', 'retry')
    try {
      const response = await brokerCalls.call(coordinator, methods.replica.joinTransaction, request, {
        principal: NODE,
        timeoutMs
      })
      return faultOf(response.status) ?? leader?.check(response.joinedEpoch ?? 0)
    } catch (error) {
      if (error instanceof WeirError) return error.fault()
      throw error
    }
  }
  return async ({ transactionalId, verifyOnly }, producer, topicPartition, leader) => {
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS
    const request = { transactionalId, ...producer, ...topicPartition, joins: !verifyOnly, leaderEpoch: leader?.epoch }
    for (let attempt = 0; ; attempt++) {
      const error = await callCoordinator(request, transactionalId, deadlineMs - clock.monotonicMs(), leader)
      if (error === undefined) return undefined
      if (!TRANSIENT_ERRORS.has(error.code)) return toProduceFault(error)
      const waitMs = backoffMs(RETRY_BACKOFF, attempt)
      // Return NOT_ENOUGH_REPLICAS, because every Kafka client retries a batch after that error.
      if (clock.monotonicMs() + waitMs >= deadlineMs) return { ...error, code: ErrorCode.NOT_ENOUGH_REPLICAS }
      await sleep(timers, waitMs)
    }
  }
}

/** Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH, which is the error that clients expect in a Produce response. */
function toProduceFault(error: Fault): Fault {
  return error.code === ErrorCode.PRODUCER_FENCED ? { ...error, code: ErrorCode.INVALID_PRODUCER_EPOCH } : error
}

/** Adapts the error for an offset commit. Clients retry NOT_ENOUGH_REPLICAS only in a Produce response. */
export function toOffsetCommitFault(error: Fault | undefined): Fault | undefined {
  return error?.code === ErrorCode.NOT_ENOUGH_REPLICAS ? { ...error, code: ErrorCode.COORDINATOR_NOT_AVAILABLE } : error
}
