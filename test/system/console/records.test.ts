// Tests the routes that search, download and produce records, and the limits on the work that they do.

import { expect } from 'chai'

import { addProduce } from '../../../src/cli/commands/produce.ts'
import { formatRecordLine } from '../../../src/cli/records/record-json.ts'
import type { OutgoingRecord, SearchOptions, SearchResult, Weir } from '../../../src/client/types.ts'
import type { ListedRecord, SearchRequest, SearchResponse } from '../../../src/web/console/api/records.ts'
import type { ConsoleEnv } from '../../../src/web/console/server/context.ts'
import { exportRecords } from '../../../src/web/console/server/records/record-export.ts'
import { SEARCHES_MAX, SearchPacer } from '../../../src/web/console/server/records/search-throttle.ts'
import { recordRoutes } from '../../../src/web/console/server/routes/records.ts'
import type { ApiError } from '../../../src/web/http/server/api-error.ts'
import { Hono } from '../../../src/web/http/server/hono-package.ts'
import { until } from '../../support/ledger.ts'
import { FakeWeir, run } from '../../unit/src/cli/fake-process.ts'
import type { ConsoleClient } from './console-client.ts'
import { consoleCluster, type ConsoleCluster } from './console-cluster.ts'

/** The emoji straddles the boundary between two pieces of an export. */
const LARGE_TEXT = `${'x'.repeat(3 * 64 * 1024 - 1)}😀"\n${'y'.repeat(400_000)}`
const LARGE_BINARY = Buffer.alloc(500_001, Uint8Array.of(0xff, 0, 7))
const ODD_RECORDS: readonly Omit<OutgoingRecord, 'topic'>[] = [
  { partition: 0, key: null, value: '{"id":9007199254740993}' },
  { partition: 0, key: 'gone', value: null },
  { partition: 0, key: '', value: '\uFEFF' },
  { partition: 0, key: Uint8Array.of(0xc3), value: LARGE_TEXT },
  {
    partition: 1,
    value: LARGE_BINARY,
    headers: [
      { key: 'h', value: 'one' },
      { key: 'h', value: Uint8Array.of(0xfe) },
      { key: '', value: null }
    ]
  }
]

