// Tests the memory of a broker process whose franz-go consumers fetch history and stop reading.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { buildGo } from './installed.ts'
import { LineProcess } from './line-process.ts'

const CONSUMERS = 200
const PARTITIONS = 12
const RECORD_BYTES = 900_000
/** The oldest records must have left the tail cache, whose buffers all responses share. */
const HISTORY_RECORDS = 5 * PARTITIONS
const BUDGET_MIB = 256
/** The memory outside the budget: the runtime, and buffers that await garbage collection. */
const OVERHEAD_MIB = 256

describe('interop: stalled consumers', function () {
  if (!isSelected('stalled-consumers')) return
  this.timeout(600_000)

  it(`${CONSUMERS} franz-go consumers neither exhaust the memory nor starve a healthy client`, async function () {
    if (process.platform !== 'linux') return skip(this, 'the peak memory is read from /proc')
    const built = await buildGo('test/system/interop/clients/franz-go-stalled')
    if ('missing' in built) return skip(this, built.missing)
    const found = await CLIENTS.find(({ name }) => name === 'franz-go')!.find()
    if ('missing' in found) return skip(this, found.missing)
    const brokerConfig = { 'memory.budget.bytes': String(BUDGET_MIB * 1024 * 1024) }
    const cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', brokerConfig })
    const { kafka, pid } = cluster.brokers[0]!
    const topic = 'history'
    const healthy = found.start(kafka)
    const stalled = new LineProcess(join(built.directory, 'program'), [kafka, topic, String(CONSUMERS)])
    try {
      const value = randomBytes(RECORD_BYTES).toString('base64')
      const records = [{ key: null, value, headers: [], time: Date.now() }]
      await healthy.create(topic, PARTITIONS, 1)
      for (let index = 0; index < HISTORY_RECORDS; index++)
        await healthy.produce({ topic, partition: index % PARTITIONS, records })
      expect(await stalled.request('', 300_000)).to.equal('stalled')

      const count = (await healthy.produce({ topic, records }))! + 1
      const read = await healthy.read({ topic, from: 0, count, waitMs: 80_000 })
      expect(read.filter((record) => record.value === value).length).to.equal(count)
      const peakKib = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])
      expect(peakKib / 1024, 'peak RSS in MiB').to.be.below(BUDGET_MIB + OVERHEAD_MIB)
    } finally {
      stalled.kill()
      healthy.kill()
      cluster.killAll()
      await cluster.close()
    }
  })
})
