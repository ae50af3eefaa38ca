// Finds out which groups have the defaults of workers. Only a group's coordinator knows that.

import { ErrorCode, WeirError } from '../base/error-code.ts'
import { getOrCreate } from '../base/maps.ts'
import { StringMap } from '../base/string-map.ts'
import { coordinatorTopic } from '../metadata/coordinator-topic.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { partitionOfId } from '../metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../metadata/topic-name.ts'
import { NetworkError } from '../ports.ts'
import type { WorkerUse } from './group-config.ts'

const TIMEOUT_MS = 2_000
const GROUPS_AT_ONCE = 50
/** Limits the calls that one request causes. It equals the number of groups that can have settings. */
const GROUPS_MAX = 10_000
const NOT_A_QUEUE: ReadonlySet<number> = new Set([
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.INVALID_GROUP_ID,
  ErrorCode.UNSUPPORTED_VERSION
])

/** Calls `Queues.DescribeQueue` on a broker. */
type DescribeQueue = (
  brokerId: number,
  request: { readonly group: string; readonly kindOnly: true },
  timeoutMs: number
) => Promise<{ readonly workerQueue?: boolean | undefined; readonly unclaimed?: boolean | undefined }>

/** Resolves with a function that tells whether a group is a worker queue, or returns undefined if that is unknown. */
export async function findWorkerQueues(
  image: MetadataImage,
  groups: readonly string[],
  describe: DescribeQueue
): Promise<(group: string) => WorkerUse | undefined> {
  const partitions = coordinatorTopic(image, OFFSETS_TOPIC)?.partitions
  if (partitions === undefined) return () => false
  const byCoordinator = new Map<number, string[]>()
  for (const group of groups.slice(0, GROUPS_MAX)) {
    const { leader } = partitions[partitionOfId(group, partitions.length)]!
    if (leader >= 0) getOrCreate(byCoordinator, leader, () => []).push(group)
  }
  const found = new StringMap<WorkerUse>()
  const ask = async (brokerId: number, group: string) => {
    try {
      const { unclaimed, workerQueue } = await describe(brokerId, { group, kindOnly: true }, TIMEOUT_MS)
      found.set(group, unclaimed === true ? 'unclaimed' : workerQueue === true)
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      if (error instanceof WeirError && NOT_A_QUEUE.has(error.code)) found.set(group, false)
    }
  }
  await Promise.all(
    [...byCoordinator].map(async ([brokerId, waiting]) => {
      while (waiting.length > 0) {
        const part = waiting.splice(0, GROUPS_AT_ONCE)
        await Promise.all(part.map((group) => ask(brokerId, group)))
        // An unavailable coordinator must cost one timeout, however many groups it has.
        if (part.some((group) => !found.has(group))) return
      }
    })
  )
  return (group) => found.get(group)
}
