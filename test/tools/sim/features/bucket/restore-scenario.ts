// The fixture for scenario tests that destroy a cluster and restore it from its bucket.

import type { Weir } from '../../../../../src/client/types.ts'
import {
  BUCKET_URL,
  bucketScenario,
  type BucketCluster,
  type BucketClusterOptions,
  type BucketScenario
} from './bucket-scenario.ts'

export const TIERED = { 'remote.storage.enable': 'true', 'segment.bytes': '1024', 'local.retention.bytes': '1' }

/** A topic whose backup has no segments. Its records need keys. */
export const PACKED = { 'cleanup.policy': 'compact,delete' }

export interface RestoreScenario extends BucketScenario {
  /** Waits until the backup has everything that is committed. The default cluster is the first. */
  readonly backUp: (side?: BucketCluster) => Promise<void>
  /** Like `backUp`, and then kills every node. */
  readonly destroy: (side?: BucketCluster) => Promise<void>
}

function withBackups<T extends BucketClusterOptions>(options: T): T {
  return { ...options, brokerConfig: { 'remote.upload.interval.ms': '1000', ...options.brokerConfig } }
}

export function restoreScenario(
  options: Parameters<typeof bucketScenario>[0],
  act: (scenario: RestoreScenario) => Promise<void>
): Promise<void> {
  return bucketScenario(withBackups(options), (scenario) => {
    const { addCluster, until, world } = scenario
    const backUp = async ({ weir }: BucketCluster = scenario) => {
      const startMs = world.nowMs
      await until(async () => {
        const elapsedMs = world.nowMs - startMs
        const { ageMeasured, ageMs } = await weir.admin.describeBackup()
        return ageMeasured && ageMs < elapsedMs
      })
    }
    return act({
      ...scenario,
      backUp,
      addCluster: (prefix, own = {}) => addCluster(prefix, withBackups(own)),
      destroy: async (side = scenario) => {
        await backUp(side)
        for (const node of side.cluster.nodes) node.kill()
      }
    })
  })
}

/** Restores a cluster, and resolves with the codes of the plan's warnings. */
export async function restore(
  { admin }: Weir,
  options: Partial<Parameters<Weir['admin']['restoreCluster']>[0]> = {}
): Promise<string[]> {
  const { warnings } = await admin.restoreCluster({ from: BUCKET_URL, ...options })
  await admin.waitForRestore({ timeoutMs: 60_000 })
  return warnings.map(({ code }) => code)
}

/** Writes `count` batches of about 200 bytes to partition 0, with five keys. */
export async function fill(weir: Weir, topic: string, count: number): Promise<void> {
  const producer = weir.producer()
  for (let index = 0; index < count; index++) {
    await producer.send({ topic, partition: 0, key: `k${index % 5}`, value: String(index).padEnd(130) })
  }
  await producer.close()
}

/** Returns the committed records as `topic-partition@offset=value`, sorted as text. */
export async function contents(weir: Weir, ...topics: string[]): Promise<string[]> {
  const found: string[] = []
  const consumer = weir.consumer({ topics, from: 'start', until: 'end', isolation: 'read_committed' })
  for await (const { offset, partition, topic, value } of consumer) {
    found.push(`${topic}-${partition}@${offset}=${value && Buffer.from(value).toString().trim()}`)
  }
  return found.sort()
}

export function localStart({ cluster }: BucketCluster, topic: string): number {
  const topicId = cluster.image!.topicIdByName.get(topic)!
  return cluster.leaderOf(topic).broker!.replicas.partition(topicId, 0)!.log.localLogStartOffset
}
