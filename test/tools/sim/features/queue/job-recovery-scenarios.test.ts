// Tests that a queue keeps its jobs after the restore of metadata that is older than the queue.

import { expect } from 'chai'

import { decodeBackup } from '../../../../../controller/quorum/quorum-restore.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { bucketScenario, type BucketScenario } from '../bucket/bucket-scenario.ts'
import { localStart } from '../bucket/restore-scenario.ts'
import type { SimNode } from '../../sim-node.ts'
import { replaceQuorum } from '../../swarm/restore.ts'

const topic = 'jobs'
const QUEUE = { topics: [topic], group: 'q' }
const BROKER_CONFIG = { 'remote.storage.url': '', 'offsets.topic.replication.factor': '1' }
const OPTIONS = { brokers: 2, hasChangingQuorum: true, brokerConfig: BROKER_CONFIG }

/** Delays the reads of a starting coordinator until the returned function is called. */
async function stallLoading({ cluster, until, world }: BucketScenario, node: SimNode): Promise<() => void> {
  const { id } = topicByName(cluster.image!, OFFSETS_TOPIC)!
  const replicas = () => [0, 1].flatMap((index) => node.broker?.replicas.partition(id, index) ?? [])
  await world.until(() => replicas().length === 2, 60_000, 0.05)
  let resume = noop
  const resumed = new Promise<void>((resolve) => (resume = resolve))
  for (const { log } of replicas()) {
    const read = log.read.bind(log)
    log.read = (...call) => resumed.then(() => read(...call))
  }
  await until(() => replicas().every(({ leader }) => leader !== undefined))
  expect(node.broker!.groups.listShareTopics(() => true).ok, 'has loaded').to.equal(false)
  return resume
}

describe('a queue that is newer than the restored metadata', function () {
  this.timeout(60_000)

  for (const sent of ['before', 'after']) {
    for (const coordinator of ['running', 'down', 'loading', 'down again before it has loaded']) {
      it(`keeps a job from ${sent} the restore without a worker, while its coordinator is ${coordinator}`, () =>
        bucketScenario(OPTIONS, async (scenario) => {
          const { cluster, until, weir, world } = scenario
          const { admin } = weir
          const configs = { 'retention.ms': '1000', 'segment.ms': '100' }
          await admin.createTopic({ name: topic, assignment: [[1]], configs })
          await admin.createTopic({ name: 'other', assignment: [[1]] })
          await admin.resetQueue('other', 'start', { partitions: [{ topic: 'other' }], execute: true })
          const moves = [0, 1].map((partition) => ({ topic: OFFSETS_TOPIC, partition, replicas: [2] }))
          expect((await admin.movePartitions(moves)).flatMap(({ error }) => error?.message ?? [])).to.deep.equal([])
          await world.sleep(3_000)
          const backup = decodeBackup((await admin.backupQuorum()).data, 'the backup')
          const runs: string[] = []
          const work = () => weir.worker(QUEUE, (job) => void runs.push(job.text()))
          const send = (value: string) => weir.producer().send({ topic, value })
          const worker = work()
          await send('finished')
          await until(() => runs.length === 1)
          await worker.close()
          await world.sleep(3_000)
          if (sent === 'before') await send('waiting')

          await replaceQuorum(cluster, backup)
          const node = cluster.node('b2')
          let resume = noop
          if (coordinator === 'down') node.kill()
          else if (coordinator !== 'running') {
            resume = await stallLoading(scenario, node)
            if (coordinator !== 'loading') node.kill()
          }
          await world.sleep(5_000)
          await admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
          if (sent === 'after') await send('waiting')
          await world.sleep(20_000)
          if (coordinator === 'loading') resume()
          cluster.start()
          await until(() => cluster.isFullyUp)
          work()
          await world.sleep(10_000)
          expect(runs).to.deep.equal(['finished', 'waiting'])

          // Once the marks are known, a topic without jobs no longer depends on a coordinator.
          node.kill()
          await admin.createTopic({ name: 'plain', assignment: [[1]], configs })
          await weir.producer().send({ topic: 'plain', value: 'expires' })
          await until(() => localStart(scenario, 'plain') === 1)
          cluster.start()
          await until(() => cluster.isFullyUp)
        }))
    }
  }
})
