// Tests how `weir broker --processes` chooses the number of brokers, their configurations and their shares of budgets.

import { expect } from 'chai'

import { budgetBytes, tailCacheBytes } from '../../../../broker/wiring/memory.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { autoProcesses, planProcesses } from '../../../../src/cli/supervisor/host-plan.ts'
import { PORT_STEP } from '../../../../src/cli/supervisor/process-numbers.ts'
import { loadConfig } from '../../../../src/lib/config/config.ts'
import { FOREVER, MIB } from '../../../../src/lib/config/key.ts'
import { BROKER_KEYS } from '../../../../src/lib/config/keys.ts'
import { LiveConfig } from '../../../../src/lib/config/live-config.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { cgroupCpuQuota, cgroupMemoryLimit } from '../../../../src/lib/os/cgroup.ts'
import { diskError } from '../../../../src/lib/os/disk-error.ts'
import { readStoredProcesses, rejectAbandonedReplicas } from '../../../../src/lib/storage/process-dirs.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const GIB = 1024 * MIB

function configOf(flags: Readonly<Record<string, string>> = {}) {
  const required = { 'node.id': '1', 'cluster.id': 'c', listen: 'h:7201', 'data.dir': '/d', controllers: '1@h:7101' }
  return loadConfig(BROKER_KEYS, 'broker', { flags: { ...required, ...flags } })
}

