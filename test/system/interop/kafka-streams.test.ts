// Tests that a Kafka Streams word count survives a broker failure. The application is also restarted with an empty
// state directory, and must then restore its counts from its compacted changelog topic.

import { expect } from 'chai'

import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { scratch } from '../../support/scratch.ts'
import { Application } from './application.ts'
import { isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { findWordCount } from './jars.ts'
import { within } from './within.ts'

const PARTITIONS = 3
const COUNT_MS = 120_000

describe('interop: Kafka Streams', function () {
  if (!isSelected('streams')) return
  this.timeout(3 * COUNT_MS)
  const newDir = scratch('kafka-streams')
  let classpath = ''

  before(async function () {
    this.timeout(400_000)
    const found = await findWordCount()
    if ('missing' in found) return skip(this, found.missing)
    classpath = found.classpath
  })

  for (const guarantee of ['at_least_once', 'exactly_once_v2'] as const) {
    it(`counts words (${guarantee}) across a broker failure and a restart without local state`, async () => {
      await using cluster = await startCluster()
      const weir = await cluster.connect()
      await weir.admin.createTopics(
        ['lines', 'counts'].map((name) => ({ name, partitions: PARTITIONS, replicationFactor: 3 }))
      )
      const lines = weir.producer()
      const bootstrap = cluster.kafkaBootstrap.join(',')
      const start = () => Application.java(classpath, 'WordCount', [bootstrap, 'lines', 'counts', newDir(), guarantee])
      const expected = new Map<string, number>()
      const write = async (line: string) => {
        await lines.send({ topic: 'lines', key: line, value: line })
        for (const word of line.split(' ')) expected.set(word, (expected.get(word) ?? 0) + 1)
      }
      let app = start()
      const counted = () =>
        within(COUNT_MS, async () => {
          const counts = await latestCounts(cluster)
          const missing = [...expected].filter(([word, count]) => (counts.get(word) ?? 0) < count)
          return missing.length === 0 ? undefined : `${JSON.stringify({ missing, counts: [...counts] })}; ${app.state}`
        })
      try {
        for (const line of ['to be or not to be', 'that is the question']) await write(line)
        await counted()
        expect(await latestCounts(cluster), 'word counts before any failure').to.deep.equal(expected)

        await cluster.broker(await cluster.leaderOf('lines', 0)).kill()
        for (const line of ['to die to sleep', 'to sleep perchance to dream']) await write(line)
        await counted()

        await app.kill()
        app = start()
        await write('to be')
        await counted()
        if (guarantee === 'exactly_once_v2') expect(await latestCounts(cluster)).to.deep.equal(expected)
      } finally {
        await app.kill()
      }
    })
  }
})

const textOf = (bytes: Uint8Array | null) => new TextDecoder().decode(bytes ?? undefined)

/** Returns the latest count of each word. */
async function latestCounts(cluster: Cluster): Promise<Map<string, number>> {
  const weir = await cluster.connect()
  const counts = new Map<string, number>()
  for await (const { key, value } of weir.consumer({
    topics: ['counts'],
    from: 'start',
    until: 'end',
    isolation: 'read_committed'
  })) {
    counts.set(textOf(key), Number(textOf(value)))
  }
  return counts
}
