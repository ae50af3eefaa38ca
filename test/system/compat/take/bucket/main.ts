// Records the bucket of a simulated cluster as a compatibility sample. It has every kind of object.

import { mkdirSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'

import { noop } from '../../../../../src/lib/base/async.ts'
import { repoPath } from '../../../../support/paths.ts'
import { BUCKET_URL } from '../../../../tools/sim/features/bucket/bucket-scenario.ts'
import { fill, localStart, restoreScenario, TIERED } from '../../../../tools/sim/features/bucket/restore-scenario.ts'
import { numbered, produce } from '../../../../tools/sim/scenario-records.ts'
import { BUCKET_SAMPLES, CONTENT_FILE, describeContent, OBJECTS_FILE } from '../../bucket-sample.ts'

const version = process.argv[2] ?? ''
if (!/^v\d+$/.test(version)) {
  console.error('usage: node dist/test/system/compat/take/bucket/main.js v2')
  process.exit(2)
}
const TOPICS = {
  plain: {},
  paged: {},
  jobs: {},
  tiered: TIERED,
  kept: { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' },
  excluded: { 'remote.backup.enable': 'false' }
}

let content = ''
let objects: [string, string][] = []
await restoreScenario(
  { brokerConfig: { 'remote.backup.retention.ms': '0', 'log.cleaner.backoff.ms': '500' } },
  async (scenario) => {
    const { backUp, store, until, weir, world } = scenario
    for (const [name, configs] of Object.entries(TOPICS)) await weir.admin.createTopic({ name, partitions: 1, configs })
    await produce(weir, 'plain', ['consumed'])
    const consumer = weir.consumer({ group: 'g', topics: ['plain'], from: 'start', autoCommit: false })
    await consumer.poll(20_000)
    const transactional = weir.producer({ transactionalId: 'x' })
    for (const value of ['aborted', 'committed']) {
      await transactional
        .transaction(async (transaction) => {
          for (const topic of ['plain', 'tiered']) await transaction.send({ topic, value })
          if (value === 'aborted') throw new Error(value)
          transaction.commitOffsets(consumer)
        })
        .catch(noop)
    }
    await consumer.close()
    for (const topic of ['tiered', 'kept', 'excluded']) await fill(weir, topic, 30)
    const producer = weir.producer({ compression: 'none' })
    for (const value of numbered('v', 17)) {
      await producer.send({ topic: 'paged', value: value.padEnd(270_000) })
      await backUp()
    }
    await produce(weir, 'jobs', ['done', 'dead'])
    const worker = weir.worker({ topics: ['jobs'], group: 'q' }, (job) => {
      if (job.text() === 'dead') job.reject('no')
    })
    await until(async () => (await weir.admin.listJobs('q', { state: 'dead' }).catch(noop))?.jobs.length === 1)
    await worker.close()
    await until(() => localStart(scenario, 'tiered') > 20)
    content = await describeContent(weir)
    await world.sleep(10_000)
    objects = store
      .urls()
      .map((url) => [url.slice(BUCKET_URL.length + 1), Buffer.from(store.objects.get(url)!).toString('base64')])
  }
)
mkdirSync(repoPath(BUCKET_SAMPLES, version), { recursive: true })
writeFileSync(repoPath(BUCKET_SAMPLES, version, OBJECTS_FILE), gzipSync(JSON.stringify(Object.fromEntries(objects))))
writeFileSync(repoPath(BUCKET_SAMPLES, version, CONTENT_FILE), content)