describe('the record routes', () => {
  let fixture: ConsoleCluster
  let client: ConsoleClient
  let topicId: string
  /** Continues after a step that ran out of time, as the console's page does. */
  const search = async (request: Partial<SearchRequest>): Promise<readonly ListedRecord[]> => {
    const { cursor, records, stoppedBy } = await client.post<SearchResponse>('records/search', {
      topic: 'odd',
      ...request
    })
    return stoppedBy === 'time' ? [...records, ...(await search({ ...request, cursor }))] : records
  }
  const read = async (topic: string) => (await fixture.weir.search({ topic, order: 'partition' })).records

  before(async () => {
    fixture = await consoleCluster({ topics: ['odd', 'copy', 'new'].map((name) => ({ name, partitions: 2 })) })
    client = fixture.client()
    const producer = fixture.weir.producer({ compression: 'lz4' })
    for (const record of ODD_RECORDS) await producer.send({ topic: 'odd', ...record })
    await producer.close()
    topicId = (await fixture.weir.admin.describeTopic('odd')).topicId
  })
  after(() => fixture.close())

  it('lists the beginning of large records, and returns more or all of one on request', async () => {
    const records = await search({ partition: 0, offset: 3 })
    const location = `topic=odd&topicId=${topicId}&partition=0&offset=3`
    const detail = await client.get<ListedRecord>(`records/record?${location}`)
    expect(
      [...records, detail].map(({ truncated, value }) => [atob(value!.base64).length, value!.size, truncated])
    ).to.deep.equal([
      [2048, Buffer.byteLength(LARGE_TEXT), true],
      [128 * 1024, Buffer.byteLength(LARGE_TEXT), true]
    ])
    const whole = await client.request('GET', `records/bytes?${location}&part=value`)
    expect(whole.bytes.equals(Buffer.from(LARGE_TEXT))).to.equal(true)
    expect(whole.headers['content-disposition']).to.equal('attachment; filename="odd-0-3-value.bin"')
  })

  it('filters beyond the listed part of a value, and by exact int64', async () => {
    const offsets = async (filter: Partial<SearchRequest>) => (await search(filter)).map(({ offset }) => offset)
    expect(await offsets({ text: '😀' })).to.deep.equal([3])
    expect(await offsets({ key: '' })).to.deep.equal([2])
    expect(await offsets({ where: 'id=9007199254740993 && id>9007199254740992' })).to.deep.equal([0])
    expect(await offsets({ where: 'id=9007199254740992' })).to.deep.equal([])
  })

  it('downloads what `weir consume` prints and `weir produce` reads back', async () => {
    const { bytes, headers } = await client.request('GET', 'records/export?topic=odd')
    expect(headers['content-disposition']).to.equal('attachment; filename="odd.jsonl"')
    const lines = (await read('odd')).map((record) => `${formatRecordLine(record)}\n`)
    expect(bytes.toString() === lines.join('')).to.equal(true)
    const io = { connect: () => fixture.cluster.connect() }
    expect((await run([addProduce], ['produce', 'copy', '--jsonl'], { input: bytes, io })).code).to.equal(0)
    const copied = (await read('copy')).map((record) => `${formatRecordLine({ ...record, topic: 'odd' })}\n`)
    expect(copied.join('') === lines.join('')).to.equal(true)
    const part = await client.request('GET', `records/export?topic=odd&topicId=${topicId}&ranges=0:1-3`)
    expect(part.bytes.toString()).to.equal(lines.slice(1, 3).join(''))
  })

  it('produces a tombstone with repeated headers', async () => {
    const headers = [
      { key: 'h', value: 'é' },
      { key: 'h', value: null }
    ]
    const written = await client.post('records', { topic: 'new', partition: 1, key: 'k', value: null, headers })
    expect(written).to.deep.equal({ partition: 1, offset: 0 })
    expect(JSON.parse(formatRecordLine((await read('new'))[0]!))).to.deep.include({ key: 'k', value: null, headers })
  })

  it('rejects invalid requests with the cause', async () => {
    const requests: readonly (readonly [string, object | undefined, number, string])[] = [
      ['records/search', { topic: 'odd', where: 'id' }, 400, 'expected FIELD=VALUE'],
      ['records/search', { topic: 'odd', cursor: '../' }, 400, 'invalid search cursor'],
      ['records/search', { topic: 'odd', limit: 501 }, 400, 'limit'],
      ['records/search', { topic: 'odd', offset: 1, timestamp: 1 }, 400, 'mutually exclusive'],
      ['records/search', { topic: 'odd', partition: 2 }, 404, 'has partitions 0 to 1'],
      ['records/search', { topic: 'new', cursor: `${topicId}~0:0-1` }, 404, 're-created'],
      ['records/export?topic=odd&where=id', undefined, 400, 'expected FIELD=VALUE'],
      [`records/record?topic=odd&topicId=${topicId}&partition=0&offset=99`, undefined, 404, 'no record at offset 99'],
      ['records', { topic: 'new', key: null, value: '\ud800' }, 400, 'unpaired surrogate'],
      ['records', { topic: 'new', key: null, value: 'x'.repeat(2_000_000) }, 413, 'max.message.bytes']
    ]
    for (const [path, body, status, message] of requests) {
      const reply = await client.request(body === undefined ? 'GET' : 'POST', path, { body })
      expect(reply.error?.message, path).to.contain(message)
      expect(reply.status, message).to.equal(status)
    }
  })
})

