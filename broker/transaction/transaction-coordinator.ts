// The transactions that this broker coordinates, for every listener and for the leaders of their partitions.

import type { ActionName } from '../../src/access/actions.ts'
import type { Access } from '../../src/access/authorizer.ts'
import { ErrorCode, fault, ok, refuse, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { checkPartitionExists } from '../coordinator/partition-check.ts'
import type { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { asFault, callShard, callShardAsync, type ShardHandle } from '../coordinator/shard-calls.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import { unknownId, type TransactionListing, type TransactionShard } from './transaction-shard.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'
import type { End } from './transitions.ts'

/** The longest string that Kafka's records can hold. */
const ID_BYTES_MAX = 32_767

export type TransactionRuntime = CoordinatorRuntime<TransactionRecord, TransactionShard>

type FoundShard = Result<ShardHandle<TransactionShard>>

export class TransactionCoordinator {
  readonly #runtime: TransactionRuntime
  readonly #access: Access
  readonly #image: () => MetadataImage

  constructor(runtime: TransactionRuntime, access: Access, image: () => MetadataImage) {
    this.#runtime = runtime
    this.#access = access
    this.#image = image
  }

  async #shardFor(who: Principal, action: ActionName, id: string): Promise<FoundShard> {
    const refused = this.#access.authorize(who, action, id)
    return refused === undefined ? this.#shard(id) : refuseWith(refused)
  }

  #shard(id: string): Promise<FoundShard> {
    const bytes = Buffer.byteLength(id)
    if (bytes > 0 && bytes <= ID_BYTES_MAX) return this.#runtime.findLoaded(id)
    return Promise.resolve(refuse('INVALID_REQUEST', `a transactional id of ${bytes} bytes: 1 to ${ID_BYTES_MAX}`))
  }

  // ---- producers --------------------------------------------------------------------------------------------

  async initialize(
    id: string,
    timeoutMs: number,
    former: ProducerIdAndEpoch | undefined,
    who: Principal
  ): Promise<Result<ProducerIdAndEpoch>> {
    const found = await this.#shardFor(who, 'useTransaction', id)
    const currentState = () =>
      callShard(
        found,
        (shard) => shard.describe(id),
        () => undefined
      )
    const before = currentState()
    const result = await callShardAsync(found, (shard) => shard.initialize(id, timeoutMs, former), refuseWith)
    // Kafka's tools abort a transaction in this way, by posing as a new instance of its producer.
    if (former === undefined && before?.status === 'Ongoing' && currentState() !== before) {
      const isAborted = result.ok || result.fault.code === ErrorCode.CONCURRENT_TRANSACTIONS
      this.#auditAbort(who, id, isAborted ? undefined : result.fault, { by: 'InitProducerId' })
    }
    return result
  }

  /** Why the partitions are not in the transaction, for each of them. */
  async addPartitions(
    id: string,
    producer: ProducerIdAndEpoch,
    places: readonly TopicPartition[],
    who: Principal
  ): Promise<readonly (Fault | undefined)[]> {
    const found = await this.#shardFor(who, 'addPartitionsToTransaction', id)
    if (!found.ok) return places.map(() => found.fault)
    const image = this.#image()
    const faults = places.map(
      (place) => this.#access.authorize(who, 'produce', place.topic) ?? checkPartitionExists(image, place)
    )
    if (faults.some((one) => one !== undefined)) return faults.map((one) => one ?? NOT_ATTEMPTED)
    const refused = await callShardAsync(found, (shard) => shard.join(id, producer, places), asFault)
    return places.map(() => refused)
  }

  /** `place`: where the group keeps its offsets. */
  async addOffsets(
    id: string,
    producer: ProducerIdAndEpoch,
    place: TopicPartition,
    who: Principal
  ): Promise<Fault | undefined> {
    const found = await this.#shardFor(who, 'addOffsetsToTransaction', id)
    return callShardAsync(found, (shard) => shard.join(id, producer, [place]), asFault)
  }

  async end(id: string, end: End, who: Principal): Promise<Result<ProducerIdAndEpoch>> {
    const found = await this.#shardFor(who, 'useTransaction', id)
    return callShardAsync(found, (shard) => shard.end(id, end), refuseWith)
  }

  /** For the leader of `place`, which has a batch of the producer. With `joins` the place becomes part of it. */
  async addOrVerifyPartition(
    id: string,
    producer: ProducerIdAndEpoch,
    place: TopicPartition,
    verifyOnly: boolean
  ): Promise<Fault | undefined> {
    const found = await this.#shard(id)
    return callShardAsync(
      found,
      (shard) => (verifyOnly ? shard.verify(id, producer, place) : shard.join(id, producer, [place])),
      asFault
    )
  }

  // ---- administration ---------------------------------------------------------------------------------------

  /** The transactional ids of this broker that `who` may see. Each broker has others. */
  list(who: Principal): Result<readonly TransactionListing[]> {
    // The list must be complete: a transaction that is missing from it can be aborted as a hanging one.
    const listed = this.#runtime.listAll((shard) => shard.list())
    if (!listed.ok) return listed
    return ok(
      listed.value.filter(({ transactionalId }) =>
        this.#access.isAuthorized(who, 'describeTransaction', transactionalId)
      )
    )
  }

  /** Leaves out the partitions of topics that `who` may not describe. */
  async describe(id: string, who: Principal): Promise<Result<TransactionState>> {
    const found = await this.#shardFor(who, 'describeTransaction', id)
    return callShard(
      found,
      (shard) => {
        const state = shard.describe(id)
        if (state === undefined) return refuseWith(unknownId(id))
        const visible = [...state.partitions].filter(([topic]) =>
          this.#access.isAuthorized(who, 'describeTopic', topic)
        )
        return ok({ ...state, partitions: new Map(visible) })
      },
      refuseWith
    )
  }

  async abort(id: string, who: Principal): Promise<Fault | undefined> {
    const found = await this.#shardFor(who, 'useTransaction', id)
    if (!found.ok) return found.fault
    const failure = await callShardAsync(found, (shard) => shard.abort(id), asFault)
    this.#auditAbort(who, id, failure)
    return failure
  }

  #auditAbort(who: Principal, id: string, failure: Fault | undefined, request = {}): void {
    this.#access.audit(who, { method: 'AbortTransaction', resource: `TRANSACTIONAL_ID:${id}`, request, fault: failure })
  }
}

const NOT_ATTEMPTED = fault('OPERATION_NOT_ATTEMPTED', 'another partition of the request was refused')
