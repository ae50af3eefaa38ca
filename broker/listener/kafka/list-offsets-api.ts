// The ListOffsets handler, which looks up offsets by timestamp on the partition leader.

import { actionOf } from '../../../src/lib/access/operations.ts'
import { withTimeout } from '../../../src/lib/base/async.ts'
import { err, ErrorCode, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { listOffsets } from '../../../src/lib/kafka/messages/record-messages.ts'
import {
  EARLIEST,
  EARLIEST_LOCAL,
  EARLIEST_PENDING_UPLOAD,
  LATEST,
  LATEST_TIERED,
  MAX_TIMESTAMP,
  lookUpOffset,
  lookUpTierOffset,
  type OffsetLookup
} from '../../replica/fetch/list-offsets.ts'
import { authorizeAndFindLeader, type LookupDependencies, type RequestedPartition } from '../../replica/lookup.ts'
import { isolationOf } from '../../replica/fetch/partition-read.ts'
import { readPacer, type ReadPacerDependencies } from '../../replica/fetch/read-pacer.ts'
import type { ApiHandler } from './dispatch.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'
import { withholdingTopic } from './withheld-partitions.ts'

/** How long a request without a timeout may search the bucket, as in Kafka. */
const REMOTE_TIMEOUT_MS = 30_000
const TIMED_OUT = new Error('the search in the bucket timed out')
/** The first ListOffsets version that supports each special timestamp. */
const FIRST_VERSION_OF = new Map([
  [LATEST, 0],
  [EARLIEST, 0],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11]
])

type Dependencies = LookupDependencies & ReadPacerDependencies & { readonly brokerId: number }

export function listOffsetsHandler(deps: Dependencies): ApiHandler {
  return pacedHandler(listOffsets, async ({ isolationLevel, timeoutMs, topics }, { client, version }, mapPaced) => {
    const paced = readPacer(deps)
    const deadlineMs = deps.clock.monotonicMs() + (timeoutMs > 0 ? timeoutMs : REMOTE_TIMEOUT_MS)
    return {
      topics: await mapPaced(await indexPartitions(topics, mapPaced), async ([name, partitions]) => ({
        name,
        partitions: await mapPaced(partitions, async ([partitionIndex, requested]) => {
          const denied = deps.access.authorize(client.principal, actionOf('Data/ListOffsets'), name)
          if (denied !== undefined) return { partitionIndex, errorCode: denied.code }
          if (requested === undefined) return { partitionIndex, errorCode: ErrorCode.INVALID_REQUEST }
          const { currentLeaderEpoch: leaderEpoch, timestamp } = requested
          const partition = { topic: name, partition: partitionIndex, leaderEpoch }
          const found = await paced(() =>
            find(deps, client.principal, version, { deadlineMs, isolationLevel, timestamp }, partition)
          )
          return found.ok
            ? { partitionIndex, errorCode: 0, ...found.value }
            : { partitionIndex, errorCode: found.fault.code }
        })
      }))
    }
  })
}

/** Indexes the requested partitions by topic and partition. A partition that appears twice maps to undefined. */
async function indexPartitions<T extends { readonly partitionIndex: number }>(
  topics: readonly { readonly name: string; readonly partitions: readonly T[] }[],
  mapPaced: MapPaced
): Promise<Map<string, Map<number, T | undefined>>> {
  const byTopic = new Map<string, Map<number, T | undefined>>()
  await mapPaced(topics, ({ name, partitions }) => {
    const found = getOrCreate(byTopic, name, () => new Map<number, T | undefined>())
    return mapPaced(partitions, (one) => found.set(one.partitionIndex, found.has(one.partitionIndex) ? undefined : one))
  })
  return byTopic
}

/** Looks up the offset for a timestamp. The value is undefined if no offset matches. */
async function find(
  deps: Dependencies,
  principal: Principal,
  version: number,
  { deadlineMs, isolationLevel, timestamp }: Readonly<Record<'deadlineMs' | 'isolationLevel' | 'timestamp', number>>,
  requested: RequestedPartition
): Promise<Result<OffsetLookup | undefined>> {
  if (timestamp < 0 && (FIRST_VERSION_OF.get(timestamp) ?? Infinity) > version) {
    return err('UNSUPPORTED_VERSION', `timestamp ${timestamp} is not supported in ListOffsets v${version}`)
  }
  const found = authorizeAndFindLeader(deps, principal, actionOf('Data/ListOffsets'), requested)
  if (!found.ok) {
    const { endOffsets, startOffsets } = withholdingTopic(deps, requested, found.fault)?.restored ?? {}
    const offsets = timestamp === EARLIEST ? startOffsets : timestamp === LATEST ? endOffsets : undefined
    const offset = offsets?.[requested.partition]
    return offset === undefined ? found : ok({ offset, timestamp: -1, leaderEpoch: -1 })
  }
  if (timestamp <= EARLIEST_LOCAL) return lookUpTierOffset(found.value, timestamp, isolationOf(isolationLevel))
  let lookup = lookUpOffset(found.value, timestamp, isolationOf(isolationLevel))
  if (found.value.log.tier.endOffset >= 0) {
    const leftMs = Math.max(deadlineMs - deps.clock.monotonicMs(), 1)
    lookup = withTimeout(deps.timers, lookup, leftMs, () => TIMED_OUT).catch((error: unknown) => {
      if (error !== TIMED_OUT) throw error
      return err('REQUEST_TIMED_OUT', TIMED_OUT.message)
    })
  }
  const result = await lookup
  return result.ok && result.value.offset < 0 ? ok(undefined) : result
}
