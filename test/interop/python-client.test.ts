// A client in another language that knows nothing of us but proto/: stubs made by Python's gRPC compiler, run against a
// cluster of three controllers and three brokers.

import { expect } from 'chai'

import { startCluster } from '../../src/testing/cluster.ts'
import { repoPath } from '../support/paths.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf } from './external-program.ts'
import { installPythonStubs } from './python-stubs.ts'

const CLIENT = 'test/interop/clients/python/client.py'
const CLIENT_MS = 120_000

describe('interop: a Python client made from proto/', function () {
  if (!isSelected('weir-grpc')) return
  this.timeout(600_000)
  let python = ''
  let stubs = ''

  before(async function () {
    const installed = await installPythonStubs()
    if ('missing' in installed) return skip(this, installed.missing)
    python = installed.python
    stubs = installed.stubs
  })

  it('creates a topic, writes 10,000 records, reads them back, and follows the hint of a wrong leader', async () => {
    await using cluster = await startCluster()
    const addresses = cluster.brokers.map(({ address }) => address)
    const ended = await run(python, [repoPath(CLIENT), cluster.bootstrap.join(','), stubs], { timeoutMs: CLIENT_MS })
    expect(ended.code, tailOf(ended)).to.equal(0)
    const report: unknown = JSON.parse(ended.out)
    expect(report).to.include({ produced: 10_001, fetchedEqual: 10_001, wrongLeader: 'NOT_LEADER_OR_FOLLOWER' })
    expect(report).to.have.property('hintFollowed').that.is.oneOf(addresses)
    console.log(`    ${ended.out.trim()}`)
  })
})