describe('the brokers of a host', () => {
  it('derive their ids, addresses and files from one configuration', () => {
    const config = configOf({
      http: 'h:0',
      advertised: '[fd00::1]:443',
      'kafka.listen': 'A://[::1]:9092 , B://h:9093',
      'tls.cert.file': '/certs/a.crt',
      'tls.key.file': '/keys/a.key'
    })
    const [first, , third] = planProcesses(config, 3, PORT_STEP)
    expect(first).to.deep.equal({ ...config, 'broker.host.id': 'host-1' })
    expect(third).to.deep.equal({
      ...first,
      'node.id': 2001,
      listen: 'h:9201',
      advertised: '[fd00::1]:2443',
      'kafka.listen': 'A://[::1]:11092 , B://h:11093',
      'data.dir': '/d/process.2',
      'tls.cert.file': '/certs/broker-2001.pem',
      'tls.key.file': '/keys/broker-2001.key'
    })
    expect(planProcesses(configOf({ 'broker.host.id': 'a' }), 2, 1)[1]).to.include({
      'broker.host.id': 'a',
      listen: 'h:7202'
    })
  })

  it('collide neither with those of other hosts nor with the default ports', () => {
    const used = [1, 2, 3].flatMap((id) => {
      const flags = { 'node.id': `${id}`, listen: `h:720${id}`, http: `h:730${id}`, 'kafka.listen': `h:${9091 + id}` }
      const planned = planProcesses(configOf(flags), 48, PORT_STEP)
      return [
        `h:710${id}`,
        `h:740${id}`,
        ...planned.flatMap((one) => [one['node.id'], one.listen, one.http, one['kafka.listen']])
      ]
    })
    expect(new Set(used).size).to.equal(used.length)
  })

  it('reject a configuration that does not fit', () => {
    for (const [flags, message] of [
      [{ http: '0.0.0.0:8201' }, 'listen of broker 1001 and http of broker 1 would both use port 8201'],
      [{ advertised: 'x:1', 'kafka.advertised': 'x:1001' }, 'would both use port 1001'],
      [{ listen: 'h:6101' }, 'listen of broker 1001 and controller 1 would both use port 7101'],
      [{ listen: '0.0.0.0:6101', advertised: 'h:6101' }, 'advertised of broker 1001 and controller 1'],
      [{ http: 'h:65000' }, 'port 66000'],
      [{ 'node.id': '2147483647' }, 'id 2147484647'],
      [{ 'memory.budget.bytes': `${63 * MIB}` }, 'too small for 2 processes']
    ] as const) {
      expect(() => planProcesses(configOf(flags), 2, PORT_STEP)).to.throw(message)
    }
  })

  it('are as many as the cores and the memory allow', () => {
    const count = (cores: number, gib: number, flags = {}) => autoProcesses(configOf(flags), cores, gib * GIB)
    expect([count(0.5, 8), count(2.5, 8), count(8, 3), count(8, 0.5), count(96, 512)]).to.deep.equal([1, 2, 3, 1, 16])
    expect(count(8, 8, { 'memory.budget.bytes': `${100 * MIB}` })).to.equal(3)
  })

  it('respect the CPU quota of a cgroup and of its ancestors', () => {
    const quota = (own: string, files: Readonly<Record<string, string>>) =>
      cgroupCpuQuota((path) =>
        path === '/proc/self/cgroup' ? own : (files[path.replace('/sys/fs/cgroup/', '')] ?? '')
      )
    expect(quota('0::/a/b\n', { 'a/b/cpu.max': 'max 100000\n', 'a/cpu.max': '250000 100000\n' })).to.equal(2.5)
    expect(quota('0::/\n', { 'cpu.max': '50000 100000\n' })).to.equal(0.5)
    const version1 = { 'cpu/cpu.cfs_quota_us': '300000\n', 'cpu/cpu.cfs_period_us': '100000\n' }
    expect(quota('2:cpuset:/\n1:cpu,cpuacct:/docker/x\n', version1)).to.equal(3)
    expect(quota('1:cpu:/\n', { ...version1, 'cpu/cpu.cfs_quota_us': '-1\n' })).to.equal(Infinity)
    expect(quota('', {})).to.equal(Infinity)
  })

  it('respect the memory limit of a cgroup and of its ancestors', () => {
    const limit = (own: string, files: Readonly<Record<string, string>>) =>
      cgroupMemoryLimit((path) =>
        path === '/proc/self/cgroup' ? own : (files[path.replace('/sys/fs/cgroup/', '')] ?? '')
      )
    const none = '9223372036854771712\n'
    const small = `${GIB / 2}\n`
    const large = `${GIB}\n`
    expect([
      limit('0::/a/b\n', { 'a/b/memory.max': 'max\n', 'a/memory.max': small }),
      limit('0::/a/b\n', { 'a/b/memory.max': large, 'a/memory.high': small }),
      limit('4:memory:/a/b\n0::/\n', {
        'memory/a/b/memory.limit_in_bytes': none,
        'memory/a/memory.limit_in_bytes': small
      }),
      limit('4:memory:/pod/x\n', {
        'memory/memory.limit_in_bytes': none,
        'memory/memory.stat': `rss 1\nhierarchical_memory_limit ${small}`
      })
    ]).to.deep.equal([GIB / 2, GIB / 2, GIB / 2, GIB / 2])
    expect([limit('0::/a\n', { 'a/memory.max': 'max\n' }), limit('', {})]).to.deep.equal([Infinity, Infinity])
  })

  it('share the journal and the rate limits, also after a dynamic change', () => {
    const live = new LiveConfig(BROKER_KEYS, configOf({ 'log.scrub.bytes.per.second': '0' }), new FakeLogger(), 4)
    const constant = {
      'log.journal.bytes': 128 * MIB,
      'log.scrub.bytes.per.second': 0,
      'log.cleaner.io.max.bytes.per.second': 12 * MIB,
      'leader.replication.throttled.rate': FOREVER
    }
    expect(live.values).to.include({ ...constant, 'move.max.bytes.per.second': 25 * MIB })
    const cluster = new Map([['move.max.bytes.per.second', '4000']])
    live.update({ ...EMPTY_IMAGE, featureLevel: 2, configs: { ...EMPTY_IMAGE.configs, cluster } }, 1)
    expect(live.values).to.include({ ...constant, 'move.max.bytes.per.second': 1000 })
  })

  it('share the size of the quarantine, unless it is unlimited', () => {
    const name = 'log.quarantine.retention.bytes'
    const shareOf = (text: string) =>
      new LiveConfig(BROKER_KEYS, configOf({ [name]: text }), new FakeLogger(), 4).values[name]
    expect(['4000', '0', '-1'].map(shareOf)).to.deep.equal([1000, 0, -1])
  })

  it('are neither held up by an unreadable directory, nor abandon it', async () => {
    const list = (dir: string) =>
      dir === '/d' ? Promise.resolve(['process.1']) : Promise.reject(diskError('EIO', dir, 'list'))
    const stored = await readStoredProcesses({ list }, '/d')
    expect(() => rejectAbandonedReplicas(stored, 2)).not.to.throw()
    expect(() => rejectAbandonedReplicas(stored, 1)).to.throw('/d/process.1')
  })

  it('share the memory budget and the tail cache', () => {
    expect([budgetBytes(GIB, 8 * GIB, 4), budgetBytes(-1, 8 * GIB, 4)]).to.deep.equal([GIB / 4, GIB])
    const time = new FakeTime()
    expect(tailCacheBytes(configOf(), new MemoryBudget({ clock: time, timers: time }, GIB, noop), 4)).to.equal(8 * MIB)
  })
})