describe('the limits of searches in the console', () => {
  it('bounds each search, rejects one too many, and aborts one whose request is canceled', async () => {
    const running: SearchOptions[] = []
    const weir = {
      search: (options: SearchOptions) => {
        running.push(options)
        return new Promise((_, reject) => options.signal!.addEventListener('abort', () => reject(new Error('aborted'))))
      }
    }
    const requests: AbortController[] = []
    const app = new Hono<ConsoleEnv>()
      .use((c, next) => {
        requests.push(new AbortController())
        c.set('signal', requests.at(-1)!.signal)
        c.set('weir', weir as unknown as Weir)
        return next()
      })
      .route('/', recordRoutes)
      .onError((error, c) => c.body(null, (error as Partial<ApiError>).status ?? 500))
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"topic":"t"}' }
    const start = async (count: number) => {
      while (running.length < count) {
        const before = running.length
        void app.request('/records/search', init, {})
        await until(() => Promise.resolve(running.length > before ? undefined : 'the search has not started'))
      }
    }
    await start(SEARCHES_MAX)
    expect(running[0]).to.include({ maxBytes: 64 * 1024 * 1024, maxDurationMs: 1_000 })
    expect((await app.request('/records/search', init, {})).status).to.equal(429)
    requests[0]!.abort()
    expect(running.map(({ signal }) => signal!.aborted)).to.deep.equal([true, false, false, false])
    await start(SEARCHES_MAX + 1)
    for (const request of requests) request.abort()
  })

  it('lets all searches together work for a quarter of the time, after a short burst', () => {
    for (const searches of [1, 4]) {
      const pacer = new SearchPacer()
      const readyMs = Array.from({ length: searches }, () => 0)
      let workMs = 0
      for (let nowMs = 0; nowMs < 10_000; nowMs = Math.min(...readyMs)) {
        const pauseMs = pacer.pauseAfter(2, nowMs + 2)
        if (workMs < 80) expect(pauseMs).to.equal(0)
        workMs += 2
        readyMs[readyMs.indexOf(nowMs)] = nowMs + 2 + pauseMs
      }
      expect(workMs).to.be.within(2_500, 2_650)
    }
  })

  it('adds a line to a download only for an omission that its file name does not report', async () => {
    const page = { records: [], scannedBytes: 0, stoppedBy: 'end', unavailablePartitions: [] }
    const warnings = [{ code: 'incomparable-value', message: 'cannot compare' }]
    const download = async (start: object) => {
      let text = ''
      await exportRecords({
        clock: { monotonicMs: () => 0 },
        first: { ...page, ...start, cursor: 'more' } as unknown as SearchResult,
        next: () => Promise.resolve({ ...page, warnings } as unknown as SearchResult),
        write: async (piece) => void (text += piece)
      })
      return text.trim()
    }
    expect(await download({ warnings })).to.equal('')
    expect(JSON.parse(await download({})))
      .to.have.nested.property('error.message')
      .that.contains('cannot compare')
  })

  it('ends an incomplete download with an error that `weir produce` reports', async () => {
    const page = { records: [], cursor: 'more', scannedBytes: 0, stoppedBy: 'time', unavailablePartitions: [] }
    const cases = [
      [{ scannedBytes: 2 ** 28 }, 0, 'at most 1073741824 bytes'],
      [{}, 100_000, 'run for 600000 ms'],
      [{ stoppedBy: 'unavailable', unavailablePartitions: [3] }, 0, 'partition 3 had no leader']
    ] as const
    for (const [change, stepMs, message] of cases) {
      const first = { ...page, ...change } as unknown as SearchResult
      let text = ''
      let nowMs = 0
      await exportRecords({
        clock: { monotonicMs: () => (nowMs += stepMs) },
        first,
        next: () => Promise.resolve(first),
        write: async (piece) => void (text += piece)
      })
      const ran = await run([addProduce], ['produce', 't', '--jsonl'], { input: text, weir: new FakeWeir() })
      expect(ran.err).to.contain('the download is incomplete').and.contain(message)
    }
  })
})
