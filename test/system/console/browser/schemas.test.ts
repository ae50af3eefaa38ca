// Tests the Schemas pages and decoded records in the browser.

import { expect } from 'chai'
import type { Page } from 'playwright-core'

import { noop } from '../../../../src/lib/base/async.ts'
import { createSerializer } from '../../../../src/client/schema/serializer.ts'
import { range, TestQueue } from '../../features/queue/test-queue.ts'
import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { avroRecord, BIG_ID, ORDER_FIELDS, orderJson, registerOrders, UNKNOWN_SCHEMA } from '../schema-samples.ts'
import { audit, useBrowser } from './harness.ts'
import { cellsOf, expectNoMarkup, MARKUP, rowOf } from './page-content.ts'

const HOSTILE_NAMES = [MARKUP, '..', '~a/b?c#d%2F', '__proto__', 'ids', 'a\u202Eb', 'w'.repeat(1_024)]
const PROTO = 'syntax = "proto3"; package shop; message Payment { uint64 id = 1; string note = 2; }'

const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true })
const group = (page: Page, name: string) => page.getByRole('group', { name, exact: true })
const expand = (page: Page, offset: number) =>
  page.getByRole('button', { name: `Record ${offset} of partition 0` }).click()

async function changesOf(page: Page, from: number, to: number): Promise<readonly (readonly string[])[]> {
  const diff = group(page, `Changes from version ${from} to ${to}`)
  await diff.waitFor()
  return Promise.all(
    ['del', 'ins'].map(async (tag) => (await diff.locator(tag).allTextContents()).map((line) => line.trim()))
  )
}

