// Tests that the partitions that the `publish` drill expects are those that Kafka's Java producer picks.

import { expect } from 'chai'

import { JAVA_PARTITIONS, PARTITION_COUNT } from '../../../src/drill/publish/java-partitions.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { skip } from './external-program.ts'

describe("interop: the Java producer's partitions", function () {
  if (!isSelected('java')) return
  this.timeout(600_000)

  it('are those that the publish drill expects', async function () {
    const java = await CLIENTS.find(({ name }) => name === 'java')!.find()
    if ('missing' in java) return skip(this, java.missing)
    const topic = 'keys'
    await using cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      topics: [{ name: topic, partitions: PARTITION_COUNT }]
    })
    const records = [...JAVA_PARTITIONS.keys()].map((key) => ({
      key: Buffer.from(key).toString('base64'),
      value: null,
      headers: [],
      time: Date.now()
    }))
    const program = java.start(cluster.kafkaBootstrap.join(','))
    await program.produce({ topic, partition: -1, records }).finally(() => program.kill())
    const weir = await cluster.connect()
    const picked = new Map<string, number>()
    for await (const { key, partition } of weir.consumer({ topics: [topic], from: 'start', until: 'end' }))
      picked.set(Buffer.from(key!).toString(), partition)
    expect(Object.fromEntries(picked)).to.deep.equal(Object.fromEntries(JAVA_PARTITIONS))
  })
})
