// Tests that a loss of records survives a rollback to an earlier release, whose nodes must carry it without an error.

import { expect } from 'chai'
import { rmSync } from 'node:fs'
import { join } from 'node:path'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { write } from '../diagnosis/verdicts.ts'
import { skip } from '../interop/external-program.ts'
import { until } from '../../support/ledger.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'

describe('a loss of records before an upgrade is finalized @slow', () => {
  let cluster: LocalCluster | undefined
  afterEach(() => cluster?.close())

  for (const from of EARLIER_RELEASES) {
    it(`is still reported after a rollback to release ${from.name} and another upgrade`, async function () {
      const built = await buildEarlierRelease(from)
      if ('missing' in built) return skip(this, built.missing)
      const controllerConfig = { 'raft.snapshot.entries': '5' }
      cluster = await LocalCluster.start({
        controllers: 1,
        brokers: 1,
        port: 'free',
        release: built.directory,
        controllerConfig
      })
      const broker = cluster.brokers[0]!
      const controller = cluster.controllers[0]!
      await using weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
      const { admin } = weir
      const restart = async (release: string | undefined, whileStopped?: () => void) => {
        for (const node of [broker, controller]) {
          node.kill('SIGTERM')
          await node.exited
          node.release = release
        }
        whileStopped?.()
        for (const node of [controller, broker]) await node.start().then(() => node.ready())
      }
      const forceSnapshot = async () => {
        for (let count = 0; count < 10; count++)
          await admin.setQuota({ user: 'u' }, { producer_byte_rate: 1_000 + count })
      }

      await admin.createTopic({ name: 't', partitions: 1 })
      await write(weir, 't', 2)
      await restart(undefined, () => rmSync(join(broker.dir, 't-0'), { recursive: true }))
      await until(async () => ((await admin.listDataLosses()).total === 1 ? undefined : 'no loss is reported'))
      const { losses } = await admin.listDataLosses()
      await forceSnapshot()

      await restart(built.directory)
      await write(weir, 't', 1)
      await forceSnapshot()
      if (from.featureLevel === 2) expect(JSON.stringify(await admin.listHistory())).to.contain('from=0 to=2')
      if (from.featureLevel > 2) expect((await admin.listDataLosses()).losses).to.deep.equal(losses)

      await restart(undefined)
      expect((await admin.listDataLosses()).losses).to.deep.equal(losses)
      const metrics = await (await fetch(`http://${controller.http}/metrics`)).text()
      expect(metrics)
        .to.contain('\nweir_cluster_unacknowledged_data_losses 1\n')
        .and.contain('\nweir_cluster_log_conflicts 0\n')
      if (from.featureLevel === 1) return
      const { entries } = await admin.listHistory({ types: ['data-loss'] })
      expect(entries.map((entry) => entry.losses)).to.deep.equal([losses])
    })
  }
})
