// Tests a follower of release 0.5 whose wrong clock makes it delete its copy of a partition.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { skip } from '../interop/external-program.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'
import { rollNodes } from './earlier-release/roll.ts'

const WAIT_MS = 60_000
const RECORDS = 20

/** The clock of a process that preloads this script is a year ahead while `prefix` plus its pid names a file. */
const wrongClock = (prefix: string) => `
const { existsSync } = require('node:fs')
const now = Date.now
Date.now = () => now() + (existsSync(${JSON.stringify(prefix)} + process.pid) ? 365 * 86400000 : 0)`

describe('a follower of release 0.5 that has deleted unexpired records @slow', () => {
  it('leaves the ISR, and copies them again once it is upgraded', async function () {
    const built = await buildEarlierRelease(EARLIER_RELEASES.find(({ name }) => name === '0.5')!)
    if ('missing' in built) return skip(this, built.missing)
    const directory = mkdtempSync(join(tmpdir(), 'weir-clock-'))
    const prefix = join(directory, 'ahead')
    const script = join(directory, 'clock.cjs')
    writeFileSync(script, wrongClock(prefix))
    const brokerConfig = { 'log.retention.check.interval.ms': '100' }
    const options = { controllers: 1, brokers: 3, port: 'free', brokerConfig, release: built.directory } as const
    const { NODE_OPTIONS = '' } = process.env
    process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} --require ${JSON.stringify(script)}`
    const cluster = await LocalCluster.start(options).finally(() => (process.env['NODE_OPTIONS'] = NODE_OPTIONS))
    try {
      await using weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
      const { admin } = weir
      const [first, second, third] = cluster.brokers
      const untilIsr = (expected: string) =>
        until(async () => {
          const isr = (await admin.describeTopic('t')).partitions[0]!.isr.toSorted((a, b) => a - b).join()
          return isr === expected ? undefined : `the ISR is ${isr}`
        }, WAIT_MS)
      await rollNodes(weir, [first!, third!])
      await admin.createTopic({ name: 't', assignment: [[1, 2, 3]] })
      await using producer = weir.producer()
      for (let count = 0; count < RECORDS; count++) await producer.send({ topic: 't', value: String(count) })
      await untilIsr('1,2,3')

      const marker = `${prefix}${second!.pid}`
      writeFileSync(marker, '')
      await untilIsr('1,3')
      rmSync(marker)
      await rollNodes(weir, [second!, first!, third!])
      await untilIsr('1,2,3')
      const { replicas } = (await admin.describeReplicas('t'))[0]!
      for (const replica of replicas) expect(replica).to.include({ logStartOffset: 0, logEndOffset: RECORDS })
    } finally {
      await cluster.close()
      rmSync(directory, { recursive: true })
    }
  })
})
