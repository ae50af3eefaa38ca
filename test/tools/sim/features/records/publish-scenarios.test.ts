// Tests Publish calls that are abandoned, throttled, or fail with a part of their records stored.

import { expect } from 'chai'

import type { WeirError } from '../../../../../src/lib/base/error-code.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../../support/failures.ts'
import { drain } from '../../scenario-records.ts'
import { scenario, type Scenario } from '../../scenario.ts'
import { PUBLISHER } from '../../swarm/records.ts'

describe('a Publish call that was abandoned', () => {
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
        const abandoned = publish(entry.address, first.producerToken, values).catch((error: unknown) => error)
        await world.until(() => log.logEndOffset >= storedBatches, 5_000, 0.1)
        const second = await publish(address, first.producerToken)
        await publish(address, second.producerToken, ['next'])
        const outcome = await abandoned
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

describe('a Publish call that fails', () => {
  /** Prepares a call of ten batches through a follower. */
  async function prepare({ cluster, leader, weir, world }: Scenario) {
    await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'max.message.bytes': '1024' } })
    await world.sleep(1_000)
    const entry = cluster.brokers.find((node) => node !== leader())!
    const peer = cluster.clientPorts('publisher').network.dial(entry.address)
    const headers = [{ key: 'id', value: Buffer.from(PUBLISHER) }]
    const send = (producerToken: Uint8Array, length: number, timeoutMs: number) => {
      const records = Array.from({ length }, () => ({ value: Buffer.alloc(600), headers, timestamp: 0, offset: 0 }))
      return peer.call(methods.records.publish, { topic: 't', producerToken, records }, timeoutMs)
    }
    const { producerToken } = await send(new Uint8Array(0), 0, 3_000)
    return {
      entry,
      renew: () => send(producerToken, 0, 3_000),
      fail: async (timeoutMs: number, token = producerToken) =>
        (await failureOf(send(token, 10, timeoutMs))) as WeirError,
      log: leader().broker!.replicas.partition(cluster.image!.topicIdByName.get('t')!, 0)!.log
    }
  }

  for (const [event, cause] of [
    ['the deadline', /before the deadline/],
    ['a shutdown', /is shutting down/],
    ['the loss of the controller', /cannot reach the active controller/]
  ] as const) {
    it(`reports what was, may have been and was not stored at ${event}`, () =>
      scenario(1, 2, async (setup) => {
        const { cluster, leader, world } = setup
        const { entry, fail, log } = await prepare(setup)
        const failure = fail(event === 'the deadline' ? 1_000 : 30_000)
        await world.until(() => log.logEndOffset === 4, 5_000, 0.01)
        const heal = cluster.split([leader().name], [entry.name], 'out')
        if (event === 'a shutdown') entry.stop()
        if (event === 'the loss of the controller') for (const controller of cluster.controllers) controller.kill()
        const { hint, message, metadata } = await failure
        expect(message).to.match(cause)
        expect(hint).to.match(/^of 10 records: 3 stored, 1 possibly stored, 6 not stored unless by an earlier attempt;/)
        expect(hint).to.match(/repeat the same request, or to abandon the call, renew the token/)
        expect(metadata).to.include({ storedIndices: '0-2', possiblyStoredCount: '1', notStoredIndices: '4-9' })
        heal()
        await world.sleep(10_000)
        for (const node of cluster.nodes) if (!node.isUp) node.start()
        await world.until(() => cluster.isFullyUp, 60_000)
        expect(await drain(setup.weir.consumer({ topics: ['t'], from: 'start' }))).to.have.length(4)
      }))
  }

  it('warns of duplicates if it has no token, and can be abandoned while its leader is unreachable', () =>
    scenario(1, 2, async (setup) => {
      const { entry, fail, renew } = await prepare(setup)
      const heal = setup.cluster.split([setup.leader().name], [entry.name], 'out')
      const { hint } = await fail(3_000, new Uint8Array(0))
      expect(hint).to.match(/ 1 possibly stored, .* without a producer_token, repeating the request can store/)
      expect((await renew()).producerToken).to.not.have.length(0)
      heal()
    }))
})
