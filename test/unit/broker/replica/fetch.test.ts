// Tests the timing and contents of long-poll fetch responses. Time is virtual, so timings are exact to the millisecond.

import { expect } from 'chai'

import { fetch, type FetchPartition, type FetchParams } from '../../../../broker/replica/fetch/fetch.ts'
import { LATEST, MAX_TIMESTAMP, lookUpOffset } from '../../../../broker/replica/fetch/list-offsets.ts'
import type { FetchOutcome } from '../../../../broker/replica/fetch/partition-read.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { baseOffset, batchBytes, lastOffset } from '../../../../src/lib/records/batch.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { emptiedBatch } from '../../../../src/lib/records/filter-batch.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { batch } from '../log/samples.ts'
import { fakeData, type FakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic } from './replica-fixture.ts'

const MIB = 1024 * 1024
const WAIT_MS = 500
const ID = { orders: '1'.repeat(32), flights: '2'.repeat(32) }

/** A broker that leads `orders-0`, `orders-1` and `flights-0`. */
class FetchFixture {
  readonly time = new FakeTime()
  readonly data: FakeData = fakeData(this.time)
  broker!: Awaited<ReturnType<typeof start>>

  async start(settings: Readonly<Record<string, string>> = {}, ...more: readonly MetadataRecord[]): Promise<this> {
    this.broker = await start(this.time, this.data, settings)
    await this.broker.apply(...topic(ID.orders, 'orders', [1], [1]), ...topic(ID.flights, 'flights', [1]), ...more)
    return this
  }

  partition(index = 0) {
    return this.broker.replicas.partition(ID.orders, index)!
  }

  logFiles(): number {
    return this.data.disk.view().filter(({ path }) => /orders-0\/.*\.log$/.test(path)).length
  }

  append(count: number, valueBytes: number, index = 0): void {
    for (let left = count; left > 0; left--) {
      expect(this.partition(index).leader!.append(batch(0, { valueBytes })).ok).to.equal(true)
    }
  }

  /** Waits until all appended records are committed. */
  async committed(): Promise<void> {
    await this.time.until('all is committed', () =>
      [0, 1].every((index) => this.partition(index).log.highWatermark === this.partition(index).log.logEndOffset)
    )
  }

  async fetch(
    partitions: readonly Partial<FetchPartition>[],
    more: Partial<FetchParams> = {}
  ): Promise<{
    readonly afterMs: number
    readonly outcomes: readonly FetchOutcome[]
  }> {
    const { broker, time } = this
    const fromMs = time.monotonicMs()
    const response = fetch(
      { ...broker.ports, replicas: broker.replicas, image: broker.image },
      {
        scope: 'leader',
        maxWaitMs: WAIT_MS,
        minBytes: 1,
        maxBytes: 8 * MIB,
        ...more,
        partitions: partitions.map((one) => ({
          topic: 'orders',
          partition: 0,
          offset: 0,
          leaderEpoch: -1,
          maxBytes: MIB,
          ...one
        }))
      },
      { principal: ANONYMOUS, signal: new AbortController().signal }
    )
    let afterMs = -1
    void response.then(() => {
      afterMs = time.monotonicMs() - fromMs
    })
    return { outcomes: await time.result(response), afterMs }
  }
}

/** Formats an outcome as its contiguous offset range, such as `0-19`, or as its error. */
function outline({ fault, parts, bytes, nextOffset }: FetchOutcome): string {
  if (fault !== undefined) return errorName(fault.code)
  let first: number | undefined
  let next: number | undefined
  let sum = 0
  for (const part of parts) {
    for (let at = 0; at < part.length; at += batchBytes(part, at)) {
      first ??= baseOffset(part, at)
      if (next !== undefined) expect(baseOffset(part, at)).to.equal(next)
      next = lastOffset(part, at) + 1
      sum += batchBytes(part, at)
    }
  }
  expect(sum).to.equal(bytes)
  if (next === undefined) return 'nothing'
  expect(next).to.equal(nextOffset)
  return `${first}-${next - 1}`
}

