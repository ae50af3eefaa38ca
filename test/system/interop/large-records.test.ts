// Tests single records at the hard limit of a batch, on three broker processes, with kcat and the SDK.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { PRODUCED_BATCH_BYTES_MAX } from '../../../src/lib/base/size-limits.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { kcat, skipWithoutKcat } from './kcat.ts'

const REQUEST_BYTES = 100 * 1024 * 1024
const HEADROOM_BYTES = 1024

describe('interop: large records', () => {
  if (!isSelected('large-records')) return
  const newDir = scratch('interop-large-records')
  const topic = 'large'
  let cluster: LocalCluster | undefined
  let weir: Weir | undefined

  before(function () {
    skipWithoutKcat(this)
  })
  afterEach(async () => {
    await weir?.close()
    cluster?.killAll()
    await cluster?.close()
  })

  async function start(settings: Readonly<Record<string, string>> = {}): Promise<void> {
    const brokerConfig = { 'message.max.bytes': String(REQUEST_BYTES), ...settings }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', brokerConfig })
    weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: topic, assignment: [[1, 2, 3]], configs: { 'min.insync.replicas': '3' } })
  }

  const largestValue = () => randomBytes((PRODUCED_BATCH_BYTES_MAX - HEADROOM_BYTES) / 2).toString('hex')

  function produceWithKcat(value: string) {
    const file = join(newDir(), 'value')
    writeFileSync(file, value)
    return kcat(cluster!.kafkaBootstrap.join(), '-P', '-t', topic, '-X', `message.max.bytes=${REQUEST_BYTES}`, file)
  }

  async function expectStored(value: string): Promise<void> {
    const { out, err } = await kcat(cluster!.kafkaBootstrap.join(), '-C', '-t', topic, '-c', '1', '-f', '%s')
    expect(out === value, `kcat read ${out.length} bytes: ${err}`).to.equal(true)
    await using consumer = weir!.consumer({ topics: [topic], from: 'start' })
    for await (const record of consumer) {
      expect(Buffer.from(value).equals(record.value!), 'the SDK read the value').to.equal(true)
      return
    }
    expect.fail('the SDK read nothing')
  }

  it('replicates 64 MiB from kcat, and rejects 100 MiB with an error', async () => {
    await start()
    const rejected = await produceWithKcat('x'.repeat(REQUEST_BYTES - HEADROOM_BYTES))
    expect(rejected.err).to.include('Broker: Message size too large')
    const value = largestValue()
    const { code, err } = await produceWithKcat(value)
    expect(code, err).to.equal(0)
    await expectStored(value)
  })

  it('replicates 64 MiB from the SDK with a higher max.request.bytes', async () => {
    await start({ 'max.request.bytes': String(REQUEST_BYTES) })
    const value = largestValue()
    await weir!.producer({ maxBufferedBytes: REQUEST_BYTES }).send({ topic, value: Buffer.from(value) })
    await expectStored(value)
  })
})
