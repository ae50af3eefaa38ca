// The transactions that this broker coordinates, for every listener and for the leaders of their partitions.

import type { ActionName } from '../../src/access/actions.ts'
import type { Access } from '../../src/access/authorizer.ts'
import { fault, ok, refuse, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { checkPartitionExists } from '../coordinator/partition-check.ts'
import type { CoordinatorRuntime } from '../coordinator/runtime.ts'
import type { TransactionRecord, TransactionState } from './records.ts'
import { unknownId, type TransactionListing, type TransactionShard } from './transaction-shard.ts'
import type { End, Place, Producer } from './transitions.ts'

/** The longest string that Kafka's records can hold. */
const ID_BYTES_MAX = 32_767

export type TransactionRuntime = CoordinatorRuntime<TransactionRecord, TransactionShard>

export class TransactionCoordinator {
  readonly #runtime: TransactionRuntime
  readonly #access: Access
  readonly #image: () => MetadataImage

  constructor(runtime: TransactionRuntime, access: Access, image: () => MetadataImage) {
    this.#runtime = runtime
    this.#access = access
    this.#image = image
  }

  async #shardFor(who: Principal, action: ActionName, id: string): Promise<Result<TransactionShard>> {
    const refused = this.#access.fault(who, action, id)
    return refused === undefined ? this.#shard(id) : refuseWith(refused)
  }

  #shard(id: string): Promise<Result<TransactionShard>> {
    const bytes = Buffer.byteLength(id)
    if (bytes > 0 && bytes <= ID_BYTES_MAX) return this.#runtime.findLoaded(id)
    return Promise.resolve(refuse('INVALID_REQUEST', `a transactional id of ${bytes} bytes: 1 to ${ID_BYTES_MAX}`))
  }

  // ---- producers --------------------------------------------------------------------------------------------

  async initialize(id: string, timeoutMs: number, former: Producer | undefined, who: Principal):
    Promise<Result<Producer>> {
    const shard = await this.#shardFor(who, 'useTransaction', id)
    return shard.ok ? shard.value.initialize(id, timeoutMs, former) : shard
  }

  /** Why the partitions are not in the transaction, for each of them. */
  async addPartitions(id: string, producer: Producer, places: readonly Place[], who: Principal):
    Promise<readonly (Fault | undefined)[]> {
    const shard = await this.#shardFor(who, 'addPartitionsToTransaction', id)
    if (!shard.ok) return places.map(() => shard.fault)
    const image = this.#image()
    const faults = places.map((place) => (
      this.#access.fault(who, 'produce', place.topic) ?? checkPartitionExists(image, place)))
    if (faults.some((one) => one !== undefined)) return faults.map((one) => one ?? NOT_ATTEMPTED)
    const refused = await shard.value.join(id, producer, places)
    return places.map(() => refused)
  }

  /** `place`: where the group keeps its offsets. */
  async addOffsets(id: string, producer: Producer, place: Place, who: Principal): Promise<Fault | undefined> {
    const shard = await this.#shardFor(who, 'addOffsetsToTransaction', id)
    return shard.ok ? shard.value.join(id, producer, [place]) : shard.fault
  }

  async end(id: string, end: End, who: Principal): Promise<Result<Producer>> {
    const shard = await this.#shardFor(who, 'useTransaction', id)
    return shard.ok ? shard.value.end(id, end) : shard
  }

  /** For the leader of `place`, which has a batch of the producer. With `joins` the place becomes part of it. */
  async admit(id: string, producer: Producer, place: Place, joins: boolean): Promise<Fault | undefined> {
    const shard = await this.#shard(id)
    if (!shard.ok) return shard.fault
    return joins ? shard.value.join(id, producer, [place]) : shard.value.verify(id, producer, place)
  }

  // ---- administration ---------------------------------------------------------------------------------------

  /** The transactional ids of this broker that `who` may see. Each broker has others. */
  list(who: Principal): Result<readonly TransactionListing[]> {
    // The list must be complete: a transaction that is missing from it can be aborted as a hanging one.
    const shards = this.#runtime.allShards()
    if (!shards.ok) return shards
    return ok(shards.value.flatMap((shard) => shard.list())
      .filter(({ transactionalId }) => this.#access.may(who, 'describeTransaction', transactionalId)))
  }

  async describe(id: string, who: Principal): Promise<Result<TransactionState>> {
    const shard = await this.#shardFor(who, 'describeTransaction', id)
    if (!shard.ok) return shard
    const state = shard.value.describe(id)
    return state === undefined ? refuseWith(unknownId(id)) : ok(state)
  }

  async abort(id: string, who: Principal): Promise<Fault | undefined> {
    const shard = await this.#shardFor(who, 'useTransaction', id)
    return shard.ok ? shard.value.abort(id) : shard.fault
  }
}

const NOT_ATTEMPTED = fault('OPERATION_NOT_ATTEMPTED', 'another partition of the request was refused')
