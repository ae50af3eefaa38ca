// Rolls a topic back while Java's consumer with `group.protocol=consumer` is processing some of its records.

import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { compileJava } from './jars.ts'
import { LineProcess } from './line-process.ts'

const NAME = 'orders'
const FOLDER = 'test/system/interop/clients/java'
const TIMEOUT_MS = 120_000

describe("interop: Java's consumer during a rollback", function () {
  if (!isSelected('java')) return
  this.timeout(300_000)
  const newDir = scratch('consumer-rollback')

  let nodes: LocalCluster | undefined
  let consumer: LineProcess | undefined
  afterEach(async () => {
    consumer?.kill()
    nodes?.killAll()
    await nodes?.close()
  })

  it('moves the restored offset only by what it has polled since, although its coordinator restarts', async function () {
    const java = await compileJava(`${FOLDER}/pom.xml`, `${FOLDER}/SteppedConsumer.java`)
    if ('missing' in java) return skip(this, java.missing)
    nodes = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      brokerConfig: { 'remote.storage.url': pathToFileURL(newDir()).href, 'offsets.topic.num.partitions': '3' },
      controllerConfig: { 'broker.session.timeout.ms': '20000' }
    })
    const broker = nodes.brokers[0]!
    const restart = async () => {
      broker.expectExit()
      broker.kill('SIGTERM')
      await broker.exited
      await broker.start()
      await broker.ready()
    }
    await using weir = await connect({ bootstrap: nodes.bootstrap })
    const { admin } = weir
    await admin.createTopic({ name: NAME, partitions: 1 })
    const producer = weir.producer()
    const flags = ['-Xmx128m', '-XX:TieredStopAtLevel=1', '-cp', java.classpath]
    consumer = new LineProcess('java', [...flags, 'SteppedConsumer', nodes.kafkaBootstrap.join(), NAME])
    const step = (line: 'poll' | 'commit') => consumer!.request(line, TIMEOUT_MS)

    await producer.send({ topic: NAME, value: 'early' })
    expect([await step('poll'), await step('commit')]).to.deep.equal(['early', 'ok'])
    await producer.send({ topic: NAME, value: 'held' })
    expect(await step('poll')).to.equal('held')
    const { timeMs: atMs } = await admin.backUpNow()
    await admin.rollbackTopic(NAME, { atMs })
    await restart()
    // The rollback waits for the next poll, so this commit is stored for the replaced topic.
    expect(await step('commit')).to.equal('ok')
    expect(await step('poll')).to.equal('held')
    await admin.waitForRestore({ topic: NAME })
    await restart()
    expect(await step('commit')).to.equal('ok')
  })
})
