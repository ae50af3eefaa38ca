// Tests `weir broker --processes` with real processes: the loss of a host, growing and shrinking, restarts and TLS.

import { execFileSync } from 'node:child_process'
import { constants, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { takeInventory } from '../../../src/cli/log/log-inventory.ts'
import { quarantineEntries } from '../../../src/cli/log/log-quarantine.ts'
import { partitionDirs } from '../../../src/cli/log/log-verify.ts'
import { scrape } from '../../../src/cli/scrape.ts'
import type { Weir } from '../../../src/client/types.ts'
import { BrokerHosts, HOST_TIMEOUT_MS, untilActive } from '../../support/broker-hosts.ts'
import { Ledger, NO_VIOLATIONS, until } from '../../support/ledger.ts'
import { builtPath } from '../../support/paths.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'

const TWO = ['--processes', '2']
const READY = 'all brokers are listening'
const MIB = 1024 * 1024

function untilInSync({ admin }: Weir): Promise<void> {
  return until(async () => {
    const { partitions } = await admin.describeTopic('t')
    return partitions.every(({ isr, replicas }) => isr.length === replicas.length) ? undefined : 'under-replicated'
  }, HOST_TIMEOUT_MS)
}

async function valuesOf(weir: Weir, topic: string): Promise<string[]> {
  await using consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end' })
  const values: string[] = []
  for await (const { value } of consumer) values.push(Buffer.from(value!).toString())
  return values
}

describe('weir broker --processes', () => {
  let hosts: BrokerHosts
  afterEach(() => hosts.close())

  it('loses no record and stays writable when one of three hosts is killed under load', async () => {
    hosts = await BrokerHosts.start()
    const all = [await hosts.add(1), await hosts.add(2), await hosts.add(3)]
    const runs = await Promise.all(all.map((host) => host.start(...TWO).logged(READY)))
    await using weir = await hosts.connect(...all)
    await untilActive(weir, [1, 2, 3, 1001, 1002, 1003])
    const configs = { 'min.insync.replicas': '2' }
    await weir.admin.createTopic({ name: 't', partitions: 12, replicationFactor: 3, configs })
    for (const { replicas } of (await weir.admin.describeTopic('t')).partitions) {
      expect(replicas.map((id) => id % 1000)).to.have.members([1, 2, 3])
    }
    const ledger = new Ledger(weir, { topic: 't', partitions: 12, perSecond: 500 }).start()
    try {
      await ledger.progress(20, HOST_TIMEOUT_MS)
      await untilInSync(weir)
      await runs[0]!.signalAll('SIGKILL')
      await ledger.progress(20, HOST_TIMEOUT_MS)
      await untilActive(weir, [2, 3, 1002, 1003])
    } finally {
      await ledger.stop()
    }
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })

    await all[0]!.start(...TWO).logged(READY)
    await untilInSync(weir)
    expect(await ledger.check()).to.include(NO_VIOLATIONS)
  })

  it('grows a single broker, and shrinks only after decommissioning', async () => {
    hosts = await BrokerHosts.start()
    const host = await hosts.add(1, { 'memory.budget.bytes': 64 * MIB, 'drain.timeout.ms': 100 })
    let run = await host.start().logged('listening')
    await using weir = await hosts.connect(host)
    const write = async (name: string, broker: number) => {
      await weir.admin.createTopic({ name, partitions: 1, assignment: [[broker]] })
      await weir.producer().send({ topic: name, value: name })
    }
    await untilActive(weir, [1])
    await write('old', 1)
    const duplicate = host.start(...TWO)
    expect(await duplicate.exited).to.equal(1)
    expect(duplicate.output).to.include('broker-1: broker cannot start')
    expect(existsSync(`${host.settings['data.dir']}/process.1`)).to.equal(false)
    await run.signalAll('SIGTERM')

    run = await host.start(...TWO).logged(READY)
    await untilActive(weir, [1, 1001])
    await write('new', 1001)
    for (const { httpAddress, id } of (await weir.admin.describeCluster()).brokers) {
      const metrics = await scrape(httpAddress)
      expect(metrics)
        .to.include(`node_id="${id}"`)
        .and.include(`weir_memory_limit_bytes{pool="responses"} ${8 * MIB}`)
    }
    expect(await run.signalAll('SIGTERM'), run.output).to.equal(0)
    expect(run.events('shutdown complete')).to.have.length(2)

    for (const args of [[], ['--processes', '1']]) {
      const refused = host.start(...args)
      expect(await refused.exited).to.equal(2)
      expect(refused.output).to.include('process.1').and.include('weir broker --processes 2')
    }

    const warnings: string[] = []
    takeInventory(String(host.settings['data.dir']), (text) => warnings.push(text))
    expect(warnings.join()).to.include('process.1 belongs to another broker')

    // The memory budget limits `auto` to two processes on any machine.
    run = await host.start('--processes', 'auto').logged(READY)
    await untilActive(weir, [1, 1001])
    const decommission = (isDone: (step: { remaining: number; forgotten: boolean }) => boolean) =>
      until(
        async () => (isDone(await weir.admin.decommissionBroker(1001)) ? undefined : 'decommissioning'),
        HOST_TIMEOUT_MS
      )
    await decommission(({ remaining }) => remaining === 0)
    const replica = `${host.settings['data.dir']}/process.1/new-0`
    await until(() => Promise.resolve(existsSync(replica) ? `${replica} exists` : undefined), HOST_TIMEOUT_MS)
    await run.signalAll('SIGTERM')
    await host.start().logged('listening')
    await untilActive(weir, [1])
    await decommission(({ forgotten }) => forgotten)
    expect([await valuesOf(weir, 'old'), await valuesOf(weir, 'new')]).to.deep.equal([['old'], ['new']])
  })

  it('restarts a crashed broker with its original settings, and leaves no orphan when it is killed', async () => {
    hosts = await BrokerHosts.start()
    const host = await hosts.add(0)
    const run = await host.start(...TWO).logged(READY)
    writeFileSync(host.configFile, 'invalid')
    process.kill(run.pidOf(1000), 'SIGKILL')
    await run.logged('listening', 3)
    expect(run.events('started broker').map((event) => event['broker'])).to.deep.equal([0, 1000, 1000])
    expect(run.events('setting has no effect')).to.deep.equal([])
    run.child.kill('SIGKILL')
    expect(await run.exited).to.equal('SIGKILL')
  })

  it('runs the other brokers until one that cannot start is repaired', async () => {
    hosts = await BrokerHosts.start()
    const host = await hosts.add(1, { 'drain.timeout.ms': 100 })
    const dir = `${host.settings['data.dir']}/process.1`
    mkdirSync(dir, { recursive: true })
    writeFileSync(`${dir}/meta.properties`, 'invalid')
    const run = await host.start(...TWO).logged('broker exited unexpectedly, restarting it')
    await run.logged('listening')
    rmSync(`${dir}/meta.properties`)
    await run.logged(READY)
    expect(run.events('listening')).to.have.length(2)
  })

  it('keeps its log non-blocking, so that a stalled reader cannot delay restarts and signals', async function () {
    hosts = await BrokerHosts.start()
    if (process.platform !== 'linux') this.skip()
    const run = await (await hosts.add(1)).start('--processes', '1').logged(READY)
    const flags = /flags:\s*(\d+)/.exec(readFileSync(`/proc/${run.child.pid}/fdinfo/2`, 'utf8'))![1]!
    expect(Number.parseInt(flags, 8) & constants.O_NONBLOCK).to.equal(constants.O_NONBLOCK)
  })

  it('lists the quarantines of all brokers in data.dir', async () => {
    hosts = await BrokerHosts.start()
    const dir = String((await hosts.add(1)).settings['data.dir'])
    const paths = [`${dir}/process.1/quarantine/t-0.1.committed`, `${dir}/quarantine/t-1.2.committed`]
    for (const path of paths) mkdirSync(path, { recursive: true })
    expect(quarantineEntries(dir).map(({ path }) => path)).to.deep.equal(paths)
  })

  it('finds partitions and quarantines in a process directory that is a symbolic link', async () => {
    hosts = await BrokerHosts.start()
    const root = String((await hosts.add(1)).settings['data.dir'])
    const dir = `${root}/first`
    const link = `${root}/first/process.1`
    for (const path of ['first', 'second/t-0', 'second/quarantine/t-0.1.committed'])
      mkdirSync(join(root, path), { recursive: true })
    writeFileSync(`${root}/second/t-0/00000000000000000000.log`, '')
    symlinkSync(`${root}/second`, link)
    expect(partitionDirs(dir)).to.deep.equal([`${link}/t-0`])
    expect(quarantineEntries(dir).map(({ path }) => path)).to.deep.equal([`${link}/quarantine/t-0.1.committed`])
  })

  it('does not restart a broker that the controller rejects', async () => {
    hosts = await BrokerHosts.start()
    const run = (await hosts.add(1, { 'cluster.id': 'other' })).start('--processes', '1')
    expect(await run.exited, run.output).to.equal(70)
    expect(run.events('started broker')).to.have.length(1)
  })

  it('gives each broker its own certificate', async () => {
    hosts = await BrokerHosts.start({ secure: true })
    const dir = join(hosts.cluster.data, 'secure')
    const tls = { 'tls.mode': 'required', 'tls.cert.file': `${dir}/broker-1.pem`, 'tls.ca.file': `${dir}/ca.pem` }
    const host = await hosts.add(1, tls)
    const refused = host.start(...TWO)
    expect(await refused.exited).to.equal(2)
    expect(refused.output).to.include(`${dir}/broker-1001.pem does not exist`)

    const nodes = ['--controllers', hosts.cluster.controllers[0]!.grpc, '--brokers', String(host.settings['listen'])]
    const init = ['secure', 'init', dir, '--cluster-id', hosts.clusterId, ...nodes, ...TWO]
    execFileSync(process.execPath, [builtPath('src/cli/main.ts'), ...init], { timeout: PROCESS_TIMEOUT_MS })
    await host.start(...TWO).logged(READY)
    await using weir = await hosts.connect(host)
    await untilActive(weir, [1, 1001])
    const configs = { 'min.insync.replicas': '2' }
    await weir.admin.createTopic({ name: 't', partitions: 1, assignment: [[1, 1001]], configs })
    expect(await weir.producer().send({ topic: 't', value: 'x' })).to.include({ offset: 0 })
  })
})
