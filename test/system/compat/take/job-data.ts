// Fills a cluster with the queue state that format version 4 added: delayed, ordered and kept dead jobs.

import { DELAY_MS_MAX } from '../../../../src/lib/base/due-time.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { until } from './until.ts'

const WAIT_MS = 30_000
const QUEUE = 'senders'
const TOPIC = 'mail'
const FOREVER = { 'retention.ms': '-1' }

/** Leaves an ordered queue with a delayed job, a job that it blocks, and a dead job. */
export async function fillJobs(weir: Weir): Promise<void> {
  const { admin } = weir
  await admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 3, configs: FOREVER })
  await admin.waitForTopic(TOPIC, WAIT_MS)
  await using producer = weir.producer()
  await producer.send({ topic: TOPIC, key: 'a', value: 'delayed', delayMs: DELAY_MS_MAX - WAIT_MS })
  await producer.send({ topic: TOPIC, key: 'a', value: 'blocked' })
  await producer.send({ topic: TOPIC, key: 'b', value: 'dead' })
  const worker = weir.worker({ group: QUEUE, topics: [TOPIC], ordering: 'key' }, (job) => {
    job.reject('rejected on purpose')
  })
  await until('every job is waiting or dead', async () =>
    (await admin.listQueues()).some(({ blocked, dead, scheduled }) => scheduled === 1 && blocked === 1 && dead === 1)
  )
  await worker.close()
  await admin.alterConfigs({ scope: 'topic', name: '__weir_dead_jobs' }, { set: FOREVER })
}