describe('console in a browser: schemas', () => {
  const browser = useBrowser()
  let fixture: ConsoleCluster
  let order: Awaited<ReturnType<typeof registerOrders>>
  let queue: TestQueue
  const open = (path: string) => browser.open(fixture.url + path)

  before(async () => {
    fixture = await consoleCluster({ topics: [{ name: 'dead', partitions: 1 }] })
  })
  after(() => fixture.close())

  it('says how to register the first schema', async () => {
    const page = await open('schemas')
    await page.getByText('weir schema register').waitFor()
    await audit(page, 'schemas-empty')
  })

  describe('with subjects and records', () => {
    before(async () => {
      const { weir } = fixture
      const { schemas } = weir
      queue = await new TestQueue(weir, 'work', 'orders').create({}, { 'errors.deadletterqueue.topic.name': 'dead' })
      order = await registerOrders(weir)
      await schemas.register('address', avroRecord('Address', [{ name: 'city', type: 'string' }]))
      const coupon = { name: 'coupon', type: ['null', 'string'], default: null }
      await schemas.register('orders-value', avroRecord('Order', [...ORDER_FIELDS, coupon]))
      await schemas.register('orders-value', {
        ...avroRecord('Order', [...ORDER_FIELDS, { name: 'to', type: ['null', 'Address'], default: null }]),
        references: [{ name: 'shop.Address', subject: 'address', version: 1 }]
      })
      await schemas.deleteVersion('orders-value', 2)
      await schemas.setConfig({ compatibility: 'FULL' }, { subject: 'orders-value' })
      await schemas.register('payments-value', { type: 'PROTOBUF', schema: PROTO })
      await schemas.register('events-value', { type: 'JSON', schema: '{"type":"object"}' })
      const producer = weir.producer()
      await producer.send(order(MARKUP))
      await producer.send({ topic: 'orders', value: UNKNOWN_SCHEMA })
      for (const subject of ['payments-value', 'events-value']) {
        const serializer = await createSerializer(schemas, { subject })
        await producer.send({ topic: 'orders', value: serializer.serializeJson(orderJson(subject)) })
      }
    })

    it('leads from a topic to its subject, and follows references both ways', async () => {
      const page = await open('topics/orders/schemas')
      expect((await cellsOf(rowOf(page, 'orders-value'))).slice(1, 4)).to.deep.equal(['Avro', '3', '5'])
      await link(page, 'orders-value').click()
      await page.getByText('FULL', { exact: true }).waitFor()
      await link(page, 'address, version 1').click()
      await link(page, 'Schema id 5').click()
      await page.getByText('{"name": "id", "type": "long"},').waitFor()
      await audit(page, 'schemas-subject')
    })

    it('compares any two versions, with their references', async () => {
      const page = await open('schemas/orders-value')
      await page.getByRole('radio', { name: 'Changes' }).check()
      const coupon = '{"name": "coupon", "type": ["null", "string"], "default": null}'
      const added = [
        '// references shop.Address from address, version 1',
        '{"name": "to", "type": ["null", "Address"], "default": null}'
      ]
      expect(await changesOf(page, 2, 3)).to.deep.equal([[coupon], added])
      await audit(page, 'schemas-diff')
      await page.getByLabel('Compare with').selectOption('1')
      await page.reload()
      expect(await changesOf(page, 1, 3)).to.deep.equal([[], added])
      await link(page, 'Version 2').click()
      await page.getByText('This version is soft-deleted').waitFor()
      expect(await changesOf(page, 1, 2)).to.deep.equal([[], [coupon]])
    })

    it('bounds the text and the diff of large schemas, and keeps their numbers exact', async () => {
      const { schemas } = fixture.weir
      await schemas.setConfig({ compatibility: 'NONE' }, { subject: 'large' })
      for (const [first, maximum] of [
        [0, '1'],
        [5_000, '9007199254740992'],
        [5_000, BIG_ID]
      ] as const) {
        const schema = `{"enum":[${range(first, first + 3_000).join()}],"maximum":${maximum}}`
        await schemas.register('large', { type: 'JSON', schema })
      }
      const page = await open('schemas/large')
      await page.getByRole('button', { name: 'Show more' }).click()
      await page.getByText('2,000 of 3,005 lines').waitFor()
      await page.getByRole('radio', { name: 'Changes' }).check()
      expect(await changesOf(page, 2, 3)).to.deep.equal([['"maximum": 9007199254740992'], [`"maximum": ${BIG_ID}`]])
      await page.getByText('2,999 unchanged lines').waitFor()
      await page.getByLabel('Compare with').selectOption('1')
      await page.getByText('differ too much').waitFor()
    })

    it('shows hostile names and schemas as text', async () => {
      const schema = JSON.stringify({ title: MARKUP, properties: { [MARKUP]: { const: '{[\u202E' } } })
      for (const name of HOSTILE_NAMES) await fixture.weir.schemas.register(name, { type: 'JSON', schema })
      const page = await open('schemas')
      await link(page, MARKUP).waitFor()
      await audit(page, 'schemas-list')
      for (const name of HOSTILE_NAMES.map((one) => one.replace('\u202E', '\\u202e'))) {
        await link(page, name).click()
        const text = await group(page, 'Schema text').innerText()
        expect(JSON.stringify(JSON.parse(text))).to.equal(schema)
        expect(text).not.to.contain('\u202E')
        expect(await page.locator('h1').textContent()).to.equal(name)
        await expectNoMarkup(page)
        await page.goBack()
      }
    })

    it('pages and filters subjects', async () => {
      await Promise.all(range(100, 160).map((id) => fixture.weir.schemas.register(`tenant-${id}`, { schema: '"int"' })))
      const page = await open('schemas')
      await page.getByLabel('Filter by subject').fill('NANT')
      await page.getByText('1–50 of 60').waitFor()
      await page.getByRole('button', { name: 'Next page' }).click()
      await link(page, 'tenant-159').waitFor()
    })

    it('decodes records exactly, explains a failure, and offers the stored bytes and the schema', async () => {
      const page = await open('topics/orders/records?from=oldest')
      for (const note of [MARKUP, 'payments-value', 'events-value']) await rowOf(page, orderJson(note)).waitFor()
      await rowOf(page, 'Not decoded').waitFor()
      await expand(page, 0)
      expect(await group(page, 'Value').textContent()).to.contain(`"id": ${BIG_ID}`)
      await expand(page, 1)
      await page.getByText('schema 999 not found').waitFor()
      await expectNoMarkup(page)
      await audit(page, 'schemas-records')
      await page.getByRole('radio', { name: 'Hex' }).first().check()
      await group(page, 'Value').getByText('00 00 00 00 01').waitFor()
      await page.getByLabel('Decode').click()
      await rowOf(page, 'hex 00 00 00 00 01').waitFor()
      await page.getByLabel('Decode').click()
      await expand(page, 2)
      await link(page, 'Protobuf, id 6').click()
      await group(page, 'Schema text').getByText('uint64 id = 1;').waitFor()
    })

    it('decodes jobs and dead letters', async () => {
      const worker = fixture.weir.worker(
        { group: 'work', topics: ['orders'], onSettled: noop, onWarning: noop },
        (job) => job.reject('no stock')
      )
      await queue.reaches({ ready: 0, inFlight: 0, deadPending: 0 })
      await worker.close()
      for (const path of ['queues/work?state=dead', 'topics/dead/records']) {
        const page = await open(path)
        await rowOf(page, orderJson(MARKUP)).waitFor()
        await rowOf(page, 'Not decoded').waitFor()
      }
    })

    it('filters a live tail by a decoded field, and warns that Produce does not encode', async () => {
      const page = await open('topics/orders/records?from=live&where=note%3Dlive')
      await page.getByText('Waiting for matching records').waitFor()
      await fixture.weir.producer().send(order('live'))
      await rowOf(page, orderJson('live')).waitFor()
      await page.getByRole('button', { name: 'Produce' }).click()
      await page.getByText('This form sends plain text').waitFor()
    })

    it("says that the registry is off, and does not link an external registry's ids", async () => {
      const { schemaRegistry } = fixture.cluster.broker(1)
      const other = await consoleCluster({
        topics: [{ name: 'orders', partitions: 1 }],
        brokerConfig: { 'schema.registry.listen': '', 'schema.registry.url': schemaRegistry }
      })
      try {
        await other.weir.producer().send(order('external'))
        const page = await browser.open(`${other.url}topics/orders/records`)
        await expand(page, 0)
        await page.getByTitle(schemaRegistry).getByText('Avro, id 1').waitFor()
        expect(await link(page, 'Avro, id 1').count()).to.equal(0)
        await link(page, 'Schemas').first().click()
        await page.getByText('The schema registry is off').waitFor()
        await audit(page, 'schemas-off')
        await page.close()
      } finally {
        await other.close()
      }
    })
  })
})
