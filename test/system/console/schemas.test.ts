// Tests the console's routes for schemas and decoded records: results, permissions, caches and an external registry.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'

import { formatDecodedLine } from '../../../src/cli/records/record-json.ts'
import { externalRegistry } from '../../../src/client/schema/external-registry.ts'
import { createDecoder } from '../../../src/client/schema/record-decoder.ts'
import type { JobRow, JobRows } from '../../../src/web/console/api/queues.ts'
import type { ListedRecord, SearchRequest, SearchResponse } from '../../../src/web/console/api/records.ts'
import type { Page } from '../../../src/web/console/api/responses.ts'
import type { VersionRow } from '../../../src/web/console/api/schemas.ts'
import type { ConsoleEnv } from '../../../src/web/console/server/context.ts'
import { scanPage } from '../../../src/web/console/server/paging.ts'
import { BUILTIN_AGE_MS, Decoders, DECODERS_MAX } from '../../../src/web/console/server/records/decoders.ts'
import { schemaRoutes } from '../../../src/web/console/server/routes/schemas.ts'
import { Hono } from '../../../src/web/http/server/hono-package.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { range, TestQueue } from '../features/queue/test-queue.ts'
import type { ConsoleClient } from './console-client.ts'
import { consoleCluster, passwordOf, secureConsoleCluster, type SecureConsoleCluster } from './console-cluster.ts'
import { BIG_ID, orderJson, registerOrders, UNKNOWN_SCHEMA } from './schema-samples.ts'

const LONG = `${'é'.repeat(3_000)} the end`
/** Each user may read the topic and the queue, and has the operation of its name on the subject. */
const USERS = ['NONE', 'DESCRIBE', 'READ', 'DESCRIBE_CONFIGS'] as const
/** The status of each route, in the order of USERS. */
const PERMISSIONS = {
  '/schemas/registry': [200, 200, 200, 200],
  '/schemas': [200, 200, 200, 200],
  '/schemas/versions': [403, 200, 200, 403],
  '/schemas/version': [403, 403, 200, 403],
  '/schemas/settings': [403, 403, 403, 200]
}

function search(client: ConsoleClient, request: Partial<SearchRequest> = {}): Promise<SearchResponse> {
  return client.post('records/search', { topic: 'orders', decode: true, ...request })
}

