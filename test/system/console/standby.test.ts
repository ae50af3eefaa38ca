// Tests what the console reports about a drained broker that has restarted.

import { expect } from 'chai'

import type { Overview } from '../../../src/web/console/api/cluster.ts'
import { until } from '../../support/ledger.ts'
import { consoleCluster } from './console-cluster.ts'

describe('console: a standby', () => {
  it('is active with a warning until it is resumed', async () => {
    const fixture = await consoleCluster({ controllers: 1, brokers: 2 })
    const overview = () => fixture.client().get<Overview>('overview')
    try {
      await fixture.weir.admin.drainBroker(2, { persistent: true })
      await fixture.cluster.broker(2).restart()
      await until(async () => (await overview()).problems[0]?.message)
      const { brokers, warnings } = await overview()
      expect(brokers[1]).to.include({ state: 'active', standby: true })
      expect(warnings.map(({ code }) => code)).to.deep.equal(['broker-standby'])
      await fixture.weir.admin.resumeBroker(2)
      await until(async () => (await overview()).warnings[0]?.message)
    } finally {
      await fixture.close()
    }
  })
})
