// Tests `Weir.search` and the filters of `weir consume` on a real cluster.

import { expect } from 'chai'

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { addConsume } from '../../../src/cli/commands/consume.ts'
import type {
  FoundRecord,
  OutgoingRecord,
  ProducerOptions,
  SearchOptions,
  SearchResult
} from '../../../src/client/types.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'

type Unaddressed = Omit<OutgoingRecord, 'topic'>

const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString())
const values = (records: readonly FoundRecord[]) => records.map(({ value }) => text(value))
const failureOf = (promise: Promise<unknown>) => promise.then(() => 'no error', String)

describe('searching records', () => {
  const fixture = useCluster({ brokers: 2, controllers: 1, brokerConfig: { 'log.cleaner.backoff.ms': '100' } })

  async function create(name: string, partitions = 1, configs: Record<string, string> = {}): Promise<void> {
    await fixture.weir.admin.createTopic({ name, partitions, replicationFactor: 1, configs })
    await fixture.weir.admin.waitForTopic(name, 30_000)
  }

  async function send(topic: string, records: readonly Unaddressed[], options: ProducerOptions = {}): Promise<void> {
    const producer = fixture.weir.producer(options)
    await Promise.all(records.map((record) => producer.send({ topic, ...record })))
    await producer.close()
  }

  async function pages(options: SearchOptions): Promise<SearchResult[]> {
    const results = [await fixture.weir.search(options)]
    for (let cursor = results[0]!.cursor; cursor !== undefined; cursor = results.at(-1)!.cursor) {
      results.push(await fixture.weir.search({ ...options, cursor }))
    }
    return results
  }

  const all = async (options: SearchOptions) => (await pages(options)).flatMap(({ records }) => records)
  const numbers = (records: readonly FoundRecord[]) => records.map(({ key }) => Number(text(key)))
  const COUNT = 600
  const ascending = Array.from({ length: COUNT }, (_, n) => n)
  const START_MS = Date.now()

  before(async () => {
    const random = seededRandom(1)
    await create('mixed', 5)
    // The sizes vary widely, so that a backward scan has to shrink and grow its window. Partition 4 stays empty.
    const recordOf = (n: number) => ({
      partition: random.uint32() % 4,
      timestamp: START_MS + n,
      key: String(n),
      value: JSON.stringify({ n, group: n % 7, pad: 'x'.repeat(n % 200 < 30 ? 40_000 : 10) })
    })
    await send('mixed', ascending.slice(0, 400).map(recordOf), { batchBytes: 1024 })
    await send('mixed', ascending.slice(400).map(recordOf), { compression: 'gzip' })
  })

  it('merges the partitions by timestamp in both directions, page by page', async () => {
    expect(numbers(await all({ topic: 'mixed', maxRecords: 70 }))).to.deep.equal(ascending)
    expect(numbers(await all({ topic: 'mixed', maxRecords: 70, order: 'newest' }))).to.deep.equal(
      ascending.toReversed()
    )
  })

  for (const order of ['oldest', 'newest', 'partition'] as const) {
    it(`finds every match exactly once in ${order} order, whichever limit stops it`, async () => {
      const limits = [
        ['records', { maxRecords: 9 }],
        ['records', { maxResultBytes: 60_000 }],
        ['bytes', { maxBytes: 300_000 }],
        ['time', { maxDurationMs: 1, pace: () => 2 }]
      ] as const
      for (const [reason, limit] of limits) {
        const results = await pages({ topic: 'mixed', order, filter: { where: ['group=3'] }, ...limit })
        const records = results.flatMap((result) => result.records)
        expect(numbers(records)).to.have.members(ascending.filter((n) => n % 7 === 3))
        expect(results[0]!.stoppedBy).to.equal(reason)
        expect(results.reduce((sum, { scannedOffsets }) => sum + scannedOffsets, 0)).to.equal(COUNT)
        const first = numbers(records.filter(({ partition }) => partition === 0))
        expect(first).to.deep.equal(first.toSorted((a, b) => (order === 'newest' ? b - a : a - b)))
      }
    })
  }

  for (const order of ['oldest', 'newest'] as const) {
    const expected = order === 'newest' ? ascending.toReversed() : ascending

    it(`keeps the ${order} order across pages that a limit ends`, async () => {
      const results = await pages({ topic: 'mixed', order, maxRecords: COUNT, maxBytes: 2_000_000 })
      expect(results[0]!.stoppedBy).to.equal('bytes')
      expect(results.flatMap(({ warnings = [] }) => warnings)).to.deep.equal([])
      expect(numbers(results.flatMap(({ records }) => records))).to.deep.equal(expected)
    })

    it(`warns if a limit ends a page in ${order} order before every partition is read`, async () => {
      const { records, warnings } = await fixture.weir.search({ topic: 'mixed', order, maxBytes: 1 })
      expect(records).to.have.length.above(0)
      expect(warnings!.map(({ code }) => code)).to.deep.equal(['timestamp-order'])
      expect(warnings![0]!.message).to.contain('before it read 3 partitions of mixed')
    })
  }

  it('withholds no match from a tail that a limit ends', async () => {
    await create('busy', 2)
    const { tailCursor } = await fixture.weir.search({ topic: 'busy' })
    await send('busy', [{ partition: 1, timestamp: START_MS, value: 'needle' }])
    const hay = ascending.map((n) => ({ partition: 0, timestamp: START_MS + 1 + n, value: 'x'.repeat(1000) }))
    await send('busy', hay, { batchBytes: 1024 })
    const options = { topic: 'busy', order: 'newest', filter: { text: ['needle'] }, maxBytes: 100_000 } as const
    const tail = await fixture.weir.search({ ...options, cursor: tailCursor! })
    expect([tail.stoppedBy, values(tail.records)]).to.deep.equal(['bytes', ['needle']])
    expect((await fixture.weir.search(options)).records).to.deep.equal([])
  })

  it('loses no record if timestamps are out of order', async () => {
    const random = seededRandom(2)
    await create('shuffled', 3)
    const some = ascending.slice(0, 90)
    await send(
      'shuffled',
      some.map((n) => ({ partition: n % 3, key: String(n), timestamp: START_MS + (random.uint32() % 10) }))
    )
    for (const order of ['oldest', 'newest'] as const) {
      expect(numbers(await all({ topic: 'shuffled', order, maxRecords: 7 }))).to.have.members(some)
    }
  })

  for (const [order, sign] of [
    ['newest', 1],
    ['oldest', -1]
  ] as const) {
    it(`does not let one stray timestamp push a partition off the ${order} page`, async () => {
      for (const [stray, batchBytes] of [
        [0, 1024],
        [7, 1024],
        [3, 65_536]
      ] as const) {
        const topic = `stray-${order}-${stray}`
        await create(topic, 2)
        // The page should consist of the first 20 records, which are in partition 0.
        const records = ascending.slice(0, 60).map((n) => ({
          partition: n < 20 ? 0 : 1,
          key: String(n),
          value: 'x'.repeat(600),
          timestamp: START_MS - sign * (n === stray ? 600_000 : n)
        }))
        await send(topic, order === 'newest' ? records.toReversed() : records, { batchBytes })
        const page = await fixture.weir.search({ topic, order, maxRecords: 20 })
        expect(numbers(page.records)).to.deep.equal(ascending.slice(0, 20))
        expect(page.warnings).to.equal(undefined)
      }
    })
  }

  it('warns if a backfill pushes newer records off the newest page', async () => {
    await create('backfill')
    await send(
      'backfill',
      ascending.map((n) => ({ value: '', timestamp: START_MS - (n === 2 ? 0 : 600_000) }))
    )
    const { warnings } = await fixture.weir.search({ topic: 'backfill', order: 'newest' })
    expect(warnings?.[0]?.message).to.contain('offset 2 of backfill-0')
  })

  it('searches between times, offsets and partitions', async () => {
    const range = { from: { timestamp: START_MS + 100 }, until: { timestamp: START_MS + 104 } }
    expect(numbers(await all({ topic: 'mixed', ...range, order: 'newest' }))).to.deep.equal([103, 102, 101, 100])
    const found = await all({ topic: 'mixed', partitions: [2], from: 3, until: 5 })
    expect(found.map(({ offset, partition }) => `${partition}:${offset}`)).to.deep.equal(['2:3', '2:4'])
    expect(await all({ topic: 'mixed', from: 1e9 })).to.deep.equal([])
  })

  it('counts decompressed bytes, and truncates large records', async () => {
    await create('expanding')
    const record = { value: `${'0'.repeat(900_000)}needle`, headers: { h: 'v'.repeat(500), next: 'v' } }
    await send('expanding', [record, record, record], { compression: 'zstd' })
    const options = { topic: 'expanding', filter: { text: ['needle'] }, maxBytes: 100_000, truncateBytes: 100 }
    const results = await pages(options)
    expect(results.map(({ records }) => records.length)).to.deep.equal([1, 1, 1])
    const [found] = results[0]!.records
    expect(found).to.include({ valueBytes: 900_006, keyBytes: -1, headersTruncated: true, headerCount: 2 })
    expect([found!.value!.buffer.byteLength, found!.headers.length]).to.deep.equal([100, 1])
  })

  it('tells committed, aborted and pending records apart, and shows markers on request', async () => {
    await create('tx')
    const producer = fixture.weir.producer({ transactionalId: 'search' })
    const write = (value: string, then: () => unknown) =>
      producer.transaction(async (transaction) => {
        await transaction.send({ topic: 'tx', value })
        await then()
      })
    await write('kept', () => undefined)
    await failureOf(write('dropped', () => Promise.reject(new Error('abort'))))
    await write('open', async () => {
      const found = await all({ topic: 'tx', isolation: 'read_uncommitted', markers: true })
      expect(found.map(({ marker, transaction }) => marker ?? transaction)).to.deep.equal([
        'committed',
        'commit',
        'aborted',
        'abort',
        'pending'
      ])
      expect(values(await all({ topic: 'tx', order: 'newest' }))).to.deep.equal(['kept'])
    })
    await producer.close()
  })

  it('crosses the gaps of a compacted topic in both directions', async () => {
    await create('compacted', 1, { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' })
    const overwritten = Array.from({ length: 3_000 }, () => ({ key: 'b', value: 'old' }))
    await send('compacted', [{ key: 'a', value: 'first' }, ...overwritten, { key: 'b', value: 'last' }])
    await until(async () => {
      await send('compacted', [{ key: 'roll', value: 'roll' }])
      return (await all({ topic: 'compacted', from: 1, until: 3_001, maxRecords: 5_000 })).length === 0
        ? undefined
        : 'the topic is not compacted yet'
    })
    const range = { topic: 'compacted', until: 3_002, maxRecords: 1 }
    expect(values(await all(range))).to.deep.equal(['first', 'last'])
    expect(values(await all({ ...range, order: 'newest' }))).to.deep.equal(['last', 'first'])
  })

  it('follows new records and partitions, survives a trim, and notices a re-created topic', async () => {
    const { admin } = fixture.weir
    await create('tail')
    await send('tail', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
    const first = await fixture.weir.search({ topic: 'tail', maxRecords: 1 })
    await admin.addPartitions('tail', 2)
    await send('tail', [
      { value: 'd', partition: 0 },
      { value: 'e', partition: 1 }
    ])
    const tail = await fixture.weir.search({ topic: 'tail', cursor: first.tailCursor! })
    expect(values(tail.records)).to.have.members(['d', 'e'])
    expect(await all({ topic: 'tail', cursor: tail.tailCursor! })).to.deep.equal([])
    await admin.trimPartition({ topic: 'tail', partition: 0 }, 2)
    expect(values(await all({ topic: 'tail', cursor: first.cursor! }))).to.deep.equal(['c'])
    await admin.deleteTopic('tail')
    await create('tail')
    expect(await failureOf(all({ topic: 'tail', cursor: first.cursor! }))).to.contain('deleted and re-created')
  })

  it('does no more work once it is aborted', async () => {
    const abort = new AbortController()
    let steps = 0
    const pace = () => {
      if (++steps === 2) abort.abort(new Error('canceled'))
      return 0
    }
    const search = fixture.weir.search({ topic: 'mixed', filter: { key: 'none' }, pace, signal: abort.signal })
    expect(await failureOf(search)).to.contain('the search is aborted: canceled')
    await all({ topic: 'mixed' })
    expect(steps).to.equal(2)
  })

  it('rejects invalid options', async () => {
    const invalid: readonly (readonly [object, string])[] = [
      [{ cursor: 'x' }, 'invalid search cursor'],
      [{ cursor: `${'0'.repeat(32)}~0:5-1` }, 'invalid search cursor'],
      [{ partitions: [5] }, 'has partitions 0 to 4'],
      [{ maxRecords: 0 }, 'maxRecords=0'],
      [{ order: 'latest' }, "'oldest' or 'newest'"],
      [{ filter: { text: 'a' } }, 'options.filter.text']
    ]
    for (const [options, message] of invalid) {
      expect(await failureOf(fixture.weir.search({ topic: 'mixed', ...options }))).to.contain(message)
    }
  })

  describe('with `weir consume`', () => {
    const consume = (...args: string[]) =>
      run([addConsume], ['consume', ...args, '--print', '%k', '-D', ' '], {
        io: { connect: () => fixture.cluster.connect() }
      })

    it('prints the records that match every filter', async () => {
      const printed = async (...args: string[]) => (await consume('mixed', '--until', 'end', ...args)).out
      expect(await printed('--key', '17')).to.equal('17 ')
      expect(await printed('--where', 'group=3', '--where', 'n>590', '--grep', 'PAD', '-i')).to.match(/^(59[18] ){2}$/)
      expect(await printed('--where', 'group=3', '--max', '4')).to.match(/^(\d+ ){4}$/)
      expect(await consume('mixed', '--until', 'end', '--grep', 'PAD')).to.include({
        code: 0,
        out: '',
        err: `no match in ${COUNT} records\n`
      })
    })

    it('commits the skipped records of a group, but nothing after the last match of --max', async () => {
      await create('grouped')
      await send(
        'grouped',
        ['no', 'yes', 'no', 'yes'].map((value, n) => ({ key: String(n), value }))
      )
      const args = ['grouped', '--group', 'g', '--until', 'end']
      const first = await consume(...args, '--grep', 'yes', '--max', '1')
      expect(first.out).to.equal('1 ')
      expect(first.err).to.contain('also commits')
      expect((await consume(...args)).out).to.equal('2 3 ')
    })

    it('rejects invalid filters before it connects', async () => {
      for (const args of [['--where', 'a'], ['--grep', ''], ['-i'], ['--key', 'a', '--key', 'b']]) {
        expect((await run([addConsume], ['consume', 'mixed', ...args])).code).to.equal(2)
      }
    })
  })

  it('searches the other partitions if one has no leader', async () => {
    const { partitions } = await fixture.weir.admin.describeTopic('mixed')
    const lost = partitions.filter(({ leader }) => leader === 2).map(({ partition }) => partition)
    const { cursor } = await fixture.weir.search({ topic: 'mixed', maxRecords: 1 })
    await fixture.cluster.broker(2).stop()
    const fresh = await fixture.weir.search({ topic: 'mixed', maxRecords: COUNT })
    expect(fresh.unavailablePartitions).to.deep.equal(lost)
    const partial = await fixture.weir.search({ topic: 'mixed', maxRecords: COUNT, cursor: cursor! })
    expect(partial.stoppedBy).to.equal('unavailable')
    await fixture.cluster.broker(2).start()
    await fixture.weir.admin.waitForTopic('mixed', 30_000)
    const rest = await all({ topic: 'mixed', maxRecords: COUNT, cursor: partial.cursor! })
    expect(numbers([...partial.records, ...rest])).to.have.members(ascending.slice(1))
  })
})
