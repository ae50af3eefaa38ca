// Fills a cluster with the queue state that format version 5 added: holds, keys that a dead job blocks, and lost jobs.

import { DELAY_MS_MAX } from '../../../../src/lib/base/due-time.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { until } from './until.ts'

const WAIT_MS = 30_000
const QUEUE = 'billers'
const TOPIC = 'invoices'

/**
 * Leaves a queue with a trimmed job, a dead job that blocks its key, and a job that is deferred for ten years. The topic
 * has a short retention, so only the hold keeps its records.
 */
export async function fillHolds(weir: Weir): Promise<void> {
  const { admin } = weir
  await admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 3, configs: { 'retention.ms': '60000' } })
  await admin.waitForTopic(TOPIC, WAIT_MS)
  await using producer = weir.producer()
  for (const [key, value] of ['a trimmed', 'b deferred', 'c dead', 'c blocked'].map((text) => text.split(' '))) {
    await producer.send({ topic: TOPIC, key: key!, value: value! })
  }
  const worker = weir.worker({ group: QUEUE, topics: [TOPIC], ordering: 'key', blockKeyOnDead: true }, (job) => {
    if (job.text() === 'dead') job.reject('rejected on purpose')
    else job.defer(DELAY_MS_MAX - WAIT_MS)
  })
  await until('every job is waiting or dead', async () =>
    (await admin.listQueues()).some(({ blocked, dead, scheduled }) => scheduled === 2 && blocked === 1 && dead === 1)
  )
  await admin.trimPartition({ topic: TOPIC, partition: 0 }, 1)
  await until('the trimmed job is lost', async () => (await admin.listJobLosses({ group: QUEUE })).total > 0)
  await worker.close()
}
