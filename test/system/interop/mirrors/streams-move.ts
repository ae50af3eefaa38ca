// Moves an exactly-once Kafka Streams word count, which is killed at the source and starts here without local state.

import { expect } from 'chai'
import { join } from 'node:path'

import { Application } from '../application.ts'
import { within } from '../within.ts'
import { record, WAIT, WAIT_MS, type Migration } from './migration.ts'

const MIRROR = 'streams'
const APPLICATION = 'word-count'
const PARTITIONS = 2

export async function moveStreams(migration: Migration, classpath: string): Promise<void> {
  const java = migration.client('kafka')
  const expected = new Map<string, number>()
  const start = (side: 'kafka' | 'weir') => {
    const args = [migration.bootstrap(side), 'lines', 'counts', join(migration.kafka.dir, side), 'exactly_once_v2']
    return Application.java(classpath, 'WordCount', args)
  }
  const write = async (side: 'kafka' | 'weir', line: string) => {
    const records = Array.from({ length: 50 }, () => record('line', line))
    for (let partition = 0; partition < PARTITIONS; partition++) {
      await migration.client(side).produce({ topic: 'lines', partition, idempotent: true, records })
      for (const word of line.split(' ')) expected.set(word, (expected.get(word) ?? 0) + records.length)
    }
  }
  const expectCounts = async (side: 'kafka' | 'weir') => {
    let counts = new Map<string, number>()
    await within(WAIT_MS, async () => {
      const records = (await migration.read(side, 'counts')).flatMap((log) => log.records)
      counts = new Map(records.map(({ key, value }) => [key, Number(value)]))
      const isCounted = [...expected].every(([word, count]) => (counts.get(word) ?? 0) >= count)
      return isCounted ? undefined : `${JSON.stringify([...counts])}; ${app.state}`
    })
    expect(counts, side).to.deep.equal(expected)
  }

  for (const topic of ['lines', 'counts']) await migration.createTopic(topic, PARTITIONS)
  let app = start('kafka')
  try {
    await write('kafka', 'to be or not to be')
    await app.waitForOutput('RUNNING', WAIT_MS)
    await expectCounts('kafka')
    const topics = ['lines', 'counts', `${APPLICATION}-*`].flatMap((name) => ['--topic', name])
    await migration.mirror('create', MIRROR, ...migration.from(), ...topics)
    await migration.mirror('status', MIRROR, ...WAIT)

    await migration.mirror('pause', MIRROR)
    await write('kafka', 'that is the question')
    await expectCounts('kafka')
    await write('kafka', 'to die to sleep')
    await app.kill()
    await write('kafka', 'to sleep perchance to dream')
    // Streams deletes the consumed records of its repartition topic every 30 s, so a mirror that lags misses them.
    const topic = Object.keys((await java.metadata()).topics).find((name) => name.endsWith('-repartition'))!
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { offset } = await java.committed(APPLICATION, topic, partition)
      await migration.probe.run({ op: 'trim', topic, partition, offset: offset ?? 0 })
    }
    await migration.mirror('resume', MIRROR)
    await migration.mirror('promote', MIRROR, '--yes', '--accept', 'access:enforcement', ...WAIT)

    app = start('weir')
    // The new words follow all others in every partition, so a count that is still rising cannot pass.
    await write('weir', 'to be a b c d e f g h')
    await app.waitForOutput('RUNNING', WAIT_MS)
    await expectCounts('weir')
  } finally {
    await app.kill()
  }
}
