// Tests the Jobs tab of a queue in the browser.

import { once } from 'node:events'

import { expect } from 'chai'
import type { Locator, Page } from 'playwright-core'

import { noop } from '../../../../src/lib/base/async.ts'
import type { Worker } from '../../../../src/client/types.ts'
import { range, TestQueue } from '../../features/queue/test-queue.ts'
import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { audit, useBrowser } from './harness.ts'
import { cellsOf, expectNoMarkup, MARKUP } from './page-content.ts'

const HOUR_MS = 3_600_000
const ODD = 11

describe('console in a browser: jobs', () => {
  const browser = useBrowser()
  let fixture: ConsoleCluster
  let worker: Worker
  let mail: TestQueue
  let isFixed = false
  const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true })
  const rowOf = (page: Page, offset: number) => page.locator('tr', { has: button(page, `emails:0:${offset}`) })
  const tab = (page: Page, label: string, count: number) =>
    page.getByRole('link', { name: new RegExp(`^${label} ?${count}$`) })
  const open = (state = '') => browser.open(`${fixture.url}queues/mail?state=${state}`)

  before(async () => {
    fixture = await consoleCluster()
    const { weir } = fixture
    mail = await new TestQueue(weir, 'mail', 'emails').create(
      {},
      { 'share.retry.backoff.ms': String(HOUR_MS), 'share.retry.backoff.max.ms': String(HOUR_MS) }
    )
    const producer = weir.producer()
    for (const id of range(0, 42)) {
      const value = JSON.stringify({ id, to: `user${id}@example.com`, template: 'welcome' })
      const content =
        id === ODD
          ? { key: MARKUP, value: `${MARKUP.repeat(100)} the end`, headers: { [MARKUP]: MARKUP } }
          : { key: `user-${id}`, value, headers: { tenant: 'acme' } }
      await producer.send({ topic: 'emails', ...content, ...(id > ODD && { delayMs: HOUR_MS }) })
    }
    const options = { group: 'mail', topics: ['emails'], concurrency: 10, clientId: 'mailer-1', closeTimeoutMs: 1 }
    worker = weir.worker({ ...options, onSettled: noop, onWarning: noop }, async (job) => {
      if (job.offset < 2) await once(job.signal, 'abort')
      else if (isFixed) return
      else if (job.offset < 8) throw new Error('SMTP 421: try again later')
      else job.reject(job.offset === ODD ? MARKUP : 'SMTP 550: no such mailbox')
    })
    await mail.reaches({ ready: 0, inFlight: 2, waiting: 6, dead: 4, deadPending: 0, scheduled: 30 })
    isFixed = true
  })
  after(async () => {
    await worker.close()
    await fixture.close()
  })

  it('shows the payload, error, attempts, worker and due time of a retrying job', async () => {
    const page = await open()
    await tab(page, 'Retrying', 6).click()
    const [, payload, attempts, name, due] = await cellsOf(rowOf(page, 2))
    expect(payload).to.contain('user2@example.com').and.to.contain('SMTP 421')
    expect(attempts).to.equal('1')
    expect(name).to.contain('mailer-1')
    expect(due).to.match(/^in \d+ min/)
    await audit(page, 'jobs-retrying')
  })

  it('shows a dead job in full and as text, and retries one', async () => {
    const page = await open('dead')
    await button(page, `emails:0:${ODD}`).click()
    await page.getByRole('group', { name: 'Value', exact: true }).getByText('the end').waitFor()
    expect(await page.getByRole('group', { name: 'Last error' }).textContent()).to.equal(MARKUP)
    await expectNoMarkup(page)
    await button(page, 'emails:0:8').click()
    await audit(page, 'jobs-dead')
    await button(rowOf(page, 8), 'Retry').click()
    await tab(page, 'Dead', 3).waitFor()
    await rowOf(page, 8).waitFor({ state: 'detached' })
  })

  it('pages through scheduled jobs, and runs one now', async () => {
    const page = await open('scheduled')
    await button(page, 'Next page').click()
    await button(rowOf(page, 41), 'Run now').click()
    await mail.reaches({ scheduled: 29, ready: 0, inFlight: 2 })
    await button(page, 'Previous page').click()
    await rowOf(page, 12).waitFor()
    await page.getByLabel('Go to topic:partition:offset').fill('emails:0:38')
    await rowOf(page, 38).waitFor()
    await audit(page, 'jobs-scheduled')
  })

  it('cancels a running job, and pauses and resumes the queue', async () => {
    const page = await open()
    await button(rowOf(page, 0), 'Cancel job').click()
    await button(page, 'Remove job').click()
    await tab(page, 'Running', 1).waitFor()
    await button(page, 'Pause').click()
    await page.getByText('paused', { exact: true }).waitFor()
    await audit(page, 'jobs-paused')
    await button(page, 'Resume').click()
    await button(page, 'Pause').waitFor()
    expect(await fixture.weir.admin.describeQueue('mail')).to.include({ paused: false })
  })
})
