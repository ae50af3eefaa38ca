// Tests that franz-go works with its default request size, and when many connections share its address.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'

import { startCluster } from '../../../src/testing/cluster.ts'
import { RawClients } from '../memory/raw-clients.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { skip } from './external-program.ts'

const TOPIC = 'bulk'
const PARTITIONS = 48
const LATEST = -1

describe('interop: default request size and connection limits', function () {
  if (!isSelected('franz-go')) return
  this.timeout(600_000)

  for (const [count, connections] of [
    [4_000, 0],
    [10, 1_100]
  ] as const) {
    it(`franz-go delivers ${count} records of 10 kB beside ${connections} other connections`, async function () {
      const found = await CLIENTS.find(({ name }) => name === 'franz-go')!.find()
      if ('missing' in found) return skip(this, found.missing)
      await using cluster = await startCluster({
        controllers: 1,
        brokers: 1,
        topics: [{ name: TOPIC, partitions: PARTITIONS }]
      })
      const address = cluster.kafkaBootstrap[0]!
      const random = (bytes: number) => randomBytes(bytes).toString('base64')
      const records = Array.from({ length: count }, () => ({
        key: random(8),
        value: random(10_000),
        headers: [],
        time: Date.now()
      }))
      const others = new RawClients()
      const program = found.start(address)
      try {
        for (let index = 0; index < connections; index++) await others.tcp(address)
        await program.produce({ topic: TOPIC, partition: -1, records })
        let stored = 0
        for (let index = 0; index < PARTITIONS; index++) stored += (await program.offset(TOPIC, LATEST, index))!
        expect(stored).to.equal(count)
      } finally {
        program.kill()
        others.close()
      }
    })
  }
})