describe("the console's schemas and decoded records @slow", () => {
  let fixture: SecureConsoleCluster
  let admin: ConsoleClient
  let order: Awaited<ReturnType<typeof registerOrders>>
  let topicId: string
  const clients = new Map<string, ConsoleClient>()
  const at = (offset: number) => `topic=orders&topicId=${topicId}&id=work&partition=0&offset=${offset}`
  const textOf = async (client: ConsoleClient, path: string) => {
    const { bytes, status } = await client.request('GET', path)
    expect(status, path).to.equal(200)
    return bytes.toString()
  }
  const subjects = async (client: ConsoleClient, query: string) =>
    (await client.get<Page<VersionRow>>(`schemas?${query}`)).items.map(({ subject }) => subject)

  before(async () => {
    fixture = await secureConsoleCluster()
    const { weir } = fixture
    await new TestQueue(weir, 'work', 'orders').create()
    await weir.admin.resetQueue('work', 'start', { partitions: [{ topic: 'orders' }], execute: true })
    order = await registerOrders(weir)
    for (const subject of ['orders-eu-value', 'old']) await weir.schemas.register(subject, { schema: '"string"' })
    await weir.schemas.deleteSubject('old')
    const producer = weir.producer()
    const { topic, value } = order('in a header')
    for (const record of [
      order('first'),
      order(LONG),
      { topic, value: UNKNOWN_SCHEMA },
      { topic, value: 'plain' },
      { topic, value: value.subarray(5), headers: { __value_schema_id: value.subarray(0, 5) } },
      { ...order(''), value: null }
    ]) {
      await producer.send(record)
    }
    for (const user of USERS) {
      const principal = `User:${user}`
      await weir.admin.addAcls([
        { principal, resourceType: 'TOPIC', resourceName: 'orders', operation: 'READ' },
        { principal, resourceType: 'GROUP', resourceName: 'work', operation: 'READ' },
        ...(user === 'NONE'
          ? []
          : [{ principal, resourceType: 'SUBJECT', resourceName: 'orders-value', operation: user } as const])
      ])
      clients.set(user, await fixture.logIn(user))
    }
    admin = await fixture.logIn('admin')
    topicId = (await search(admin)).topicId
  })
  after(() => fixture.close())

  const contentPaths = () => [
    `records/record?${at(0)}`,
    `records/bytes?${at(0)}&part=value`,
    'records/export?topic=orders',
    `queue/job?${at(0)}`,
    'queue/jobs?id=work&state=ready'
  ]

  it('decodes only on request', async () => {
    expect(JSON.stringify(await search(admin, { decode: undefined }))).not.to.contain('decoded')
    for (const path of contentPaths()) {
      expect(await textOf(admin, path), path).not.to.match(/decoded|note|valueError/)
      expect(await textOf(admin, `${path}&decode=true`), path).to.contain(BIG_ID)
    }
  })

  it('searches exact numbers, decoded keys and plain records', async () => {
    const offsets = async (request: Partial<SearchRequest>) =>
      (await search(admin, request)).records.map(({ offset }) => offset)
    expect(await offsets({ where: `id=${BIG_ID}` })).to.deep.equal([0, 1, 4])
    expect(await offsets({ where: `id=${Number(BIG_ID)}` })).to.deep.equal([])
    expect(await offsets({ key: 'eu' })).to.deep.equal([0, 1, 5])
    expect(await offsets({ text: 'plain' })).to.deep.equal([3])
  })

  it('decodes a whole record or job before it truncates it', async () => {
    const { items } = await admin.get<JobRows>('queue/jobs?id=work&state=ready&decode=true')
    for (const listed of [(await search(admin)).records[1]!, items[1]!.content!]) {
      expect(listed.truncated).to.equal(true)
      expect(listed.value!.decoded).to.include({ jsonBytes: Buffer.byteLength(orderJson(LONG)) })
    }
    const job = await admin.get<JobRow>(`queue/job?${at(1)}&decode=true`)
    for (const whole of [await admin.get<ListedRecord>(`records/record?${at(1)}&decode=true`), job.content!]) {
      expect(whole.value!.decoded).to.include({ json: orderJson(LONG) })
    }
  })

  it('downloads the lines that `weir consume --decode` prints', async () => {
    const decoder = createDecoder(fixture.weir.schemas, { checkIntegers: true })
    const { records } = await fixture.weir.search({ topic: 'orders' })
    const lines = await Promise.all(
      records.map(async (one) => `${formatDecodedLine(one, await decoder.decode(one))}\n`)
    )
    expect(await textOf(admin, 'records/export?topic=orders&decode=true')).to.equal(lines.join(''))
  })

  it('selects subjects by text, topic, id and state', async () => {
    expect(await subjects(admin, 'q=VALUE')).to.deep.equal(['orders-eu-value', 'orders-value'])
    expect(await subjects(admin, 'topic=orders')).to.deep.equal(['orders-key', 'orders-value'])
    expect(await subjects(admin, 'id=2')).to.deep.equal(['old', 'orders-eu-value', 'orders-key'])
    expect(await subjects(admin, 'deleted=true')).to.deep.equal(['old'])
    for (const path of ['schemas?id=99', 'schemas/versions?subject=none', 'schemas/version?subject=old&version=2']) {
      expect((await admin.request('GET', path)).status, path).to.equal(404)
    }
  })

  it('applies the ACLs of a subject to every route', async () => {
    expect(PERMISSIONS).to.have.keys(schemaRoutes.routes.map(({ path }) => path))
    for (const [path, statuses] of Object.entries(PERMISSIONS)) {
      const url = `${path.slice(1)}?subject=orders-value&version=1`
      const replies = await Promise.all([...clients.values()].map((client) => client.request('GET', url)))
      expect(
        replies.map(({ status }) => status),
        path
      ).to.deep.equal(statuses)
    }
    for (const query of ['', 'id=1', 'topic=orders']) {
      expect(await subjects(clients.get('NONE')!, query)).to.deep.equal([])
      expect(await subjects(clients.get('DESCRIBE')!, query)).to.deep.equal(['orders-value'])
    }
  })

  it("never decodes with another user's schemas or denials", async () => {
    const allowed = clients.get('READ')!
    const denied = clients.get('DESCRIBE')!
    for (const path of contentPaths()) {
      expect(await textOf(allowed, `${path}&decode=true`), path).to.contain('note')
      expect(await textOf(denied, `${path}&decode=true`), path).not.to.contain('note')
    }
    const { records, warnings } = await search(denied, { where: 'note=first' })
    expect(records).to.deep.equal([])
    expect(warnings![0]!.message).to.contain('not authorized')
  })

  it('bounds the number and the age of decoders', async () => {
    const time = new FakeTime()
    const decoders = new Decoders({ timers: time }, { isEnabled: true, url: '', credentialsFile: '', caFile: '' })
    const { weir } = fixture
    const first = decoders.get(weir)
    expect(decoders.get(weir)).to.equal(first)
    await time.advance(BUILTIN_AGE_MS)
    const second = decoders.get(weir)
    expect(second).not.to.equal(first)
    for (let count = 0; count < DECODERS_MAX; count++) decoders.get({ schemas: weir.schemas })
    expect(decoders.get(weir)).not.to.equal(second)
  })

  it('decodes with an external registry, and shows raw records while its credentials are unusable', async () => {
    const file = join(fixture.dir, 'credentials')
    const url = fixture.cluster.broker(1).schemaRegistry
    // The first connection starts the registry's process, which on a busy machine outlasts the console's timeout.
    const external = externalRegistry({
      url,
      user: 'READ',
      password: passwordOf('READ'),
      tls: { ca: fixture.ca },
      timeoutMs: 60_000
    })
    await external.getSchema(1).finally(() => external.close())
    const other = await consoleCluster({
      topics: [{ name: 'orders', partitions: 1 }],
      brokerConfig: {
        'schema.registry.url': url,
        'schema.registry.ca.file': fixture.ca,
        'schema.registry.credentials.file': file
      }
    })
    try {
      await other.weir.producer().send(order('external'))
      const decoded = async () => (await search(other.client())).records[0]!.value!.decoded
      expect(await decoded()).to.include({ reason: 'cannot read schema.registry.credentials.file (ENOENT)' })
      writeFileSync(file, 'secret')
      expect(JSON.stringify(await decoded()))
        .to.contain('USER:PASSWORD')
        .and.not.to.contain('secret')
      writeFileSync(file, `READ:${passwordOf('READ')}\n`)
      const part = await decoded()
      expect(part, JSON.stringify(part)).to.include({ json: orderJson('external') })
      expect(await subjects(other.client(), '')).to.deep.equal([])
    } finally {
      await other.close()
    }
  })
})

describe('a page of a list that is too long to load', () => {
  it('stops counting early, but searches and pages to the end', async () => {
    const app = new Hono<ConsoleEnv>().get('/', async (c) => {
      c.set('signal', new AbortController().signal)
      return c.json(await scanPage<number>(c, Readable.from(range(0, 10_000)), String))
    })
    const get = async (query: string): Promise<unknown> => (await app.request(`/?limit=2&${query}`, {}, {})).json()
    expect(await get('offset=4')).to.deep.equal({ items: [4, 5], total: 2_004, hasMore: true })
    expect(await get('offset=8000')).to.deep.equal({ items: [8_000, 8_001], total: 10_000 })
    expect(await get('q=9999')).to.deep.equal({ items: [9_999], total: 1 })
  })
})
