// Tests SDK consumers in a group: partition assignment, redelivery, offset commits and coordinator failover.

import { expect } from 'chai'

import { sleep } from '../../../src/lib/base/async.ts'
import type { ConsumedRecord, GroupConsumer, GroupConsumerOptions, Weir, WeirError } from '../../../src/client/index.ts'
import { systemTimers } from '../../../src/lib/os/system.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'

const PARTITIONS = 6
const STEP_MS = 10

describe('members of a group', () => {
  let cluster: Cluster
  let weir: Weir
  let topic = ''
  let topics = 0

  before(async () => {
    cluster = await startCluster({ brokerConfig: { 'offsets.topic.num.partitions': '6' } })
    weir = await cluster.connect()
  })

  after(() => cluster.close())

  beforeEach(async () => {
    topic = `flights-${++topics}`
    await weir.admin.createTopic({ name: topic, partitions: PARTITIONS, replicationFactor: 3 })
  })

  const produce = async (from: number, to: number) => {
    const producer = weir.producer()
    await Promise.all(
      Array.from({ length: to - from }, (_, index) =>
        producer.send({ topic, partition: (from + index) % PARTITIONS, value: String(from + index) })
      )
    )
    await producer.close()
  }

  const member = (options: Partial<GroupConsumerOptions> = {}): GroupConsumer =>
    weir.consumer({ topics: [topic], group: `of-${topic}`, commitIntervalMs: 100, ...options })

  const numbers = (records: readonly ConsumedRecord[]) =>
    records.map(({ value }) => Number(Buffer.from(value!).toString())).sort((a, b) => a - b)
  const span = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index)

  async function until(what: string, holds: () => boolean): Promise<void> {
    for (let waited = 0; !holds(); waited += STEP_MS) {
      if (waited > 20_000) throw new Error(`timed out waiting until ${what}`)
      await sleep(systemTimers(), STEP_MS)
    }
  }

  /** Collects records from the consumer until it finishes or is closed. */
  function reading(consumer: GroupConsumer): { readonly records: ConsumedRecord[]; readonly ended: Promise<void> } {
    const records: ConsumedRecord[] = []
    const ended = (async () => {
      for await (const record of consumer) records.push(record)
    })()
    return { records, ended }
  }

  it("read from the start, and resume from the group's committed offsets", async () => {
    await produce(0, 60)
    const first = member({ until: 'end' })
    const { ended, records } = reading(first)
    await ended
    await first.close()
    expect(numbers(records)).to.deep.equal(span(0, 60))
    await produce(60, 90)
    const second = member({ until: 'end' })
    const later = reading(second)
    await later.ended
    await second.close()
    expect(numbers(later.records)).to.deep.equal(span(60, 90))
  })

  it('receive a record again if the processing loop threw on it', async () => {
    await produce(0, 60)
    const seen: number[] = []
    const first = member()
    const failed = await (async () => {
      for await (const record of first) {
        seen.push(...numbers([record]))
        if (seen.length === 20) throw new Error('cannot process it')
      }
    })().catch((error: unknown) => error as Error)
    expect(failed?.message).to.equal('cannot process it')
    await first.close()
    const second = member({ until: 'end' })
    const { ended, records } = reading(second)
    await ended
    await second.close()
    const [undone] = seen.slice(-1)
    expect(numbers(records)).to.deep.equal(span(0, 60).filter((one) => one === undone || !seen.includes(one)))
  })

  it('share the partitions and hand them over without losing or duplicating records', async () => {
    const members = [member(), member()]
    const reads = members.map(reading)
    await until('both have partitions', () => members.every(({ assignment }) => assignment.length === 3))
    await produce(0, 600)
    const third = member()
    members.push(third)
    reads.push(reading(third))
    await until('the third member has partitions', () => members.every(({ assignment }) => assignment.length === 2))
    await produce(600, 1_200)
    await members[0]!.close()
    await until('the remaining members have all partitions', () =>
      members.slice(1).every(({ assignment }) => assignment.length === 3)
    )
    await produce(1_200, 1_800)
    await until('all records are read', () => reads.flatMap(({ records }) => records).length >= 1_800)
    await Promise.all(members.map((one) => one.close()))
    await Promise.all(reads.map(({ ended }) => ended))
    expect(numbers(reads.flatMap(({ records }) => records))).to.deep.equal(span(0, 1_800))
    const { members: left, partitions } = await weir.admin.describeGroup(`of-${topic}`)
    expect(left).to.deep.equal([])
    expect(partitions.map(({ records }) => records)).to.deep.equal(span(0, PARTITIONS).map(() => 0))
  })

  it('keep their partitions when the coordinator is killed, and lose no committed offset', async () => {
    await produce(0, 60)
    const revoked: number[] = []
    const consumer = member({
      onRevoked: (partitions) => {
        revoked.push(partitions.length)
      }
    })
    const { ended, records } = reading(consumer)
    await until('all records are read', () => records.length === 60)
    await consumer.commit()
    const { coordinator } = await weir.admin.describeGroup(`of-${topic}`)
    await cluster.broker(coordinator).kill()
    await produce(60, 120)
    await until('the remaining records are read', () => records.length >= 120)
    await consumer.commit()
    expect(revoked).to.deep.equal([])
    expect(numbers(records)).to.deep.equal(span(0, 120))
    const { partitions } = await weir.admin.describeGroup(`of-${topic}`)
    expect(partitions.map(({ offset }) => offset)).to.deep.equal(span(0, PARTITIONS).map(() => 20))
    await consumer.close()
    await ended
    await cluster.broker(coordinator).start()
    await cluster.ready()
  })

  it('commit before returning records with at-most-once delivery', async () => {
    await produce(0, 60)
    const first = member({ delivery: 'at-most-once' })
    const seen = numbers(await first.poll(10_000))
    const { partitions } = await weir.admin.describeGroup(`of-${topic}`)
    expect(partitions.reduce((sum, { offset }) => sum + Math.max(offset, 0), 0)).to.be.at.least(seen.length)
    await first.close()
    const second = member({ until: 'end' })
    const { ended, records } = reading(second)
    await ended
    await second.close()
    expect(numbers(records).filter((one) => seen.includes(one))).to.deep.equal([])
  })

  it('commit nothing automatically with autoCommit: false', async () => {
    await produce(0, 60)
    const first = member({ autoCommit: false, until: 'end' })
    await reading(first).ended
    await first.close()
    const { partitions } = await weir.admin.describeGroup(`of-${topic}`).catch((error: unknown) => {
      expect((error as WeirError).name).to.equal('GROUP_ID_NOT_FOUND')
      return { partitions: [] }
    })
    expect(partitions).to.deep.equal([])
  })
})
