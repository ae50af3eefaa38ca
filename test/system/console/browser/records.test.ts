// Tests the Records tab in a browser.

import { expect } from 'chai'
import { text as readText } from 'node:stream/consumers'
import type { Page } from 'playwright-core'

import type { OutgoingRecord } from '../../../../src/client/types.ts'
import type { SearchRequest, SearchResponse } from '../../../../src/web/console/api/records.ts'
import { passwordOf, secureConsoleCluster, type SecureConsoleCluster } from '../console-cluster.ts'
import { audit, logIn, useBrowser } from './harness.ts'

const MARKUP = '<img src=x onerror=alert(1)><b id=injected>'
const ORDERS = 120
const START_MS = Math.floor(Date.now() / 60_000) * 60_000 - ORDERS * 60_000
const SEARCH = '**/api/records/search'

function order(n: number): Omit<OutgoingRecord, 'topic'> {
  const status = n % 17 === 5 ? 'payment failed' : ['paid', 'shipped', 'delivered'][n % 3]
  const items = JSON.stringify([{ sku: `SKU-${100 + ((n * 37) % 900)}`, quantity: 1 + (n % 3) }])
  return {
    partition: n % 3,
    timestamp: START_MS + n * 60_000,
    key: `customer-${1000 + n}`,
    value: `{"id":${9007199254740900n + BigInt(n)},"status":"${status}","total":${19 + n}.90,"gift":${n % 5 === 0},"items":${items}}`,
    headers: { source: 'checkout', 'content-type': 'application/json' }
  }
}

