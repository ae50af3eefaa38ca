// Tests the pages for transactions, partition moves and the balance plan in the browser.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'

import { deferred } from '../../../../src/lib/base/async.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { audit, useBrowser } from './harness.ts'
import { cellsOf, expectNoMarkup, MARKUP, rowOf } from './page-content.ts'

describe('console in a browser: transactions and moves', () => {
  const browser = useBrowser()
  let fixture: ConsoleCluster
  before(async () => {
    const topics = [{ name: 'orders', assignment: Array.from({ length: 9 }, () => [1]) }]
    // The throttle keeps every move that copies data in progress until the test cancels it.
    fixture = await consoleCluster({ brokers: 3, topics, brokerConfig: { 'move.max.bytes.per.second': '1024' } })
    const producer = fixture.weir.producer()
    for (let at = 0; at < 9 * 8; at++)
      await producer.send({ topic: 'orders', partition: at % 9, value: randomBytes(500_000) })
  })
  after(() => fixture.close())

  it('previews the balance plan, executes it, and cancels its moves', async () => {
    const { admin } = fixture.weir
    await until(async () => ((await admin.planBalance()).copyBytes > 20e6 ? undefined : 'the sizes are unknown'))
    const page = await browser.open(`${fixture.url}moves`)
    await page.getByRole('link', { name: 'Check the balance' }).click()
    expect(await cellsOf(rowOf(page, 'Broker 1'))).to.include('9 → 3')
    await audit(page, 'balance')
    await page.getByRole('button', { name: 'Execute' }).click()
    expect(await admin.listMoves()).to.deep.equal([])
    await page.getByRole('button', { name: 'Start the moves' }).click()
    await rowOf(page, 'Copying').getByRole('meter').first().waitFor()
    expect(await admin.listMoves()).to.have.length(6)
    await audit(page, 'moves')

    await page.getByRole('button', { name: 'Cancel the move of' }).first().click()
    await page.getByRole('button', { name: 'Stop the move' }).click()
    await page.getByText('Canceled 1 move').waitFor()
    expect(await admin.listMoves()).to.have.length(5)
    await page.getByRole('button', { name: 'Cancel all' }).click()
    await page.getByRole('button', { name: 'Stop 5 moves' }).click()
    await page.getByText('No partition is being moved').waitFor()
    expect((await admin.listPartitions(['orders'])).flatMap(({ replicas }) => replicas)).to.deep.equal(Array(9).fill(1))
  })

  it('confirms the current balance plan, and not the one from when the page was opened', async () => {
    const { admin } = fixture.weir
    const page = await browser.open(`${fixture.url}moves/balance`)
    await rowOf(page, '9 → 3').waitFor()
    await admin.createTopic({ name: 'late', assignment: Array.from({ length: 30 }, () => [1]) })
    await page.getByRole('button', { name: 'Execute' }).click()
    await page.getByRole('button', { name: 'Start the moves', disabled: false }).waitFor()
    const [, count] = /about (\d+) moves/.exec(await page.getByRole('dialog').innerText()) ?? []
    await admin.deleteTopic('late')
    expect(Number(count)).to.be.greaterThan(9)
  })

  it('does not report a partition that is being moved as under-replicated', async () => {
    const { admin } = fixture.weir
    const move = (replicas: readonly number[]) =>
      admin.movePartitions(Array.from({ length: 9 }, (_, partition) => ({ topic: 'orders', partition, replicas })))
    await move([2])
    try {
      const client = fixture.client()
      expect(await client.get('topics/orders')).to.include({ underReplicated: 0, replicationFactor: 1 })
      expect(await client.get('topics/orders/partitions?show=unhealthy')).to.include({ total: 0 })
      const page = await browser.open(`${fixture.url}topics/orders`)
      await page.getByRole('table', { name: 'Partitions' }).getByText('Moving').first().waitFor()
    } finally {
      await move([])
    }
  })

  it('says why a move is stalled', async () => {
    const { admin } = fixture.weir
    const page = await browser.open(`${fixture.url}moves`)
    await admin.movePartitions([{ topic: 'orders', partition: 0, replicas: [3] }])
    await fixture.cluster.broker(3).kill()
    await page
      .getByRole('status')
      .filter({ hasText: /1 move is stalled.*broker 3/is })
      .waitFor()
    await audit(page, 'moves-stalled')
    await admin.movePartitions([{ topic: 'orders', partition: 0, replicas: [] }])
    await fixture.cluster.broker(3).start()
    await fixture.cluster.ready()
  })

  it('lists transactions, and aborts an open one after a confirmation', async () => {
    const { weir } = fixture
    const page = await browser.open(`${fixture.url}transactions`)
    await page.getByText('No transactional producers').waitFor()
    const record = { topic: 'orders', partition: 4, value: 'x' }
    await weir.producer({ transactionalId: 'checkout-1' }).transaction((transaction) => transaction.send(record))
    const id = `${MARKUP}/..`
    const sent = deferred<void>()
    const finish = deferred<void>()
    const outcome = failureOf(
      weir.producer({ transactionalId: id, transactionTimeoutMs: 600_000 }).transaction(async (transaction) => {
        await transaction.send(record)
        sent.resolve()
        await finish.promise
      })
    )
    await sent.promise
    await page.reload()
    await rowOf(page, 'Committed').waitFor()
    expect((await cellsOf(page.locator('tbody tr').first())).slice(0, 2)).to.deep.equal([id, 'Open'])
    await audit(page, 'transactions')

    await page.getByRole('link', { name: id }).click()
    expect(await cellsOf(rowOf(page, 'orders'))).to.deep.equal(['orders', 'Records', '4'])
    await audit(page, 'transaction')
    await page.getByRole('button', { name: 'Abort' }).click()
    await expectNoMarkup(page)
    // A request for an earlier transaction of the same producer must not abort this one.
    const stale = await fixture.client().request('POST', 'transaction/abort', { body: { id, startTime: 1 } })
    expect([stale.status, (await weir.admin.describeTransaction(id)).state]).to.deep.equal([409, 'Ongoing'])
    await page.getByRole('button', { name: 'Abort transaction' }).click()
    await page.getByText('Aborted', { exact: true }).waitFor()
    finish.resolve()
    expect(await outcome).to.have.property('name', 'INVALID_TXN_STATE')
  })
})
