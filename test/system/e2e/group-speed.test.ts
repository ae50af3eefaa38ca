// Measures how long the first group of a new cluster waits for a record, and how long it takes to reassign the
// partitions of a killed member. The nodes run as separate processes, as with `weir up`. The killed member is also a
// separate process.

import { expect } from 'chai'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'

import { sleep } from '../../../src/lib/base/async.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { systemTimers } from '../../../src/lib/os/system.ts'
import { builtPath } from '../../support/paths.ts'

const TOPIC = 'flights'
const PARTITIONS = 6
/** The targets on an idle machine are 400 ms and 300 ms. These limits are looser because tests run on busy machines. */
const FIRST_RECORD_MS_MAX = 10_000
const TAKEOVER_MS_MAX = 5_000
const WAIT_MS = 30_000
const POLL_MS = 2

describe('consumer group latency', () => {
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free' })
    weir = await connect({ bootstrap: cluster.brokers.map(({ grpc }) => grpc) })
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3 })
    const producer = weir.producer()
    await Promise.all(
      Array.from({ length: PARTITIONS }, (_, partition) =>
        producer.send({ topic: TOPIC, partition, value: String(partition) })
      )
    )
  })

  after(async () => {
    await weir?.close()
    await cluster?.close()
  })

  it('delivers the first record promptly to the first group of a cluster', async () => {
    const startMs = performance.now()
    const consumer = weir.consumer({ topics: [TOPIC], group: 'first' })
    const records = await consumer.poll(WAIT_MS)
    const tookMs = performance.now() - startMs
    await consumer.close()
    console.log(`    first record after ${tookMs.toFixed(0)} ms`)
    expect(records.length).to.be.greaterThan(0)
    expect(tookMs).to.be.lessThan(FIRST_RECORD_MS_MAX)
  })

  it('reassigns the partitions of a member promptly after kill -9', async () => {
    const consumer = weir.consumer({ topics: [TOPIC], group: 'pair' })
    const reading = (async () => {
      for await (const _ of consumer) {
        /* only the assignment matters, not the records */
      }
    })()
    await until(() => consumer.assignment.length === PARTITIONS)
    const other = member('pair')
    const ended = once(other, 'close')
    await until(() => consumer.assignment.length === PARTITIONS / 2)
    const startMs = performance.now()
    other.kill('SIGKILL')
    await until(() => consumer.assignment.length === PARTITIONS)
    const tookMs = performance.now() - startMs
    await ended
    await consumer.close()
    await reading
    console.log(`    partitions taken over after ${tookMs.toFixed(0)} ms`)
    expect(tookMs).to.be.lessThan(TAKEOVER_MS_MAX)
  })

  async function until(holds: () => boolean): Promise<void> {
    const startMs = performance.now()
    while (!holds()) {
      if (performance.now() - startMs > WAIT_MS) throw new Error(`timed out waiting for ${String(holds)}`)
      await sleep(systemTimers(), POLL_MS)
    }
  }

  function member(group: string): ChildProcess {
    return spawn(
      process.execPath,
      [
        builtPath('src/cli/main.ts'),
        'consume',
        TOPIC,
        '--group',
        group,
        '--bootstrap',
        cluster.brokers[0]!.grpc,
        '--timeout',
        '30s'
      ],
      { stdio: 'ignore', timeout: 2 * WAIT_MS }
    )
  }
})
