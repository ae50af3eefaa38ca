// Tests `startCluster` as other projects use it in their tests.

import { expect } from 'chai'
import { execFile, spawn, type ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import type { Readable } from 'node:stream'
import { promisify } from 'node:util'

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { failureOf } from '../../../support/failures.ts'
import { builtPath, makeTempDir } from '../../../support/paths.ts'
import { PROCESS_TIMEOUT_MS } from '../../../support/timeouts.ts'

const SMALL = { controllers: 1, brokers: 1 }
const FLIGHTS = { name: 'flights', partitions: 3 }

/** A program that uses a cluster and closes neither the cluster nor its client. */
const FORGETFUL = `
import { startCluster } from '${builtPath('src/testing/cluster.ts')}'
const cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 'a' }] })
const weir = await cluster.connect()
await weir.producer().send({ topic: 'a', value: 'x' })
await weir.consumer({ topics: ['a'], from: 'start' }).poll(5_000)
`

/** A program in which every turn of the event loop takes 150 ms while its cluster starts. */
const OVERLOADED = `
import { startCluster } from '${builtPath('src/testing/cluster.ts')}'
const stalls = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150), 1)
const cluster = await startCluster({ controllers: 1, brokers: 1 })
clearInterval(stalls)
await cluster.close()
console.log('started')
`

describe('startCluster @slow', () => {
  let forgetful: ChildProcessByStdio<null, null, Readable>

  // The child process takes 10 s to print its warning. Start it first, so that the other tests can run in the meantime.
  before(() => {
    forgetful = spawn(process.execPath, ['--input-type=module', '--eval', FORGETFUL], {
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: 60_000
    })
  })
  after(() => {
    forgetful.kill('SIGKILL')
  })

  it('names itself as the source of an invalid setting, instead of a flag', async () => {
    for (const [options, start] of [
      [{ brokerConfig: { nonsense: '1' } }, 'startCluster: unknown broker key "nonsense"'],
      [{ controllerConfig: { nonsense: '1' } }, 'startCluster: unknown controller key "nonsense"'],
      [{ bucket: '/tmp/bucket' }, 'startCluster: remote.storage.url="/tmp/bucket"']
    ] as const) {
      expect(await failureOf(startCluster({ ...SMALL, ...options })))
        .to.have.property('message')
        .that.contains(start)
    }
  })

  it('creates topics, and resumes a closed cluster from its directory', async () => {
    const scratch = makeTempDir('cluster')
    try {
      for (const [run, offset] of [
        ['first', 0],
        ['second', 1]
      ] as const) {
        await using cluster = await startCluster({ ...SMALL, directory: scratch.path, topics: [FLIGHTS] })
        expect(await cluster.leaderOf('flights', 2)).to.equal(1)
        const weir = await cluster.connect()
        expect((await weir.producer().send({ topic: 'flights', partition: 0, value: run })).offset).to.equal(offset)
      }
      const other = startCluster({ ...SMALL, controllers: 3, directory: scratch.path })
      expect(await failureOf(other))
        .to.have.property('hint')
        .that.contains('does not change the quorum')
    } finally {
      scratch.remove()
    }
  })

  it('leaderOf waits for a topic or partition that is added later, and reports one that never appears', async () => {
    await using cluster = await startCluster({ ...SMALL, topics: [FLIGHTS] })
    const missing = Promise.all([failureOf(cluster.leaderOf('fligths', 0)), failureOf(cluster.leaderOf('flights', 4))])
    const leaders = Promise.all([cluster.leaderOf('later', 0), cluster.leaderOf('flights', 3)])
    const { admin } = await cluster.connect()
    await wait(3_000)
    await admin.createTopic({ ...FLIGHTS, name: 'later' })
    await admin.addPartitions('flights', 4)
    expect(await leaders).to.deep.equal([1, 1])
    const [topic, partition] = await missing
    expect(topic).to.be.instanceOf(WeirError).with.property('message', 'topic "fligths" does not exist')
    expect(partition).to.have.property('message', 'partition 4 does not exist: topic flights has partitions 0 to 3')
  })

  it('warns when an unclosed cluster keeps the process alive', async () => {
    const [said] = (await once(forgetful.stderr.setEncoding('utf8'), 'data')) as [string]
    expect(said).to.match(/^weir: a test cluster is idle and keeps this process alive .* called at .*:3:\d+\)?\n$/)
    expect(forgetful.exitCode).to.equal(null)
  })

  it('starts on a machine that is too slow to answer a request within a second', async () => {
    const program = ['--input-type=module', '--eval', OVERLOADED]
    const output = await promisify(execFile)(process.execPath, program, { timeout: PROCESS_TIMEOUT_MS })
    expect(output).to.deep.equal({ stdout: 'started\n', stderr: '' })
  })
})
