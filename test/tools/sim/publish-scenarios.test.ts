// Tests a Publish call that continues on its entry broker after its client has given it up.

import { expect } from 'chai'

import { methods } from '../../../src/rpc/protos.ts'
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
