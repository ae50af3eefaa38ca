// Tests closing a test cluster after the mistakes that are typical of a test's teardown.

import { expect } from 'chai'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

import { startCluster } from '../../../../src/testing/cluster.ts'
import { failureOf } from '../../../support/failures.ts'
import { builtPath } from '../../../support/paths.ts'

const SMALL = { controllers: 1, brokers: 1, topics: [{ name: 'a', partitions: 1 }] }

/** A program that closes its cluster while a handler is stuck. */
const STUCK = `
import { startCluster } from '${builtPath('src/testing/cluster.ts')}'
const cluster = await startCluster(${JSON.stringify(SMALL)})
const weir = await cluster.connect()
await weir.producer().send({ topic: 'a', value: 'x' })
await new Promise((started) => {
  weir.worker({ topics: ['a'], group: 'g', closeTimeoutMs: 4_000 }, () => new Promise(() => started()))
})
await cluster.close()
`

describe('closing a test cluster @slow', () => {
  for (const method of ['start', 'restart'] as const) {
    it(`leaves no node running after a ${method} that nobody awaited`, async () => {
      const cluster = await startCluster(SMALL)
      const node = cluster.broker(1)
      await node.kill()
      // Hold the start at its first use of the disk until the cluster is closed.
      const makeDir = node.disk.makeDir.bind(node.disk)
      node.disk.makeDir = (dir) => cluster.close().then(() => makeDir(dir))
      try {
        await node[method]()
        await cluster.close()
        expect(await failureOf(fetch(`${node.schemaRegistry}/subjects`))).to.be.an('error')
        expect(node.state).to.equal('killed')
      } finally {
        await node.kill()
      }
    })
  }

  it('rejects later calls with the reason, instead of a timeout', async () => {
    const cluster = await startCluster(SMALL)
    await cluster.close()
    for (const call of [() => cluster.connect(), () => cluster.leaderOf('a', 0), () => cluster.ready()]) {
      expect(await failureOf(call())).to.include({ name: 'INVALID_REQUEST', message: 'the test cluster is closed' })
    }
  })

  it('reports what it is waiting for', async () => {
    const { stderr } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', STUCK])
    expect(stderr).to.contain('weir: cluster.close() is waiting for its clients')
  })
})