const config = (key: string, value: string): MetadataRecord => ({
  kind: 'config',
  scope: 'topic',
  name: ID.orders,
  key,
  value
})

describe('fetch size limits', () => {
  it('immediately returns as many batches as fit, from cache and disk and across segments', async () => {
    for (const segmentBytes of [MIB * 16, 120_000]) {
      const reading = await new FetchFixture().start({}, config('segment.bytes', String(segmentBytes)))
      reading.append(40, 50_000)
      await reading.committed()
      expect(reading.logFiles()).to.equal(segmentBytes > MIB ? 1 : 20)
      for (const [offset, expected] of [
        [0, '0-19'],
        [10, '10-29'],
        [30, '30-39']
      ] as const) {
        const minBytes = offset === 30 ? 400_000 : MIB
        const { afterMs, outcomes } = await reading.fetch([{ offset }], { minBytes })
        expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([0, expected])
      }
      await reading.broker.stop()
      // Restart the broker, so that the next fetch finds an empty cache.
      await reading.start()
      const { afterMs, outcomes } = await reading.fetch([{ offset: 3 }], { minBytes: MIB })
      expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([0, '3-22'])
      await reading.broker.stop()
    }
  })

  it('returns thousands of small batches', async () => {
    const reading = await new FetchFixture().start()
    reading.append(8_000, 100)
    await reading.committed()
    const { afterMs, outcomes } = await reading.fetch([{}], { minBytes: MIB })
    expect(afterMs).to.equal(0)
    expect(outcomes[0]!.bytes).to.be.within(MIB - 200, MIB)
    expect(outline(outcomes[0]!)).to.equal(`0-${outcomes[0]!.nextOffset - 1}`)
    await reading.broker.stop()
  })

  it('shares the response limit among partitions, and always returns the first batch', async () => {
    const reading = await new FetchFixture().start()
    for (const index of [0, 1]) reading.append(20, 50_000, index)
    await reading.committed()
    const both = [{}, { partition: 1 }]
    const limited = async (maxBytes: number) => {
      const { afterMs, outcomes } = await reading.fetch(both, { minBytes: MIB, maxBytes })
      return [afterMs, ...outcomes.map(outline)]
    }
    expect(await limited(2 * MIB)).to.deep.equal([0, '0-19', '0-19'])
    expect(await limited(1_200_000)).to.deep.equal([0, '0-19', '0-2'])
    expect(await limited(60_000)).to.deep.equal([0, '0-0', 'nothing'])
    expect(await limited(0)).to.deep.equal([0, '0-0', 'nothing'])
    const { outcomes } = await reading.fetch([{ maxBytes: 0 }, { partition: 1, maxBytes: 120_000 }])
    expect(outcomes.map(outline)).to.deep.equal(['0-0', '0-1'])
    await reading.broker.stop()
  })
})

