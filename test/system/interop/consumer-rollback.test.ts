// Rolls a topic back while Java's consumer with `group.protocol=consumer` is processing some of its records.

import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { until } from '../../support/ledger.ts'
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
  let weir: Weir | undefined
  let consumer: LineProcess | undefined
  afterEach(async () => {
    consumer?.kill()
    await weir?.close()
    nodes?.killAll()
    await nodes?.close()
  })

  /** Returns once the consumer has committed `early` and polled `held`, and a restore point has both. */
  async function start(context: Mocha.Context, brokerConfig: Readonly<Record<string, string>> = {}) {
    const java = await compileJava(`${FOLDER}/pom.xml`, `${FOLDER}/SteppedConsumer.java`)
    if ('missing' in java) return skip(context, java.missing)
    nodes = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      brokerConfig: {
        'remote.storage.url': pathToFileURL(newDir()).href,
        'offsets.topic.num.partitions': '3',
        ...brokerConfig
      },
      controllerConfig: { 'broker.session.timeout.ms': '20000' }
    })
    weir = await connect({ bootstrap: nodes.bootstrap })
    const { admin } = weir
    await admin.createTopic({ name: NAME, partitions: 1 })
    const producer = weir.producer()
    const flags = ['-Xmx128m', '-XX:TieredStopAtLevel=1', '-cp', java.classpath]
    consumer = new LineProcess('java', [...flags, 'SteppedConsumer', nodes.kafkaBootstrap.join(), NAME])
    await producer.send({ topic: NAME, value: 'early' })
    expect([await step('poll'), await step('commit')]).to.deep.equal(['early', 'ok'])
    await producer.send({ topic: NAME, value: 'held' })
    expect(await step('poll')).to.equal('held')
    const { timeMs: atMs } = await admin.backUpNow()
    return { admin, atMs }
  }
  const step = (line: 'poll' | 'commit' | 'send' | 'end' | 'abort') => consumer!.request(line, TIMEOUT_MS)
  const describeGroup = () => weir!.admin.describeGroup(NAME)
  const offset = async () => (await describeGroup()).partitions[0]!.offset

  it('moves the restored offset only by what it has polled since, although its coordinator restarts', async function () {
    const { admin, atMs } = await start(this)
    const broker = nodes!.brokers[0]!
    const restart = async () => {
      broker.expectExit()
      broker.kill('SIGTERM')
      await broker.exited
      await broker.start()
      await broker.ready()
    }
    await admin.rollbackTopic(NAME, { atMs })
    await restart()
    // The rollback waits for the next poll, so this commit is stored for the replaced topic.
    expect(await step('commit')).to.equal('ok')
    expect(await step('poll')).to.equal('held')
    await admin.waitForRestore({ topic: NAME })
    await restart()
    expect(await step('commit')).to.equal('ok')
  })

  it('leaves the restored offset alone with a transaction that is open across the rollback', async function () {
    const { admin, atMs } = await start(this)
    expect(await step('send')).to.equal('ok')
    await admin.rollbackTopic(NAME, { atMs })
    // The second transaction begins while the rollback waits for the member.
    expect([await step('end'), await step('send'), await step('poll')]).to.deep.equal(['ok', 'ok', 'held'])
    expect([await step('end'), await step('send'), await step('abort')]).to.deep.equal(['ok', 'ok', 'ok'])
    expect(await offset()).to.equal(1)
    expect([await step('send'), await step('end')]).to.deep.equal(['ok', 'ok'])
    await until(async () => ((await offset()) === 2 ? undefined : 'the offset has not moved'), TIMEOUT_MS)
  })

  it('cannot commit an old position after its session has expired, although it rejoins in the background', async function () {
    const { admin, atMs } = await start(this, { 'group.consumer.session.timeout.ms': '10000' })
    consumer!.signal('SIGSTOP')
    await admin.rollbackTopic(NAME, { atMs })
    await admin.waitForRestore({ topic: NAME })
    consumer!.signal('SIGCONT')
    await until(async () => ((await describeGroup()).members.length > 0 ? undefined : 'no member'), TIMEOUT_MS)
    // Until the consumer has its new epoch, the group itself rejects its commits.
    await sleep(2_000)
    expect([await step('commit'), await step('send')]).to.deep.equal(['CommitFailedException', 'CommitFailedException'])
    expect([await step('abort'), await offset()]).to.deep.equal(['ok', 1])
    expect([await step('poll'), await step('commit'), await offset()]).to.deep.equal(['held', 'ok', 2])
  })
})
