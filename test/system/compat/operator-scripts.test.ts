// Runs scripts that operators wrote for earlier releases against a cluster that was upgraded from release 0.3.

import { expect } from 'chai'
import { join } from 'node:path'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { repoPath } from '../../support/paths.ts'
import { run, skip, tailOf } from '../interop/external-program.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'

const TOPIC = '__weir_dead_jobs'
const WAIT_MS = 60_000

describe("operators' scripts after an upgrade from 0.3 @slow", function () {
  this.timeout(300_000)
  const roots = new Map([['current', repoPath('.')]])
  let cluster: LocalCluster

  async function weir(release: string, command: string): Promise<void> {
    const main = join(roots.get(release)!, 'dist/src/cli/main.js')
    const args = [main, ...command.split(' '), '--bootstrap', cluster.bootstrap.join()]
    const result = await run(process.execPath, args, { timeoutMs: 2 * WAIT_MS })
    expect(result.code, `${command}: ${tailOf(result)}`).to.equal(0)
  }

  async function restart(node: LocalCluster['brokers' | 'controllers'][number]): Promise<void> {
    node.kill('SIGTERM')
    await node.exited
    node.release = undefined
    await node.start()
    await node.ready()
  }

  async function send(): Promise<number> {
    await using client = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
    await using producer = client.producer()
    return (await producer.send({ topic: TOPIC, value: 'mine' })).offset
  }

  before(async function () {
    for (const release of EARLIER_RELEASES.filter(({ name }) => name === '0.3' || name === '0.4')) {
      const built = await buildEarlierRelease(release)
      if ('missing' in built) return skip(this, built.missing)
      roots.set(release.name, built.directory)
    }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', release: roots.get('0.3')! })
    await weir('0.3', `topic create ${TOPIC} --partitions 1`)
    await send()
    for (const node of [...cluster.controllers, ...cluster.brokers]) await restart(node)
    await weir('current', 'cluster health --wait 60s')
    await weir('current', 'cluster upgrade finalize')
  })
  after(() => cluster?.close())

  it("keep a user's topic that has the name of the topic of dead jobs", async () => {
    await weir('current', `topic create ${TOPIC} --if-not-exists`)
    expect(await send()).to.equal(1)
  })

  for (const [release, resumes] of [
    ['0.4', true],
    ['current', false],
    ['0.3', false]
  ] as const) {
    it(`drain, restart and wait ${resumes ? 'with' : 'without'} a resume, using the ${release} command line`, async () => {
      for (const broker of cluster.brokers) {
        await weir(release, `node drain ${broker.id}`)
        await restart(broker)
        if (resumes) await weir(release, `node resume ${broker.id}`)
        await weir(release, 'cluster health --wait 60s')
      }
      await weir(release, `topic create after-${release}`)
      await send()
    })
  }
})