describe('fetch waiting', () => {
  it('waits for minBytes, capped by the size limits', async () => {
    const reading = await new FetchFixture().start()
    reading.append(10, 50_000)
    await reading.committed()
    const requestDeletion = async (minBytes: number, ...partitions: readonly Partial<FetchPartition>[]) => {
      const { afterMs, outcomes } = await reading.fetch(partitions, { minBytes })
      return [afterMs, ...outcomes.map(outline)]
    }
    expect(await requestDeletion(MIB, {})).to.deep.equal([WAIT_MS, '0-9'])
    expect(await requestDeletion(MIB, { maxBytes: 200_000 })).to.deep.equal([0, '0-2'])
    expect(await requestDeletion(200_000, { maxBytes: 200_000 }, { partition: 1 })).to.deep.equal([0, '0-2', 'nothing'])
    expect(await requestDeletion(1, { offset: 10 }, { partition: 1 })).to.deep.equal([WAIT_MS, 'nothing', 'nothing'])
    expect(await requestDeletion(0, { offset: 10 })).to.deep.equal([WAIT_MS, 'nothing'])
    await reading.broker.stop()
  })

  it('returns all available records as soon as minBytes is reached', async () => {
    const reading = await new FetchFixture().start()
    reading.append(1, 50_000)
    for (const afterMs of [100, 200, 300])
      reading.time.after(afterMs, () => {
        reading.append(1, 50_000)
      })
    reading.time.after(250, () => {
      reading.append(1, 50_000, 1)
    })
    const { afterMs, outcomes } = await reading.fetch([{}, { partition: 1 }], { minBytes: 200_000 })
    expect(outcomes.map(outline)).to.deep.equal(['0-2', '0-0'])
    expect(afterMs).to.equal(250)
    await reading.broker.stop()
  })

  it('rereads earlier records only once, however often it is woken', async () => {
    const reading = await new FetchFixture().start()
    reading.append(10, 50_000)
    await reading.committed()
    const { log } = reading.partition()
    const reads: number[] = []
    const read = log.read.bind(log)
    log.read = (requested) => {
      reads.push(requested.offset)
      return read(requested)
    }
    for (let ms = 10; ms <= 100; ms += 10)
      reading.time.after(ms, () => {
        reading.append(1, 100)
      })
    const { afterMs, outcomes } = await reading.fetch([{}], { minBytes: 600_000, maxWaitMs: 200 })
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([200, '0-19'])
    expect(reads.filter((offset) => offset === 0)).to.have.length(2)
    await reading.broker.stop()
  })

  it('returns no records and no error at the limit on parked requests', async () => {
    const reading = await new FetchFixture().start({ 'max.parked.requests': '1' })
    const parked = reading.fetch([{}])
    await reading.time.settle()
    const { afterMs, outcomes } = await reading.fetch([{ partition: 1 }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([100, 'nothing'])
    expect(outcomes[0]!.highWatermark).to.equal(0)
    expect((await parked).afterMs).to.equal(WAIT_MS)
    expect(reading.broker.replicas.waiterLimit.used).to.equal(0)
    await reading.broker.stop()
  })
})

describe('fetch errors', () => {
  const gone = { topic: 'gone' }

  it('neither cuts short nor delays the wait for other topics when one topic is unknown', async () => {
    const reading = await new FetchFixture().start()
    for (const absent of [gone, { topic: 'gone', topicId: '9'.repeat(32) }, { partition: 7 }]) {
      const code = 'topicId' in absent ? 'UNKNOWN_TOPIC_ID' : 'UNKNOWN_TOPIC_OR_PARTITION'
      const idle = await reading.fetch([absent, { partition: 1 }])
      expect([idle.afterMs, ...idle.outcomes.map(outline)]).to.deep.equal([WAIT_MS, code, 'nothing'])
      const alone = await reading.fetch([absent])
      expect([alone.afterMs, ...alone.outcomes.map(outline)]).to.deep.equal([0, code])
    }
    reading.time.after(30, () => {
      reading.append(1, 10, 1)
    })
    const { afterMs, outcomes } = await reading.fetch([gone, { partition: 1 }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([30, 'UNKNOWN_TOPIC_OR_PARTITION', '0-0'])
    await reading.broker.stop()
  })

  it('reads a topic that is created during the wait', async () => {
    const reading = await new FetchFixture().start()
    const id = '3'.repeat(32)
    reading.time.after(130, () => {
      void reading.broker.apply(...topic(id, 'late', [1]))
    })
    reading.time.after(150, () => {
      reading.broker.replicas.partition(id, 0)!.leader!.append(batch(0))
    })
    const { afterMs, outcomes } = await reading.fetch([{}, { topic: 'late' }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([200, 'nothing', '0-0'])
    await reading.broker.stop()
  })

  it('responds immediately when a topic is deleted during the wait', async () => {
    const reading = await new FetchFixture().start()
    reading.time.after(40, () => {
      void reading.broker.apply({ kind: 'removeTopic', topicId: ID.orders })
    })
    const { afterMs, outcomes } = await reading.fetch([{}, { topic: 'flights' }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([40, 'UNKNOWN_TOPIC_OR_PARTITION', 'nothing'])
    await reading.broker.stop()
  })

  it('returns any other error immediately, and delays it when it repeats', async () => {
    const reading = await new FetchFixture().start()
    const beyond = { offset: 9 }
    const first = await reading.fetch([beyond, { partition: 1 }])
    expect([first.afterMs, ...first.outcomes.map(outline)]).to.deep.equal([0, 'OFFSET_OUT_OF_RANGE', 'nothing'])
    const again = await reading.fetch([{ ...beyond, previousFault: first.outcomes[0]!.fault!.code }, { partition: 1 }])
    expect([again.afterMs, ...again.outcomes.map(outline)]).to.deep.equal([100, 'OFFSET_OUT_OF_RANGE', 'nothing'])
    await reading.broker.stop()
  })

  it('returns records as soon as this broker becomes leader after a not-leader error', async () => {
    const reading = await new FetchFixture().start()
    reading.append(1, 10)
    await reading.committed()
    const lead = (leader: number, partitionEpoch: number) =>
      reading.broker.apply({
        kind: 'partitionChange',
        topicId: ID.orders,
        partition: 0,
        partitionEpoch,
        leader
      })
    await lead(2, 1)
    const {
      outcomes: [rejected]
    } = await reading.fetch([{}])
    expect(outline(rejected!)).to.equal('NOT_LEADER_OR_FOLLOWER')
    reading.time.after(20, () => {
      void lead(1, 2)
    })
    const { afterMs, outcomes } = await reading.fetch([{ previousFault: rejected!.fault!.code }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([20, '0-0'])
    await reading.broker.stop()
  })

  it('returns OFFSET_OUT_OF_RANGE when records are deleted during the read', async () => {
    const reading = await new FetchFixture().start()
    reading.append(5, 10)
    await reading.committed()
    const { log } = reading.partition()
    log.read = async ({ offset }) => {
      log.retention.deleteRecordsBefore(4)
      return { bytes: new Uint8Array(0), nextOffset: offset }
    }
    const { afterMs, outcomes } = await reading.fetch([{}])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([0, 'OFFSET_OUT_OF_RANGE'])
    await reading.broker.stop()
  })

  it('reports an internal error and fails only the affected partition', async () => {
    const reading = await new FetchFixture().start()
    reading.append(1, 10)
    reading.append(1, 10, 1)
    await reading.committed()
    const internalErrors = reading.broker.ports.captureInternalErrors()
    reading.partition().log.read = () => {
      throw new Error('boom')
    }
    const { afterMs, outcomes } = await reading.fetch([{}, { partition: 1 }])
    expect([afterMs, ...outcomes.map(outline)]).to.deep.equal([0, 'KAFKA_STORAGE_ERROR', '0-0'])
    expect(internalErrors.map(String)).to.deep.equal(['Error: boom'])
    await reading.broker.stop()
  })
})

describe('offset lookup by timestamp', () => {
  it('returns an error when the log search throws any exception', async () => {
    const reading = await new FetchFixture().start()
    const corruptBatch = batch(0, { records: 2, timestamp: 2_000 })
    corruptBatch.fill(0xff, 61)
    expect([batch(0), corruptBatch].map((bytes) => reading.partition().leader!.append(bytes).ok)).to.deep.equal([
      true,
      true
    ])
    await reading.committed()
    const requestDeletion = async (timestamp: number) => {
      const response = await lookUpOffset(reading.partition(), timestamp)
      return response.ok ? response.value.offset : errorName(response.fault.code)
    }
    expect(await requestDeletion(1_000)).to.equal(0)
    for (const timestamp of [1_500, MAX_TIMESTAMP])
      expect(await requestDeletion(timestamp)).to.equal('KAFKA_STORAGE_ERROR')
    // A read that fails with EIO is repeated, to find out whether the sector is lost.
    reading.data.disk.failNext('read', /orders-0/, 'EIO')
    expect(await requestDeletion(1_000)).to.equal(0)
    reading.data.disk.failNext('read', /orders-0/, 'EBADF')
    expect(await requestDeletion(1_000)).to.equal('KAFKA_STORAGE_ERROR')
    await reading.broker.stop()
  })
})

describe('a fetch of very many partitions', () => {
  it('yields to the event loop while it reads them', async () => {
    const { broker, time } = await new FetchFixture().start()
    const partitions = Array.from({ length: 2_500 }, (_, partition) => ({
      topic: 'unknown',
      partition,
      offset: 0,
      leaderEpoch: -1,
      maxBytes: MIB
    }))
    const events: string[] = []
    time.soon(() => {
      events.push('other work')
    })
    const response = fetch(
      { ...broker.ports, replicas: broker.replicas, image: broker.image },
      { scope: 'leader', maxWaitMs: 0, minBytes: 0, maxBytes: MIB, partitions },
      { principal: ANONYMOUS, signal: new AbortController().signal }
    )
    expect(
      await time.result(
        response.finally(() => {
          events.push('answered')
        })
      )
    ).to.have.length(2_500)
    expect(events).to.deep.equal(['other work', 'answered'])
  })
})

describe('a leader with a corrupt transaction marker', () => {
  it('does not present the records before it as the end of the partition', async () => {
    const reading = await new FetchFixture().start()
    const producer = { producerId: 3, producerEpoch: 0 }
    const before = [batch(0), batch(0, { ...producer, baseSequence: 0, transactional: true })]
    const marker = buildControlBatch({ ...producer, type: 'COMMIT', coordinatorEpoch: 0, timestamp: 1 })
    for (const bytes of [...before, marker, batch(0)]) reading.partition().leader!.append(bytes)
    await reading.committed()
    await reading.broker.stop()
    const { disk } = reading.data
    for (const { path } of disk.view()) if (/cleanshutdown|snapshot/.test(path)) await disk.remove(path)
    const file = '/data/orders-0/00000000000000000000.log'
    const stored = disk.copyOf(file)
    stored[before[0]!.length + before[1]!.length + 65]! ^= 1
    disk.put(file, stored)
    await reading.start()

    expect(await lookUpOffset(reading.partition(), LATEST)).to.have.nested.property('value.offset', 4)
    const end = await lookUpOffset(reading.partition(), LATEST, 'committed')
    expect(end.ok ? end.value.offset : errorName(end.fault.code)).to.equal('KAFKA_STORAGE_ERROR')
    const readFrom = async (offset: number) => {
      const { fault, nextOffset } = (await reading.fetch([{ offset }], { isolation: 'committed' })).outcomes[0]!
      return fault === undefined ? nextOffset : errorName(fault.code)
    }
    expect([await readFrom(0), await readFrom(1)]).to.deep.equal([1, 'KAFKA_STORAGE_ERROR'])
    const { outcomes } = await reading.fetch([{ offset: 0 }], { isolation: 'committed' })
    expect(outcomes[0]).to.include({ nextOffset: 1, lastStableOffset: 4 })
  })
})

describe('a replica that is truncating its log', () => {
  it('does not present the log start as the end of the partition', async () => {
    const reading = await new FetchFixture().start()
    const { leader, log } = reading.partition()
    for (const bytes of [batch(0), batch(0)]) leader!.append(bytes)
    await reading.committed()
    const { disk } = reading.data
    disk.syncDir = () => new Promise(() => undefined)
    void log.truncation.truncateTo(1)
    await reading.time.settle()
    expect([log.lastStableOffset, log.highWatermark]).to.deep.equal([0, 1])
    const { outcomes } = await reading.fetch([{ offset: 0 }], { isolation: 'committed' })
    expect(errorName(outcomes[0]!.fault?.code ?? 0)).to.equal('OFFSET_NOT_AVAILABLE')
  })
})

describe('a fetch that begins at batches that compaction has emptied', () => {
  it('waits for a record, and returns it whatever the size limit', async () => {
    const fixture = await new FetchFixture().start()
    for (let count = 0; count < 3; count++) fixture.partition().leader!.append(emptiedBatch(batch(0), 0))
    await fixture.committed()
    expect((await fixture.fetch([{}])).afterMs).to.equal(WAIT_MS)
    fixture.append(1, 10)
    await fixture.committed()
    const { outcomes } = await fixture.fetch([{ maxBytes: 1 }])
    expect(outcomes[0]!.nextOffset).to.equal(fixture.partition().log.logEndOffset)
    await fixture.broker.stop()
  })
})