describe('the Records tab @slow', () => {
  const browser = useBrowser()
  let fixture: SecureConsoleCluster

  async function send(topic: string, records: readonly Omit<OutgoingRecord, 'topic'>[]): Promise<void> {
    const producer = fixture.weir.producer()
    await Promise.all(records.map((record) => producer.send({ topic, ...record })))
    await producer.close()
  }

  async function open(topic: string, query = '', user = 'admin'): Promise<Page> {
    const page = await browser.open(`${fixture.url}topics/${topic}/records${query}`)
    await logIn(page, user, passwordOf(user))
    return page
  }

  const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
  const row = (page: Page, text: string) => page.locator('.records tr:not(.detail)', { hasText: text })
  const keys = (page: Page) => page.locator('.record-key').allTextContents()
  const firstKey = (page: Page, key: string) =>
    page.locator('.records tbody tr:first-child', { hasText: key }).waitFor()

  before(async () => {
    const topics = ['odd', 'tx', 'live'].map((name) => ({ name, partitions: 1 }))
    fixture = await secureConsoleCluster({ topics: [{ name: 'orders', partitions: 3 }, ...topics] })
    await fixture.weir.admin.addAcls([
      { principal: 'User:viewer', resourceType: 'TOPIC', resourceName: 'orders', operation: 'DESCRIBE' }
    ])
    for (const user of ['admin', 'viewer']) await fixture.addUser(user, passwordOf(user))
    await send(
      'orders',
      Array.from({ length: ORDERS }, (_, n) => order(n))
    )
  })
  after(() => fixture.close())

  it('pages through the newest records, and starts at an offset or a time', async () => {
    const page = await open('orders')
    await firstKey(page, 'customer-1119')
    expect(await keys(page)).to.deep.equal(Array.from({ length: 50 }, (_, n) => `customer-${1119 - n}`))
    await button(page, 'Record 39 of partition 1').press('Enter')
    expect(await page.getByRole('group', { name: 'Value' }).textContent()).to.contain('"id": 9007199254741018,')
    await audit(page, 'records')
    await button(page, 'Next page').click()
    await firstKey(page, 'customer-1069')
    await button(page, 'Previous page').click()
    await firstKey(page, 'customer-1119')

    await page.getByRole('radio', { name: 'Offset' }).check()
    await page.getByRole('combobox', { name: 'Partition' }).selectOption('2')
    await page.getByLabel('First offset').fill('10')
    await button(page, 'Go').click()
    await firstKey(page, 'customer-1032')
    await page.reload()
    await page.getByRole('group', { name: 'Key' }).getByText('customer-1032').waitFor()

    await page.getByRole('radio', { name: 'Time' }).check()
    const local = await page.evaluate<string>(`new Date(${START_MS + 8 * 60_000}).toLocaleString('sv-SE')`)
    await page.getByLabel('Start time').fill(local.slice(0, 16).replace(' ', 'T'))
    await button(page, 'Go').click()
    await firstKey(page, 'customer-1008')
  })

  it('searches by text and JSON field, and downloads the matches', async () => {
    browser.allowErrors(/status of 400/)
    const page = await open('orders')
    await page.getByLabel('Contains').fill('failed')
    await button(page, 'Search').click()
    await page.getByText('7 matches in 120 of 120 offsets').waitFor()
    expect(await page.locator('mark').count()).to.equal(7)
    await audit(page, 'records-search')
    await page.getByLabel('JSON field').fill('id>9007199254741006')
    await page.keyboard.press('Enter')
    await page.getByText('1 match in').waitFor()
    await button(page, 'Download').click()
    await page.getByText(`weir consume orders --until end --grep failed --where 'id>9007199254741006'`).waitFor()
    await audit(page, 'records-download')
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('1 listed record').click()])
    expect(download.suggestedFilename()).to.equal('orders.jsonl')
    expect(JSON.parse(await readText(await download.createReadStream()))).to.include({ value: order(107).value })
    await page.keyboard.press('Escape')
    await page.getByLabel('JSON field').fill('id')
    await page.keyboard.press('Enter')
    await page.getByRole('alert').getByText('expected FIELD=VALUE').waitFor()
  })

  it('stops a long search at its limit, cancels it, and continues where it stopped', async () => {
    const page = await open('orders', '?from=oldest')
    await firstKey(page, 'customer-1000')
    // The first response claims to have reached the limit, and the second request is never answered.
    let requests = 0
    await page.route(SEARCH, async (route) => {
      if (++requests === 2) return
      if (requests > 2) return route.continue()
      const postData = { ...(route.request().postDataJSON() as SearchRequest), limit: 2 }
      const response = (await (await route.fetch({ postData })).json()) as SearchResponse
      await route.fulfill({ json: { ...response, stoppedBy: 'bytes', scannedBytes: 2 ** 30 } })
    })
    await page.getByLabel('Contains').fill('failed')
    await button(page, 'Search').click()
    await page.getByText('Stopped at the limit').waitFor()
    await audit(page, 'records-limit')
    await Promise.all([page.waitForRequest(SEARCH), button(page, 'Continue from here').click()])
    await Promise.all([page.waitForEvent('requestfailed'), button(page, 'Cancel').click()])
    await page.getByText('Search canceled').waitFor()
    await button(page, 'Continue from here').click()
    await page.getByText('Search complete').waitFor()
    expect(await keys(page)).to.deep.equal([5, 22, 39, 56, 73, 90, 107].map((n) => `customer-${1000 + n}`))
  })

  it('shows markup, binary data, nulls and large values as what they are', async () => {
    const headers = [
      { key: MARKUP, value: MARKUP },
      { key: 'twice', value: Uint8Array.of(0xfe, 0) },
      { key: 'twice', value: null }
    ]
    await send('odd', [
      { key: MARKUP, value: JSON.stringify({ [MARKUP]: `${MARKUP}\u202e` }), headers },
      { key: Buffer.from('7fffffffffffffff', 'hex'), value: Buffer.from('caf\xe9 <b>', 'latin1') },
      { key: 'deleted', value: null },
      { key: null, value: '' },
      { key: 'large', value: `${'€'.repeat(1_000)} beyond the list ${'lorem ipsum '.repeat(50_000)}` },
      { key: 'deep', value: '['.repeat(1_000) + ']'.repeat(1_000) }
    ])
    const page = await open('odd', '?from=oldest')
    await row(page, 'deleted').getByText('Tombstone').waitFor()
    expect(await keys(page)).to.deep.equal([MARKUP, 'hex 7f ff ff ff ff ff ff ff', 'deleted', 'null', 'large', 'deep'])
    for (const offset of [0, 1]) await button(page, `Record ${offset} of partition 0`).click()
    await page.getByText('as int64: 9223372036854775807').waitFor()
    const values = page.getByRole('group', { name: 'Value' })
    expect(await values.allTextContents()).to.deep.equal([
      `{\n  "${MARKUP}": "${MARKUP}\\u202e"\n}`,
      `000000  ${'63 61 66 e9 20 3c 62 3e'.padEnd(48)} caf. <b>`
    ])
    const cells = await page.locator('.record-headers :is(dt, dd)').allTextContents()
    expect(cells).to.deep.equal([MARKUP, MARKUP, 'twice', 'hex fe 00', 'twice', 'null'])
    await audit(page, 'records-odd')
    await page
      .getByRole('radiogroup', { name: 'Format of the value' })
      .last()
      .getByRole('radio', { name: 'Text' })
      .check()
    await values.getByText('caf\uFFFD <b>').waitFor()
    for (const offset of [4, 5]) await button(page, `Record ${offset} of partition 0`).click()
    await values.getByText('beyond the list').waitFor()
    await page.getByRole('link', { name: 'Download all 589 KiB' }).waitFor()
    expect(await page.locator('#injected, main img').count()).to.equal(0)
  })

  it('shows aborted records and markers only with read uncommitted', async () => {
    const producer = fixture.weir.producer({ transactionalId: 'tx' })
    for (const key of ['first', 'dropped', 'last']) {
      const writing = producer.transaction(async (transaction) => {
        await transaction.send({ topic: 'tx', key, value: `{"transfer":"${key}"}` })
        if (key === 'dropped') throw new Error('abort')
      })
      await (key === 'dropped' ? writing.catch(String) : writing)
    }
    // This waits for the markers of the previous transaction.
    await producer.transaction((transaction) => transaction.send({ topic: 'live', key: 'old', value: 'old' }))
    await producer.close()
    const page = await open('tx', '?from=oldest')
    await row(page, 'last').getByText('gap of 3').waitFor()
    expect(await keys(page)).to.deep.equal(['first', 'last'])
    await page.getByLabel('Isolation level').selectOption('read_uncommitted')
    await row(page, 'dropped').getByText('Aborted').waitFor()
    expect(await page.locator('.records .badge').allTextContents()).to.deep.equal([
      'Commit marker',
      'Aborted',
      'Abort marker',
      'Commit marker'
    ])
    await audit(page, 'records-transactions')
  })

  it('warns on the page and before a download if an open transaction hides records', async () => {
    const producer = fixture.weir.producer({ transactionalId: 'open' })
    await producer.transaction(async (transaction) => {
      await transaction.send({ topic: 'tx', value: 'open' })
      const page = await open('tx', '?from=oldest')
      await page.getByText('An open transaction hides up to 1 record').waitFor()
      await audit(page, 'records-open-transaction')
      await page.getByRole('button', { name: 'Download' }).click()
      await page.getByRole('dialog').getByText('An open transaction hides').waitFor()
    })
    await producer.close()
  })

  it('tails what is produced, pauses, skips a flood, and notices a re-created topic', async () => {
    browser.allowErrors(/status of 404/)
    const page = await open('live', '?from=live')
    await page.getByText('Keeps the latest').waitFor()
    await button(page, 'Produce').click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Key').fill('typed')
    await dialog.getByLabel('Value', { exact: true }).fill('{"n":1}')
    await button(page, 'Add header').click()
    await dialog.getByLabel('Name of header 1').fill('origin')
    await dialog.getByLabel('Value of header 1').fill('console')
    await audit(page, 'records-produce')
    await button(page, 'Produce record').click()
    await firstKey(page, 'typed')
    await button(page, 'Produce').click()
    await dialog.getByLabel('Tombstone').check()
    await button(page, 'Produce tombstone').click()
    await firstKey(page, 'Tombstone')
    const [written] = (await fixture.weir.search({ topic: 'live', filter: { text: ['origin', 'console'] } })).records
    expect(Buffer.from(written!.value!).toString()).to.equal('{"n":1}')

    await button(page, 'Pause').click()
    await send(
      'live',
      Array.from({ length: 300 }, (_, n) => ({ key: `flood-${n}`, value: `{"n":${n}}` }))
    )
    expect((await keys(page))[0]).to.equal('typed')
    await button(page, 'Resume').click()
    await firstKey(page, 'flood-299')
    await page.getByText('Skipped 250 offsets').waitFor()
    await audit(page, 'records-live')

    // The tail must notice the deletions itself. The page's own poll would replace the tab if it came first.
    const json = await page.evaluate<unknown>("fetch('/console/api/topics/live').then((response) => response.json())")
    await page.route('**/api/topics/live', (route) => route.fulfill({ json }))
    await button(page, 'Pause').click()
    await fixture.weir.admin.deleteTopic('live')
    await fixture.weir.admin.createTopic({ name: 'live', partitions: 1 })
    await fixture.weir.admin.waitForTopic('live', 30_000)
    await button(page, 'Resume').click()
    await button(page, 'Show the new topic').click()
    await page.getByText('Waiting for records').waitFor()
    await fixture.weir.admin.deleteTopic('live')
    await page.getByText('Not found').first().waitFor()
  })

  it('reveals no record to a user who may describe the topic but not read or write it', async () => {
    browser.allowErrors(/status of 403/)
    const page = await open('orders', '', 'viewer')
    await page.getByText('You do not have permission').waitFor()
    await audit(page, 'records-forbidden')
    const client = await fixture.logIn('viewer')
    const { topicId } = await fixture.weir.admin.describeTopic('orders')
    const location = `topic=orders&topicId=${topicId}&partition=0&offset=0`
    for (const path of [
      `record?${location}`,
      `bytes?${location}&part=value`,
      'export?topic=orders',
      'export?topic=odd'
    ]) {
      expect((await client.request('GET', `records/${path}`)).status, path).to.equal(403)
    }
    const produced = await client.request('POST', 'records', { body: { topic: 'orders', key: null, value: 'x' } })
    expect(produced.status).to.equal(403)
  })
})
