// Sends the state updates of this broker's share partitions to the coordinators of their groups. The updates of one
// group that are submitted in the same tick share a request.

import { deferred, type Deferred } from '../../../src/lib/base/async.ts'
import { err, errFrom, ok, WeirError, type Result } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type {
  ShareStateUpdate,
  SyncShareStatesRequest,
  SyncShareStatesResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { errorOf } from '../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import { recordBytesOf, SHARE_BATCH_BYTES } from '../../group/share/share-records.ts'
import type { OpenedState } from '../../group/share/share-requests.ts'
import { isAnyOpen, stateLossesOf } from './state-losses.ts'

/** Resolves with the stored state if the update opens it, and otherwise with an empty one. */
export type SendUpdate = (groupId: string, update: ShareStateUpdate) => Promise<Result<OpenedState>>

export interface StateClientDependencies {
  readonly brokerId: number
  readonly brokerCalls: Pick<BrokerCalls, 'call'>
  image(): MetadataImage
  /** Handles a request for a group that this broker coordinates. */
  syncLocally(request: SyncShareStatesRequest): Promise<Result<SyncShareStatesResponse>>
}

interface Batch {
  readonly partitions: ShareStateUpdate[]
  bytes: number
  readonly response: Deferred<Result<SyncShareStatesResponse>>
}

const CALLER = { principal: NODE, timeoutMs: 2_000 }
const BATCH_BYTES_MAX = 1024 * 1024
const BATCH_PARTITIONS_MAX = 500
/** An update that opens a state counts as this many bytes, because the response contains the state. */
const OPEN_BYTES = 64 * 1024

export function createStateClient(deps: StateClientDependencies): SendUpdate {
  const open = new StringMap<Batch>()

  const call = async (request: SyncShareStatesRequest): Promise<Result<SyncShareStatesResponse>> => {
    const leader = coordinatorPartition(deps.image(), OFFSETS_TOPIC, request.group)?.leader ?? -1
    if (leader < 0) return err('COORDINATOR_NOT_AVAILABLE', 'the group has no coordinator', 'retry')
    if (leader === deps.brokerId) return deps.syncLocally(request)
    try {
      return ok(await deps.brokerCalls.call(leader, methods.replica.syncShareStates, request, CALLER))
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return errFrom(error.fault())
    }
  }

  const startBatch = (group: string): Batch => {
    const batch: Batch = { partitions: [], bytes: 0, response: deferred() }
    open.set(group, batch)
    queueMicrotask(() => {
      if (open.get(group) === batch) open.delete(group)
      call({ group, partitions: batch.partitions }).then(batch.response.resolve, batch.response.reject)
    })
    return batch
  }

  return async (group, update) => {
    const known = open.get(group)
    const hasRoom =
      known !== undefined && known.bytes < BATCH_BYTES_MAX && known.partitions.length < BATCH_PARTITIONS_MAX
    const batch = hasRoom ? known : startBatch(group)
    const index = batch.partitions.push(update) - 1
    batch.bytes += bytesOf(update)
    const response = await batch.response.promise
    if (!response.ok) return response
    // A damaged state would pass for a complete one.
    if (update.sequence === 0 && response.value.hasOpenLoss && !isAnyOpen(stateLossesOf(deps.image(), group)))
      return err('COORDINATOR_NOT_AVAILABLE', "the metadata does not show the coordinator's loss yet", 'retry')
    const result = response.value.partitions[index]!
    const error = errorOf(result.status)
    return error === undefined ? ok(result) : errFrom(error.fault())
  }
}

function bytesOf({ loadedPages, pages, sequence, state }: ShareStateUpdate): number {
  if (sequence === 0) return OPEN_BYTES + (loadedPages > 0 ? SHARE_BATCH_BYTES : 0)
  return pages.reduce((sum, { content }) => sum + recordBytesOf('', content.length), state.length)
}
