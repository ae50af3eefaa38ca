// Tests who may see and acknowledge a loss of records, through the console's routes and the RPCs behind them.

import { expect } from 'chai'

import type { Overview } from '../../../src/web/console/api/cluster.ts'
import type { HistoryPage } from '../../../src/web/console/api/history.ts'
import type { DataLoss } from '../../../src/web/console/api/losses.ts'
import type { Page } from '../../../src/web/console/api/responses.ts'
import { write } from '../diagnosis/verdicts.ts'
import { until } from '../../support/ledger.ts'
import { secureConsoleCluster, type SecureConsoleCluster } from './console-cluster.ts'

describe('console: data loss', () => {
  let fixture: SecureConsoleCluster
  before(async () => {
    fixture = await secureConsoleCluster({ topics: ['orders', 'salaries'].map((name) => ({ name, partitions: 1 })) })
    const { cluster, weir } = fixture
    await weir.admin.addAcls([
      { principal: 'User:alice', resourceType: 'TOPIC', resourceName: 'orders', operation: 'DESCRIBE' },
      { principal: 'User:alice', resourceType: 'CLUSTER', resourceName: 'kafka-cluster', operation: 'DESCRIBE' }
    ])
    const broker = cluster.broker(1)
    for (const topic of ['orders', 'salaries']) await write(weir, topic, 2)
    await broker.stop()
    for (const topic of ['orders', 'salaries']) await broker.disk.remove(`${broker.directory}/${topic}-0`)
    await broker.start()
    await until(async () => ((await weir.admin.listDataLosses()).total === 2 ? undefined : 'no loss is reported'))
  })
  after(() => fixture.close())

  it('names only the topics that the user may describe, and lets only an administrator acknowledge', async () => {
    const admin = await fixture.logIn('admin')
    const alice = await fixture.logIn('alice')
    const { items } = await alice.get<Page<DataLoss>>('losses')
    expect(items[0]).to.include({ topic: 'orders', fromOffset: 0, toOffset: 2, cause: 'disk-fault' })
    const { problems } = await alice.get<Overview>('overview')
    expect(problems[1]!.message).to.contain('2 unacknowledged losses')
    const history = await alice.get<HistoryPage>('history?types=data-loss')
    for (const shown of [items, problems, history])
      expect(JSON.stringify(shown)).to.contain('orders').and.not.contain('salaries')

    const body = { topic: 'orders', partition: 0, leaderEpoch: items[0]!.leaderEpoch }
    expect((await alice.request('POST', 'losses/acknowledge', { body })).status).to.equal(403)
    expect(await admin.post('losses/acknowledge', body)).to.deep.equal({ acknowledged: 1 })
    expect((await admin.get<Page<DataLoss>>('losses')).items.map(({ topic }) => topic)).to.deep.equal(['salaries'])
  })
})
