// Tests that a Java share consumer, a Python gRPC worker and an SDK worker share the jobs of one queue.

import { createInterface } from 'node:readline'

import { expect } from 'chai'

import { startCluster } from '../../../src/testing/cluster.ts'
import { repoPath } from '../../support/paths.ts'
import { killChild, startChild } from './child-processes.ts'
import { isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { findShareConsumer, JavaShareConsumer } from './java-share-consumer.ts'
import { installPythonStubs } from './python-stubs.ts'
import { within } from './within.ts'

const NAME = 'mixed'
const JOBS_EACH = 50
const WAIT_MS = 120_000

describe('interop: one queue of Kafka, gRPC and SDK workers', function () {
  if (!isSelected('share-groups')) return
  this.timeout(600_000)

  it("processes each job once, and hands a killed Java consumer's jobs to the others", async function () {
    const jars = await findShareConsumer()
    const installed = await installPythonStubs()
    if ('missing' in jars) return skip(this, jars.missing)
    if ('missing' in installed) return skip(this, installed.missing)
    await using cluster = await startCluster({ controllers: 1 })
    const weir = await cluster.connect()
    const set = { 'share.auto.offset.reset': 'earliest', 'share.record.lock.duration.ms': '60000' }
    await weir.admin.alterConfigs({ scope: 'group', name: NAME }, { set })
    await weir.admin.createTopic({ name: NAME, partitions: 3, replicationFactor: 3 })

    /** The jobs that each worker has processed, as `value#attempt`. */
    const done = { java: [] as string[], python: [] as string[], sdk: [] as string[] }
    using java = new JavaShareConsumer(jars.classpath, cluster.kafkaBootstrap, NAME)
    const args = ['-B', repoPath('examples/python/worker.py'), cluster.bootstrap[0]!, NAME, NAME]
    const child = startChild(installed.python, args, { env: { PYTHONPATH: installed.stubs } })
    using python = { lines: createInterface({ input: child.stdout! }), [Symbol.dispose]: () => killChild(child) }
    python.lines.on('line', (line) => {
      const [, , attempt, value] = line.split(' ')
      done.python.push(`${value}#${attempt}`)
    })
    await using worker = weir.worker({ group: NAME, topics: [NAME] }, ({ attempt, value }) => {
      done.sdk.push(`${Buffer.from(value!).toString()}#${attempt}`)
    })

    await using producer = weir.producer()
    const sent: string[] = []
    const send = () =>
      Promise.all(
        [0, 1, 2].map((partition) => {
          const value = `job-${sent.length}`
          sent.push(value)
          return producer.send({ topic: NAME, partition, value })
        })
      )
    await within(WAIT_MS, async () => {
      await send()
      const records = await java.poll(20)
      expect(await java.commit()).to.deep.equal([])
      done.java.push(...records.map(({ count, value }) => `${value}#${count}`))
      return Object.entries(done)
        .find(([, jobs]) => jobs.length < JOBS_EACH)?.[0]
        .concat(' has had too few jobs')
    })
    let held: readonly string[] = []
    await within(WAIT_MS, async () => {
      await send()
      held = (await java.poll(20)).map(({ value }) => value)
      return held.length > 0 ? undefined : 'Java holds no job'
    })
    java.kill()

    const all = () => Object.values(done).flat()
    await within(WAIT_MS, () =>
      Promise.resolve(all().length < sent.length ? `${all().length} jobs are done` : undefined)
    )
    await worker.close()
    expect(all().map((job) => job.split('#')[0])).to.have.members(sent)
    expect([...done.python, ...done.sdk]).to.include.members(held.map((value) => `${value}#2`))
    console.log(`    Java: ${done.java.length}, Python: ${done.python.length}, SDK: ${done.sdk.length}`)
  })
})
