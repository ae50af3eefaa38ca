// Tests the pages for the cluster, its brokers, topics and history in the browser, on a cluster of three and three.

import { expect } from 'chai'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { Page } from 'playwright-core'

import { deferred } from '../../../../src/lib/base/async.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { restoreAll } from '../../../support/cluster-fixture.ts'
import { until } from '../../../support/ledger.ts'
import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { audit, saveManualPicture, useBrowser } from './harness.ts'

const RECORDS = 120
/** The browser resolves this name to the test's own broker, as it would after DNS rebinding. */
const FOREIGN_HOST = 'foreign.test'

const partitionOf = (page: Page, index: number) =>
  page.getByRole('rowgroup', { name: `Partition ${index}`, exact: true })
const replicaOf = (page: Page, index: number, broker: number) =>
  partitionOf(page, index)
    .getByRole('row')
    .filter({ has: page.getByRole('link', { name: `Broker ${broker}` }) })
const focused = (page: Page) => page.locator(':focus').innerText()

describe('console in a browser: cluster pages', () => {
  const browser = useBrowser([`--host-resolver-rules=MAP ${FOREIGN_HOST} 127.0.0.1`])
  let fixture: ConsoleCluster
  const topicNames = async () => (await fixture.weir.admin.listTopics()).map(({ name }) => name)
  const produce = async (topic: string, count: number, timestamp = Date.now()) => {
    await using producer = fixture.weir.producer()
    const record = { topic, partition: 0, value: 'x'.repeat(100), timestamp }
    await Promise.all(Array.from({ length: count }, () => producer.send(record)))
  }
  before(async () => {
    const assignment = [
      [2, 3, 1],
      [3, 1, 2],
      [1, 2, 3]
    ]
    const topics = [
      { name: 'orders', assignment },
      { name: 'wide', partitions: 25, replicationFactor: 1 }
    ]
    fixture = await consoleCluster({ controllers: 3, brokers: 3, topics })
    await produce('orders', RECORDS)
  })
  after(() => fixture.close())

  it('shows the nodes and their traffic, and leads to a broker', async () => {
    const page = await browser.open(fixture.url)
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor()
    const { leaderId } = await fixture.weir.admin.describeQuorum()
    await page
      .getByRole('listitem', { name: `Controller ${leaderId}` })
      .getByText('Active')
      .waitFor()
    const rate = page.getByRole('listitem', { name: 'Broker 2' }).getByText(/^[1-9].*B\/s$/)
    await until(async () => {
      await produce('orders', 1)
      return (await rate.count()) > 0 ? undefined : 'broker 2 shows no traffic'
    })
    await page.getByText(/checks? passed/).waitFor()
    await audit(page, 'overview')

    await page.getByRole('link', { name: 'Broker 2', exact: true }).click()
    await page.getByText(fixture.cluster.broker(2).kafkaAddress, { exact: true }).waitFor()
    await page
      .getByRole('region', { name: 'Explanation' })
      .getByText(/broker 2/i)
      .first()
      .waitFor()
    await audit(page, 'broker')
    await page.getByRole('link', { name: 'Replicas' }).click()
    await page.getByRole('row', { name: /orders:0 Leader/ }).waitFor()
    await page.getByRole('row', { name: /orders:1 Follower/ }).waitFor()
    await audit(page, 'broker-replicas')
  })

  it('keeps the order, filter and page of a list in the URL', async () => {
    const page = await browser.open(`${fixture.url}topics`)
    const names = page.getByRole('table', { name: 'Topics' }).getByRole('link')
    await page.getByRole('button', { name: 'Partitions' }).click()
    await names.first().filter({ hasText: 'wide' }).waitFor()
    await audit(page, 'topics')
    await page.getByRole('searchbox').fill('ORD')
    await page.waitForURL(/\?sort=-partitions&q=ORD$/)
    await page.reload()
    await names.first().waitFor()
    expect(await names.allInnerTexts()).to.deep.equal(['orders'])

    await page.goto(`${fixture.url}topics/wide?page=99`)
    await page.getByText('21–25 of 25').waitFor()
    await page.getByRole('button', { name: 'Previous page' }).click()
    await partitionOf(page, 19).waitFor()
    expect(await partitionOf(page, 20).count()).to.equal(0)
  })

  it('creates, extends and deletes a topic with the keyboard alone, and shows who did it', async () => {
    browser.allowErrors(/status of (400|404) .*\/api\/topics/)
    const page = await browser.open(`${fixture.url}topics`)
    const { keyboard } = page
    const tabTo = async (text: string) => {
      for (let presses = 0; presses < 30; presses++) {
        await keyboard.press('Tab')
        if ((await page.locator(':focus').count()) > 0 && (await focused(page)) === text) return
      }
      expect.fail(`the Tab key does not reach "${text}"`)
    }
    await page.getByRole('link', { name: 'orders' }).waitFor()
    await tabTo('Skip to content')
    await keyboard.press('Enter')
    await keyboard.press('Tab')
    await keyboard.press('Enter')
    await page.getByRole('dialog').waitFor()
    await keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    expect(await focused(page)).to.equal('Create topic')
    await keyboard.press('/')
    await page.locator('input[type=search]:focus').waitFor()
    await keyboard.press('Shift+Tab')

    await keyboard.press('Enter')
    await page.locator('dialog input:focus').waitFor()
    await keyboard.type('typed!\n')
    await page.getByRole('alert').waitFor()
    await audit(page, 'create-topic')
    await keyboard.press('Backspace')
    await keyboard.press('Tab')
    await keyboard.type('2\n')
    await partitionOf(page, 1).waitFor()

    await page.getByRole('button', { name: 'Add partitions' }).waitFor()
    await tabTo('Add partitions')
    await keyboard.press('Enter')
    await page.locator('dialog input:focus').waitFor()
    await keyboard.press('Enter')
    await partitionOf(page, 2).waitFor()

    await tabTo('Delete')
    await keyboard.press('Enter')
    await page.locator('dialog input:focus').waitFor()
    await keyboard.type('type\n')
    await audit(page, 'delete-topic')
    expect(await topicNames()).to.include('typed')
    await keyboard.type('d\n')
    await page.waitForURL(`${fixture.url}topics`)
    expect(await topicNames()).not.to.include('typed')

    await page.goto(`${fixture.url}topics/typed`)
    await page.getByRole('link', { name: 'Show its history' }).click()
    const changes = page.getByRole('list', { name: 'Changes' }).getByRole('listitem')
    await changes.first().filter({ hasText: 'was deleted by User:ANONYMOUS' }).waitFor()
  })

  it('previews what a shorter retention deletes before it changes the setting', async () => {
    const { admin } = fixture.weir
    await admin.createTopic({ name: 'old', partitions: 1, configs: { 'retention.ms': '-1' } })
    await produce('old', 7, Date.now() - 7_200_000)
    const retention = async () => (await admin.describeTopic('old')).configs['retention.ms']
    const page = await browser.open(`${fixture.url}topics/old/settings`)
    await page.getByRole('row', { name: /^retention\.ms .* This topic/ }).waitFor()
    await audit(page, 'topic-settings')
    await page.getByRole('button', { name: 'Edit retention.ms' }).click()
    await page.getByRole('textbox', { name: 'Value (ms)' }).fill('3600000')
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByText('This change deletes 7 records.').waitFor()
    // Pressing the same button again, as in a double click, must not save.
    expect(await focused(page)).to.equal('Preview')
    await audit(page, 'retention-preview')
    expect(await retention()).to.equal('-1')
    await page.getByRole('button', { name: 'Save and delete records' }).click()
    await page.getByRole('row', { name: /^retention\.ms .* 3600000 \(1 h\)/ }).waitFor()
    expect(await retention()).to.equal('3600000')
  })

  it('warns that compaction deletes records, which the preview cannot count', async () => {
    const page = await browser.open(`${fixture.url}topics/orders/settings`)
    await page.getByRole('button', { name: 'Edit cleanup.policy' }).click()
    await page.getByRole('textbox', { name: 'Value' }).fill('compact')
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByRole('button', { name: /^Save/, disabled: false }).waitFor()
    const text = await page.getByRole('dialog').innerText()
    expect(text).to.include('turns on compaction').and.not.to.include('deletes no records')
  })

  it('does not delete a topic that was re-created while the dialog was open', async () => {
    browser.allowErrors(/status of (404|409) .*\/api\/(topics\/|explain\?topic=)reborn/)
    const { admin } = fixture.weir
    await admin.createTopic({ name: 'reborn', partitions: 1 })
    const page = await browser.open(`${fixture.url}topics/reborn/history`)
    await page.getByRole('button', { name: 'Delete' }).click()
    await admin.deleteTopic('reborn')
    await admin.createTopic({ name: 'reborn', partitions: 2 })
    await page.getByText(/^2 partitions · /).waitFor()
    await page.getByRole('dialog').getByRole('textbox').fill('reborn')
    await Promise.all([
      page.waitForResponse((one) => one.request().method() === 'DELETE'),
      page.keyboard.press('Enter')
    ])
    expect(await topicNames()).to.include('reborn')
    await page.getByRole('alert').getByText('created again').waitFor()
    await admin.deleteTopic('reborn')
  })

  it('offers no way to cancel a change that has already been sent', async () => {
    const page = await browser.open(`${fixture.url}topics`)
    const arrived = deferred<void>()
    const released = deferred<void>()
    await page.route('**/api/topics', async (route) => {
      arrived.resolve()
      await released.promise
      await route.continue()
    })
    await page.getByRole('button', { name: 'Create topic' }).click()
    await page.getByRole('textbox', { name: 'Name' }).fill('slow')
    await page.keyboard.press('Enter')
    await arrived.promise
    expect(await page.getByRole('button', { name: 'Cancel' }).isDisabled()).to.equal(true)
    await page.keyboard.press('Escape')
    expect(await page.getByRole('dialog').count()).to.equal(1)
    released.resolve()
    await page.waitForURL(`${fixture.url}topics/slow`)
    await partitionOf(page, 0).waitFor()
  })

  it('says what to do when the cluster times out', async () => {
    browser.allowErrors(/status of 504/)
    const page = await browser.open('about:blank')
    const error = { code: 'REQUEST_TIMED_OUT', message: '/weir.v1.Admin/ListMoves', hint: 'increase timeoutMs' }
    await page.route('**/api/moves?*', (route) => route.fulfill({ status: 504, json: { error } }))
    await page.goto(`${fixture.url}moves`)
    expect(await page.getByRole('alert').innerText())
      .to.include('Overview')
      .and.not.to.include('timeoutMs')
  })

  it('stops polling while the tab is hidden', async () => {
    const page = await browser.open('about:blank')
    await page.clock.install()
    await page.goto(`${fixture.url}history`)
    await page.getByRole('list', { name: 'Changes' }).waitFor()
    const setHidden = (hidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true })
        document.dispatchEvent(new Event('visibilitychange'))`)
    await setHidden(true)
    await page.evaluate(
      '{ const send = fetch; window.calls = 0; window.fetch = (...args) => (calls++, send(...args)) } 0'
    )
    await page.clock.runFor(20_000)
    expect(await page.evaluate('calls')).to.equal(0)
    await fixture.weir.admin.createTopic({ name: 'while-hidden' })
    await setHidden(false)
    await page.getByRole('link', { name: 'while-hidden' }).waitFor()
  })

  it('refuses a foreign Host, and a change that a page of another origin requests', async () => {
    // The browser shows each refusal as a bare JSON document, for which it also requests an icon.
    browser.allowErrors(
      /status of 403|status of 404 .*favicon\.ico$|Cross-Origin-Opener-Policy header has been ignored/
    )
    const page = await browser.open('about:blank')
    const rebound = await page.goto(`${fixture.url.replace('127.0.0.1', FOREIGN_HOST)}api/topics`)
    expect(await rebound?.json()).to.have.nested.property('error.code', 'HOST_NOT_ALLOWED')

    const ports = new PortReservations()
    const port = await ports.reserve()
    const form = `<link rel="icon" href="data:,"><form method="post" enctype="text/plain" action="${fixture.url}api/topics">
      <input name='{"name":"forged","configs":{"cleanup.policy":"delete' value='"}}'><button>Send</button></form>`
    const site = createServer((_request, response) => response.setHeader('content-type', 'text/html').end(form))
    await once(site.listen(port, '127.0.0.1'), 'listening')
    try {
      await page.goto(`http://127.0.0.1:${port}/`)
      await page.getByRole('button').click()
      await page.getByText('ORIGIN_NOT_ALLOWED').waitFor()
      expect(await topicNames()).not.to.include('forged')
    } finally {
      site.close().closeAllConnections()
      await ports.release()
    }
  })

  it('shows a failover while the page is open, and then its cause', async () => {
    // A poll may time out while a broker fails or returns. The page keeps its data and retries.
    browser.allowErrors(/status of 50[34]/)
    const page = await browser.open(`${fixture.url}topics/orders`)
    const [{ offset } = { offset: 0 }] = await fixture.weir.admin.offsets('orders', 'end', [0])
    await replicaOf(page, 0, 2).getByText('Leader').waitFor()
    await replicaOf(page, 0, 3)
      .getByRole('cell', { name: String(offset), exact: true })
      .nth(1)
      .waitFor()
    await audit(page, 'topic')

    await fixture.cluster.broker(2).kill()
    await replicaOf(page, 0, 2).getByText('Down').waitFor()
    await produce('orders', 30)
    const leader = await fixture.cluster.leaderOf('orders', 0)
    await replicaOf(page, 0, leader).getByText('Leader').waitFor()
    await replicaOf(page, 0, leader)
      .getByRole('cell', { name: String(offset + 30) })
      .nth(1)
      .waitFor()
    expect(await replicaOf(page, 0, 2).locator('td.numeric').last().innerText()).to.equal(String(offset))
    // The size of the partitions that only broker 2 hosts is unknown.
    expect(await fixture.client().get('topics/wide')).not.to.have.property('sizeBytes')
    await page.getByRole('button', { name: 'Explain partition 0' }).click()
    await partitionOf(page, 0).getByText('Next step:').first().waitFor()
    await audit(page, 'topic-failover')
    // The source of docs/console.png.
    await saveManualPicture(page, 'console')

    await page.getByRole('link', { name: 'Overview' }).click()
    await page
      .getByRole('region', { name: 'Health' })
      .getByText(/Broker 2 .* is fenced/)
      .waitFor()
    await audit(page, 'overview-unhealthy')
    await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'History' }).click()
    await page.getByRole('combobox', { name: 'Kind of change' }).selectOption('leaders')
    await page.getByRole('searchbox', { name: 'Exact topic name' }).fill('orders')
    await page.waitForURL(/kind=leaders&topic=orders$/)
    await page
      .locator('[aria-busy=false] summary', { hasText: /^1 partition$/ })
      .first()
      .click()
    await page.getByRole('row', { name: `orders:0 2 ${leader}` }).waitFor()
    await audit(page, 'history')

    await restoreAll(fixture.cluster)
    await page.getByRole('link', { name: 'orders:0' }).first().click()
    await replicaOf(page, 0, 2)
      .getByText(/In sync|Leader/)
      .waitFor()
  })

  it('keeps the data when the serving broker fails, and offers the consoles of the others', async () => {
    browser.allowErrors(/net::ERR_|status of 50[234]/)
    const page = await browser.open('about:blank')
    await Promise.all([page.waitForResponse(/\/consoles$/), page.goto(`${fixture.url}topics?q=ord`)])
    await page.getByRole('link', { name: 'orders' }).waitFor()
    await fixture.cluster.broker(1).kill()
    await page.getByText('Broker 1, which serves this console, is unreachable.').waitFor()
    expect(await page.getByRole('link', { name: 'orders' }).count()).to.equal(1)
    const other = await page.getByRole('link', { name: 'broker 3' }).getAttribute('href')
    expect(other).to.equal(`${fixture.cluster.broker(3).consoleUrl}topics?q=ord`)
    await audit(page, 'unreachable')
    await fixture.cluster.broker(1).start()
    await page.getByText('is unreachable').waitFor({ state: 'detached' })
  })
})
