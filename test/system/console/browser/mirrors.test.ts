// Tests the pages for mirrors in the browser.

import { expect } from 'chai'

import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { audit, useBrowser } from './harness.ts'
import { cellsOf, expectNoMarkup, MARKUP, rowOf } from './page-content.ts'

describe('console in a browser: mirrors', () => {
  const browser = useBrowser()
  let source: ConsoleCluster
  let target: ConsoleCluster

  before(async () => {
    source = await consoleCluster({ topics: [{ name: 'orders', partitions: 2 }, { name: 'taken' }] })
    target = await consoleCluster({ topics: [{ name: 'taken' }] })
    const producer = source.weir.producer()
    await Promise.all(['a', 'b', 'c'].map((value) => producer.send({ topic: 'orders', value })))
    await producer.close()
    await source.weir.admin.resetGroup(MARKUP, 'end', { partitions: [{ topic: 'orders' }], execute: true })
    const { admin } = target.weir
    await admin.createMirror({
      name: 'old',
      source: { bootstrap: source.cluster.kafkaBootstrap },
      topics: { exclude: ['taken'] }
    })
    await admin.waitForMirror('old', { timeoutMs: 60_000 })
  })
  after(async () => {
    await target.close()
    await source.close()
  })

  it('shows the progress of topics and groups', async () => {
    const page = await browser.open(`${target.url}mirrors`)
    expect(await cellsOf(rowOf(page, 'old'))).to.deep.equal([
      'old',
      'active',
      ...source.cluster.kafkaBootstrap,
      '1',
      '0'
    ])
    await audit(page, 'mirrors')
    await page.getByRole('link', { name: 'old', exact: true }).click()
    await page.getByText('caught up', { exact: true }).waitFor()
    expect((await cellsOf(rowOf(page, 'orders'))).slice(0, 5)).to.deep.equal(['orders', 'copying', '2', '3', '0'])
    await page.getByRole('navigation', { name: 'Mirror' }).getByRole('link', { name: 'Groups' }).click()
    await rowOf(page, MARKUP).getByText('copied', { exact: true }).waitFor()
    await expectNoMarkup(page)
  })

  it('marks a copy as read-only, and pauses and resumes its mirror', async () => {
    const copyOf = async () => (await target.weir.admin.describeTopic('orders')).mirror
    const page = await browser.open(`${target.url}topics/orders`)
    await page.getByText('This topic is read-only.').waitFor()
    await page.getByRole('link', { name: 'old', exact: true }).click()
    await page.getByRole('button', { name: 'Pause' }).click()
    await page.getByRole('button', { name: 'Resume' }).waitFor()
    expect(await copyOf()).to.deep.equal({ name: 'old', state: 'paused' })
    await page.getByRole('button', { name: 'Resume' }).click()
    await page.getByRole('button', { name: 'Pause' }).waitFor()
    expect(await copyOf()).to.deep.equal({ name: 'old', state: 'copying' })
  })

  it('lists a topic that cannot be copied first, with the reason', async () => {
    await target.weir.admin.updateMirror('old', { topics: {} })
    const page = await browser.open(`${target.url}mirrors/old`)
    await page.locator('tbody tr:first-child').getByText('already exists').waitFor()
    expect(await page.getByText('caught up', { exact: true }).count()).to.equal(0)
    await audit(page, 'mirror')
  })

  it('does not show a promoted topic as empty', async () => {
    await target.weir.admin.promoteMirror('old', { topics: ['orders'], force: true })
    const page = await browser.open(`${target.url}mirrors/old`)
    await rowOf(page, 'orders').getByText('promoted').waitFor()
    expect(await cellsOf(rowOf(page, 'orders'))).to.deep.equal(['orders', 'promoted', '2', '–', '–', '–'])
  })
})
