// Tests that a queue keeps its jobs after the restore of metadata that is older than the queue.

import { expect } from 'chai'

import { decodeBackup } from '../../../controller/quorum/quorum-restore.ts'
import { OFFSETS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { bucketScenario } from './bucket-scenario.ts'
import { replaceQuorum } from './swarm/restore.ts'

const topic = 'jobs'
const QUEUE = { topics: [topic], group: 'q' }
const OPTIONS = { brokers: 2, hasChangingQuorum: true, brokerConfig: { 'remote.storage.url': '' } }

describe('a queue that is newer than the restored metadata', function () {
  this.timeout(60_000)

  for (const sent of ['before', 'after']) {
    for (const coordinator of ['running', 'down']) {
      it(`keeps a job from ${sent} the restore without a worker, while its coordinator is ${coordinator}`, () =>
        bucketScenario(OPTIONS, async ({ cluster, until, weir, world }) => {
          const { admin } = weir
          const configs = { 'retention.ms': '1000', 'segment.ms': '100' }
          await admin.createTopic({ name: topic, assignment: [[1]], configs })
          await admin.createTopic({ name: 'other', assignment: [[1]] })
          await admin.resetQueue('other', 'start', { partitions: [{ topic: 'other' }], execute: true })
          await admin.movePartitions([0, 1].map((partition) => ({ topic: OFFSETS_TOPIC, partition, replicas: [2] })))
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
          if (coordinator === 'down') cluster.node('b2').kill()
          await world.sleep(5_000)
          await admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
          if (sent === 'after') await send('waiting')
          await world.sleep(20_000)
          cluster.start()
          await until(() => cluster.isFullyUp)
          work()
          await world.sleep(10_000)
          expect(runs).to.deep.equal(['finished', 'waiting'])
        }))
    }
  }
})
