// Orders the calls whose tokens descend from one first token. A partition rejects a call once it has stored a later one,
// which is why renewing a token safely abandons its call.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { producerEpoch } from '../../../../src/lib/records/batch.ts'
import { isLaterGeneration, nextGeneration } from '../../../log/producer/producer-generations.ts'
import type { LookupDependencies } from '../../../replica/lookup.ts'
import type { Partition } from '../../../replica/partition.ts'
import { EPOCH_MAX, type CallNumber } from './producer-token.ts'

export type LogProducers = Partition['log']['producers']

export function nextCall({ epoch, firstProducerId }: CallNumber): CallNumber {
  return epoch < EPOCH_MAX
    ? { firstProducerId, epoch: epoch + 1 }
    : { firstProducerId: nextGeneration(firstProducerId), epoch: 0 }
}

export function laterCall(call: CallNumber, other: CallNumber | undefined): CallNumber {
  if (other === undefined) return call
  const isOtherLater =
    other.firstProducerId === call.firstProducerId
      ? other.epoch > call.epoch
      : isLaterGeneration(other.firstProducerId, call.firstProducerId)
  return isOtherLater ? other : call
}

/** Every call starts with its token's first producer id, so the other ids need not be consulted. */
function latestStoredCall(producers: LogProducers, fencingId: number): CallNumber | undefined {
  const firstProducerId = producers.latestGenerationOf(fencingId)
  const epoch = producers.find(firstProducerId)?.epoch
  return epoch === undefined ? undefined : { firstProducerId, epoch }
}

/** Returns an error if the partition has stored a later call than that of `batch`. */
export function checkNotSuperseded(producers: LogProducers, fencingId: number, batch: Uint8Array): Fault | undefined {
  const call = { firstProducerId: fencingId, epoch: producerEpoch(batch) }
  return laterCall(call, latestStoredCall(producers, fencingId)) === call
    ? undefined
    : fault('INVALID_PRODUCER_EPOCH', `producer ${fencingId} is fenced by a later call`)
}

/** Returns the latest call that this broker's replicas of a topic have stored, if it is not before `fencingId`. */
export function findLatestCall(
  deps: Pick<LookupDependencies, 'image' | 'replicas'>,
  topicId: string,
  fencingId: number
): CallNumber | undefined {
  let latest: CallNumber | undefined
  const count = deps.image().topics.get(topicId)?.partitions.length ?? 0
  for (let index = 0; index < count; index++) {
    const producers = deps.replicas.partition(topicId, index)?.log.producers
    const stored = producers && latestStoredCall(producers, fencingId)
    if (stored !== undefined) latest = laterCall(stored, latest)
  }
  return latest
}
