// The transaction coordinator's API for listeners and partition leaders. It authorizes each request and passes it to
// the shard that owns the transactional id.

import type { ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { auditChange } from '../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../src/lib/access/operations.ts'
import { err, errFrom, ErrorCode, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { mirroredTopicFault } from '../../src/lib/metadata/mirror.ts'
import { checkPartitionExists } from '../coordinator/partition-check.ts'
import type { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { asFault, callShard, callShardAsync, type ShardHandle } from '../coordinator/shard-calls.ts'
import type { CommitHold } from './commit-gate.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import { unknownId, type TransactionListing, type TransactionShard } from './transaction-shard.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import type { EndTxnRequest } from './transitions.ts'

/** The maximum length of a string in Kafka's record format, in bytes. */
const ID_BYTES_MAX = 32_767

export type TransactionRuntime = CoordinatorRuntime<TransactionRecord, TransactionShard>

type TransactionShardLookup = Result<ShardHandle<TransactionShard>>

export class TransactionCoordinator {
  readonly #runtime: TransactionRuntime
  readonly #access: Access
  readonly #image: () => MetadataImage

  constructor(runtime: TransactionRuntime, access: Access, image: () => MetadataImage) {
    this.#runtime = runtime
    this.#access = access
    this.#image = image
  }

  async #authorizeAndFindShard(principal: Principal, action: ActionName, id: string): Promise<TransactionShardLookup> {
    const error = this.#access.authorize(principal, action, id)
    return error === undefined ? this.#findShard(id) : errFrom(error)
  }

  #findShard(id: string): Promise<TransactionShardLookup> {
    const bytes = Buffer.byteLength(id)
    if (bytes > 0 && bytes <= ID_BYTES_MAX) return this.#runtime.findLoaded(id)
    return Promise.resolve(
      err('INVALID_REQUEST', `invalid transactional id length of ${bytes} bytes: expected 1 to ${ID_BYTES_MAX}`)
    )
  }

  /** See `CommitGate.drain`. */
  drainCommits(): Result<readonly Promise<unknown>[]> {
    return this.#runtime.listAll((shard) => [shard.drainCommits()])
  }

  /** Delays the markers of new commits in all shards, until the caller releases the holds. */
  holdCommits(): Result<readonly CommitHold[]> {
    return this.#runtime.listAll((shard) => [shard.holdCommits()])
  }

  // ---- producers --------------------------------------------------------------------------------------------

  async initialize(
    id: string,
    timeoutMs: number,
    expected: ProducerIdAndEpoch | undefined,
    principal: Principal
  ): Promise<Result<ProducerIdAndEpoch>> {
    const found = await this.#authorizeAndFindShard(principal, 'useTransaction', id)
    const currentState = () =>
      callShard(
        found,
        (shard) => shard.describe(id),
        () => undefined
      )
    const before = currentState()
    const result = await callShardAsync(found, (shard) => shard.initialize(id, timeoutMs, expected), errFrom)
    // Kafka's admin tools abort a transaction by initializing a new instance of its producer, so audit the abort.
    if (expected === undefined && before?.status === 'Ongoing' && currentState() !== before) {
      const isAborted = result.ok || result.fault.code === ErrorCode.CONCURRENT_TRANSACTIONS
      auditChange(this.#access, principal, 'Transactions/InitProducerId', {
        name: id,
        request: { by: 'InitProducerId' },
        fault: isAborted ? undefined : result.fault
      })
    }
    return result
  }

  /** Adds the partitions to the transaction. Returns an error, or undefined on success, for each partition. */
  async addPartitions(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartitions: readonly TopicPartition[],
    principal: Principal
  ): Promise<readonly (Fault | undefined)[]> {
    const found = await this.#authorizeAndFindShard(principal, actionOf('AddPartitionsToTxn'), id)
    if (!found.ok) return topicPartitions.map(() => found.fault)
    const image = this.#image()
    const faults = topicPartitions.map(
      (topicPartition) =>
        this.#access.authorize(principal, 'produce', topicPartition.topic) ??
        checkPartitionExists(image, topicPartition) ??
        mirroredTopicFault(image.topics.get(image.topicIdByName.get(topicPartition.topic)!))
    )
    if (faults.some((one) => one !== undefined)) return faults.map((one) => one ?? NOT_ATTEMPTED)
    const error = await callShardAsync(found, (shard) => shard.addPartitions(id, producer, topicPartitions), asFault)
    return topicPartitions.map(() => error)
  }

  /** Adds a group's offsets to the transaction. `topicPartition` is the group's partition of `__consumer_offsets`. */
  async addOffsets(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartition: TopicPartition,
    principal: Principal
  ): Promise<Fault | undefined> {
    const found = await this.#authorizeAndFindShard(principal, actionOf('AddOffsetsToTxn'), id)
    return callShardAsync(found, (shard) => shard.addPartitions(id, producer, [topicPartition]), asFault)
  }

  async end(id: string, end: EndTxnRequest, principal: Principal): Promise<Result<ProducerIdAndEpoch>> {
    const found = await this.#authorizeAndFindShard(principal, actionOf('Transactions/EndTransaction'), id)
    return callShardAsync(found, (shard) => shard.end(id, end), errFrom)
  }

  /**
   * Called for a partition leader that has received a transactional batch. Adds the partition to the transaction or,
   * with `verifyOnly`, checks that the producer has already added it.
   */
  async addOrVerifyPartition(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartition: TopicPartition,
    verifyOnly: boolean,
    topicId = ''
  ): Promise<Fault | undefined> {
    const found = await this.#findShard(id)
    return callShardAsync(
      found,
      async (shard) =>
        (await (verifyOnly
          ? shard.verifyPartition(id, producer, topicPartition)
          : shard.addPartitions(id, producer, [topicPartition]))) ?? shard.checkNotDeleted(topicId),
      asFault
    )
  }

  /** See `TransactionShard.confirmJoinedEpoch`. */
  async confirmJoinedEpoch(id: string, topicPartition: TopicPartition, leaderEpoch: number): Promise<Result<number>> {
    const found = await this.#findShard(id)
    return callShardAsync(found, (shard) => shard.confirmJoinedEpoch(id, topicPartition, leaderEpoch), errFrom)
  }

  // ---- administration ---------------------------------------------------------------------------------------

  /** Lists the transactional ids that this broker coordinates and that `principal` may describe. */
  list(principal: Principal): Result<readonly TransactionListing[]> {
    // The list must be complete, because a transaction that is missing from it can be aborted as a hanging transaction.
    const listed = this.#runtime.listAll((shard) => shard.list())
    if (!listed.ok) return listed
    return ok(
      listed.value.filter(({ transactionalId }) =>
        this.#access.isAuthorized(principal, actionOf('Transactions/ListTransactions'), transactionalId)
      )
    )
  }

  /** Counts the incomplete transactions of the loaded shards. `oldestStartMs` is Infinity if there are none. */
  summarizeOpen(): { readonly count: number; readonly oldestStartMs: number } {
    let oldestStartMs = Infinity
    const count = this.#runtime.sum((shard) => {
      const starts = [...shard.openSinceMs()]
      for (const startMs of starts) oldestStartMs = Math.min(oldestStartMs, startMs)
      return starts.length
    })
    return { count, oldestStartMs }
  }

  /** Returns the state of a transactional id, omitting the partitions of topics that `principal` may not describe. */
  async describe(id: string, principal: Principal): Promise<Result<TransactionState>> {
    const found = await this.#authorizeAndFindShard(principal, actionOf('Transactions/DescribeTransactions'), id)
    return callShard(
      found,
      (shard) => {
        const state = shard.describe(id)
        if (state === undefined) return errFrom(unknownId(id))
        const visible = [...state.partitions].filter(([topic]) =>
          this.#access.isAuthorized(principal, 'describeTopic', topic)
        )
        return ok({ ...state, partitions: new Map(visible) })
      },
      errFrom
    )
  }

  async abort(id: string, principal: Principal): Promise<Fault | undefined> {
    const found = await this.#authorizeAndFindShard(principal, actionOf('Transactions/AbortTransaction'), id)
    if (!found.ok) return found.fault
    const failure = await callShardAsync(found, (shard) => shard.abort(id), asFault)
    auditChange(this.#access, principal, 'Transactions/AbortTransaction', { name: id, fault: failure })
    return failure
  }
}

const NOT_ATTEMPTED = fault(
  'OPERATION_NOT_ATTEMPTED',
  'not attempted because another partition in the request was rejected'
)
