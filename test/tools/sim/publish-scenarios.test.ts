// Tests a Publish call that continues on its entry broker after its client has given it up, and a throttled one.

import { expect } from 'chai'

import { methods } from '../../../src/lib/rpc/protos.ts'
import { drain } from './scenario-records.ts'
import { scenario } from './scenario.ts'
import { PUBLISHER } from './swarm/records.ts'

describe('a Publish call that was given up', () => {
  for (const storedBatches of [2, 7]) {
    it(`stores nothing after the next call, if it had stored ${storedBatches} batches`, () =>
      scenario(1, 2, async ({ cluster, leader, weir, world }) => {
        await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'max.message.bytes': '1024' } })
        await world.sleep(1_000)
        const { network } = cluster.clientPorts('publisher')
        const publish = (address: string, producerToken: Uint8Array, values: readonly string[] = []) => {
          const headers = [{ key: 'id', value: Buffer.from(PUBLISHER) }]
          const records = values.map((value) => ({ value: Buffer.from(value), headers, timestamp: 0, offset: 0 }))
          return network.dial(address).call(methods.records.publish, { topic: 't', producerToken, records }, 10_000)
        }
        const { address, broker } = leader()
        const entry = cluster.brokers.find((node) => node !== leader())!
        const { log } = broker!.replicas.partition(cluster.image!.topicIdByName.get('t')!, 0)!
        const first = await publish(address, new Uint8Array(0))
        const values = Array.from({ length: 40 }, () => 'x'.repeat(600))
        const givenUp = publish(entry.address, first.producerToken, values).catch((error: unknown) => error)
        await world.until(() => log.logEndOffset >= storedBatches, 5_000, 0.1)
        const second = await publish(address, first.producerToken)
        await publish(address, second.producerToken, ['next'])
        const outcome = await givenUp
        expect((await drain(weir.consumer({ topics: ['t'], from: 'start' }))).at(-1)).to.equal('next')
        expect(outcome).to.have.property('name', 'INVALID_PRODUCER_EPOCH')
      }))
  }
})

describe('a Publish call that its quota delays beyond its deadline', () => {
  it('is completed by repeating it', () =>
    scenario(1, 2, async ({ cluster, leader, weir, world }) => {
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'max.message.bytes': '1024' } })
      await weir.admin.setQuota({ user: 'ANONYMOUS' }, { producer_byte_rate: 1_000 })
      await world.sleep(1_000)
      const peer = cluster.clientPorts('publisher').network.dial(leader().address)
      const { publish } = methods.records
      const { producerToken } = await peer.call(
        publish,
        { topic: 't', producerToken: new Uint8Array(0), records: [] },
        3_000
      )
      const record = {
        value: Buffer.alloc(600),
        headers: [{ key: 'id', value: Buffer.from(PUBLISHER) }],
        timestamp: 0,
        offset: 0
      }
      const request = { topic: 't', producerToken, records: Array.from({ length: 15 }, () => record) }
      const outcomes = []
      while (outcomes.length < 10 && outcomes.at(-1) !== 'OK') {
        outcomes.push(await peer.call(publish, request, 3_000).then(() => 'OK', String))
      }
      expect(outcomes).to.have.length.above(2).and.include('OK')
      expect(await drain(weir.consumer({ topics: ['t'], from: 'start' }))).to.have.length(15)
    }))
})
