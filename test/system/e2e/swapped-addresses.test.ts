// Tests a running client and cluster while two nodes get each other's IP address, and DNS lags behind.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { expect } from 'chai'

import { secureClient, secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect } from '../../../src/client/index.ts'
import { parseAddress } from '../../../src/lib/base/address.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { FakeDns } from '../../support/fake-dns.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'

const IDS = [1, 2, 3]
const DNS_LAG_MS = 2_000
const nameOf = (id: number) => `broker-${id}.invalid`
const ipOf = (slot: number) => `127.0.0.${10 + slot}`

const HOSTS_IN_CERTIFICATE = {
  'without TLS': undefined,
  'with a certificate for each name': (id: number) => [nameOf(id)],
  'with certificates that are valid for all names': () => IDS.map(nameOf)
}

describe('two nodes that swap their IP addresses', () => {
  const newDir = scratch('swapped-addresses')
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start(hostsOf: ((id: number) => string[]) | undefined) {
    const dns = new FakeDns()
    const common: Record<string, string> = { 'cluster.id': 'swap' }
    const options = { controllers: 1, brokerConfig: common, controllerConfig: common }
    const cluster = await startCluster(options)
    opened.push(dns, cluster)
    const { port } = parseAddress(cluster.broker(1).address)!
    const dir = newDir()
    const nodes = hostsOf && [
      { kind: 'controller' as const, id: 1, hosts: ['127.0.0.1'] },
      ...IDS.map((id) => ({ kind: 'broker' as const, id, hosts: hostsOf(id) }))
    ]
    const secured = nodes && (await secureNodes(dir, 'swap', nodes, 30))
    if (secured) await secureClient(dir, 'admin', cluster, 30)
    const startAt = (id: number, slot: number) => {
      const addresses = { listen: `${ipOf(slot)}:${port}`, advertised: `${nameOf(id)}:${port}` }
      options.brokerConfig = { ...common, ...secured?.get(`broker-${id}`), ...addresses }
      return cluster.broker(id).start()
    }
    for (const node of [...cluster.brokers, ...cluster.controllers]) await node.stop()
    options.controllerConfig = { ...common, ...secured?.get('controller-1') }
    await cluster.controller(1).start()
    for (const id of IDS) dns.hosts.set(nameOf(id), [ipOf(id)])
    await Promise.all(IDS.map((id) => startAt(id, id)))
    const untilActive = () => until(() => Promise.resolve(cluster.brokers.find(({ isActive }) => !isActive)?.detail))
    await untilActive()
    const weir = await connect({
      bootstrap: IDS.map((id) => `${nameOf(id)}:${port}`),
      ...(secured && { tls: { ca: join(dir, 'ca.pem'), cert: join(dir, 'clients', 'admin.pem') } })
    })
    opened.push(weir)
    return { cluster, dns, startAt, untilActive, weir }
  }

  for (const [title, hostsOf] of Object.entries(HOSTS_IN_CERTIFICATE)) {
    it(`are reached again by a running client and by each other, as brokers ${title}`, async () => {
      const { cluster, dns, startAt, untilActive, weir } = await start(hostsOf)
      await weir.admin.createTopic({ name: 'single', partitions: 3, replicationFactor: 1 })
      await weir.admin.createTopic({ name: 'copied', partitions: 3, replicationFactor: 3 })
      const topics = ['single', 'copied']
      const producer = weir.producer()
      const sendToAll = (value: string) =>
        Promise.all(topics.flatMap((topic) => [0, 1, 2].map((partition) => producer.send({ topic, partition, value }))))
      const received: string[] = []
      const consumer = weir.consumer({ topics, from: 'start' })
      const consuming = (async () => {
        for await (const { value } of consumer) if (received.push(String(Buffer.from(value!))) === 12) return
      })()
      consuming.catch(() => {})
      await sendToAll('before')

      await Promise.all([cluster.broker(1).kill(), cluster.broker(2).kill()])
      await Promise.all([startAt(1, 2), startAt(2, 1)])
      await untilActive()
      const sent = sendToAll('during')
      sent.catch(() => {})
      await weir.admin.describeHealth()
      await sleep(DNS_LAG_MS)
      dns.hosts.set(nameOf(1), [ipOf(2)]).set(nameOf(2), [ipOf(1)])

      await sent
      await consuming
      expect(received.filter((value) => value === 'during')).to.have.length(6)
      await until(async () => JSON.stringify((await weir.admin.describeHealth()).problems[0]))
      const again = weir.consumer({ topics, from: 'start', until: 'end' })
      let count = 0
      for await (const _ of again) count++
      expect(count).to.equal(12)
    })
  }

  it('are reached again as controllers, also by forwarded calls', async () => {
    const dns = new FakeDns()
    const options = { brokers: 1, brokerConfig: {}, controllerConfig: {} }
    const cluster = await startCluster(options)
    opened.push(dns, cluster)
    const { port } = parseAddress(cluster.controller(1).address)!
    const hostOf = (id: number) => `controller-${id}.invalid`
    const controllers = IDS.map((id) => `${id}@${hostOf(id)}:${port}`).join()
    const startAt = (id: number, slot: number) => {
      options.controllerConfig = { controllers, listen: `${ipOf(slot)}:${port}` }
      return cluster.controller(id).start()
    }
    for (const node of [...cluster.brokers, ...cluster.controllers]) await node.stop()
    for (const id of IDS) dns.hosts.set(hostOf(id), [ipOf(id)])
    await Promise.all(IDS.map((id) => startAt(id, id)))
    options.brokerConfig = { controllers }
    await cluster.broker(1).start()
    const viaBroker = await cluster.connect()
    const viaControllers = await connect({ bootstrap: IDS.map((id) => `${hostOf(id)}:${port}`) })
    opened.push(viaControllers)
    const useEachController = async (round: string) => {
      for (const id of IDS) {
        await until(() => viaBroker.admin.transferLeadership(id).then(() => undefined, String), 30_000)
        await viaBroker.admin.createTopic({ name: `${round}-${id}`, partitions: 1 })
        await viaBroker.producer().send({ topic: `${round}-${id}`, value: 'v' })
        await until(async () => JSON.stringify((await viaControllers.admin.describeHealth()).problems[0]))
      }
    }
    await useEachController('before')

    await Promise.all([cluster.controller(1).kill(), cluster.controller(2).kill()])
    await Promise.all([startAt(1, 2), startAt(2, 1)])
    await viaControllers.admin.describeHealth()
    await sleep(DNS_LAG_MS)
    dns.hosts.set(hostOf(1), [ipOf(2)]).set(hostOf(2), [ipOf(1)])
    await useEachController('after')
  })

  it('make a starting broker exit only if all its controllers belong to another cluster', async () => {
    const other = await startCluster({ controllers: 1, brokers: 0 })
    const options = { controllers: 1, brokers: 1, brokerConfig: {} }
    const cluster = await startCluster(options)
    opened.push(other, cluster)
    const broker = cluster.broker(1)
    const restartWith = async (...addresses: string[]) => {
      await broker.stop()
      options.brokerConfig = { controllers: addresses.map((address, index) => `${index + 1}@${address}`).join() }
      await broker.start()
      await until(() => (broker.isActive || broker.detail.startsWith('died') ? undefined : broker.detail))
      return broker.detail
    }
    const foreign = other.controller(1).address
    const own = cluster.controller(1).address
    expect(await restartWith(foreign, own)).to.equal('active')
    expect(await restartWith(foreign)).to.match(/^died.*belongs to cluster/)
  })
})
