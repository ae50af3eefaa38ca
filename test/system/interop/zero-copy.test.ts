// Tests that a broker process serves the Java consumer with sendfile, unless fetch.zero.copy is off.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { tmpdir } from 'node:os'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { expectsZeroCopy } from '../../support/zero-copy.ts'
import { isSelected, java } from './clients.ts'
import { skip } from './external-program.ts'

const RECORDS = 300
const VALUE_BYTES = 10_000

describe('interop: zero-copy reads', function () {
  if (!isSelected('zero-copy')) return
  this.timeout(600_000)

  for (const isOff of [false, true]) {
    it(isOff ? 'can be turned off' : 'serve the Java consumer by default', async function () {
      if (!expectsZeroCopy(tmpdir())) return this.skip()
      const found = await java('java').find()
      if ('missing' in found) return skip(this, found.missing)
      const brokerConfig = isOff ? { 'fetch.zero.copy': 'off' } : {}
      const cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', brokerConfig })
      const { http, kafka } = cluster.brokers[0]!
      const client = found.start(kafka)
      try {
        const topic = 'events'
        const values = Array.from({ length: RECORDS }, () => randomBytes(VALUE_BYTES).toString('base64'))
        await client.create(topic, 1, 1)
        await client.produce({
          topic,
          records: values.map((value) => ({ key: null, value, headers: [], time: Date.now() }))
        })
        const read = await client.read({ topic, from: 0, count: RECORDS, waitMs: 80_000 })
        expect(read.filter(({ value }, index) => value === values[index]).length).to.equal(RECORDS)
        const metrics = await (await fetch(`http://${http}/metrics`)).text()
        const sent = Number(/^weir_fetched_zero_copy_bytes_total (\d+)/m.exec(metrics)![1])
        if (isOff) expect(sent).to.equal(0)
        else expect(sent).to.be.above((RECORDS * VALUE_BYTES) / 2)
      } finally {
        client.kill()
        cluster.killAll()
        await cluster.close()
      }
    })
  }
})
