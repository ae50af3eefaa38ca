// Tests that Kafka clients read past the empty batches that compaction leaves. kafka-go panics on two in a row.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { compact, EAGER_COMPACTION, FAST_CLEANER, FILLER } from '../../support/compacted-topics.ts'
import { SELECTED } from './clients.ts'
import { skip } from './external-program.ts'
import { LogPosition } from './program.ts'

const READERS = SELECTED.filter(({ name }) => ['kafka-go', 'franz-go', 'sarama', 'java', 'kcat'].includes(name))
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

describe('interop: a log with empty batches', function () {
  if (READERS.length === 0) return
  this.timeout(600_000)
  let cluster: Cluster
  let weir: Weir

  /** Writes one batch for each key, with a new idempotent producer. */
  async function write(topic: string, keys: readonly string[], value: string | null): Promise<void> {
    await using producer = weir.producer()
    for (const key of keys) await producer.send({ topic, key, value })
  }

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, brokerConfig: FAST_CLEANER })
    weir = await cluster.connect()
    for (const [topic, size] of Object.entries({ small: 10, large: 300_000 })) {
      await weir.admin.createTopic({ name: topic, partitions: 1 })
      await write(topic, ['first'], 'x'.repeat(size))
      for (let round = 0; round < 2; round++) await write(topic, KEYS, 'x'.repeat(size))
      await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: EAGER_COMPACTION })
      await compact(cluster, weir, topic)
    }
    await weir.admin.createTopic({ name: 'ending', partitions: 1, configs: EAGER_COMPACTION })
    await write('ending', KEYS, 'x')
    await write('ending', ['gone'], null)
    await compact(cluster, weir, 'ending', 3)
  })
  after(() => cluster?.close())

  for (const { find, name } of READERS) {
    it(`${name} reads each record once, from the start and from within the empty batches`, async function () {
      const found = await find()
      if ('missing' in found) return skip(this, found.missing)
      const program = found.start(cluster.kafkaBootstrap.join(','), {})
      const read = async (topic: string, from: number, count: number) =>
        (await program.read({ topic, from, count })).map(({ key }) => atob(key!))
      try {
        // Large batches would be sent straight from the page cache.
        for (const topic of ['small', 'large']) {
          expect(await read(topic, LogPosition.START, 8)).to.deep.equal(['first', ...KEYS, FILLER])
          expect(await read(topic, 2, 7)).to.deep.equal([...KEYS, FILLER])
        }
        expect(await read('ending', LogPosition.START, 7)).to.deep.equal([...KEYS, FILLER])
      } finally {
        await program.close()
      }
    })
  }
})
