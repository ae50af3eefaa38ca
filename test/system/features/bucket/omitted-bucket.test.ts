// Tests that a cluster which restarts without its bucket is not reported as free of problems.

import { expect } from 'chai'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { startCluster } from '../../../../src/testing/cluster.ts'
import { until } from '../../../support/ledger.ts'
import { makeTempDir } from '../../../support/paths.ts'

describe('a cluster that restarts without its bucket', () => {
  let dir: ReturnType<typeof makeTempDir>
  before(() => void (dir = makeTempDir('omitted-bucket')))
  after(() => dir.remove())

  it('has a warning as soon as the status of its backup names the missing setting', async () => {
    const options = { controllers: 1, brokers: 1, directory: join(dir.path, 'cluster') }
    const brokerConfig = { 'remote.upload.interval.ms': '1000' }
    {
      await using cluster = await startCluster({
        ...options,
        brokerConfig,
        bucket: pathToFileURL(join(dir.path, 'bucket')).href
      })
      const { admin } = await cluster.connect()
      await until(async () => ((await admin.describeBackup()).current ? undefined : 'no restore point'), 60_000)
    }
    await using cluster = await startCluster({ ...options, brokerConfig })
    const { admin } = await cluster.connect()
    await until(async () => {
      const problems = JSON.stringify((await admin.describeBackup()).problems)
      return problems.includes('remote.storage.url is not set') ? undefined : problems
    }, 60_000)
    const { findings } = await admin.doctor()
    expect(findings.map(({ code }) => code)).to.include('bucket-failing')
  })
})
