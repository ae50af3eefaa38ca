// Tests that Kafka clients read, search and extend a log that was restored without some of its packs.

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { until } from '../../support/ledger.ts'
import { untilBackedUp } from '../../support/restore-point.ts'
import { scratch } from '../../support/scratch.ts'
import { SELECTED } from './clients.ts'
import { skip } from './external-program.ts'
import { kcat } from './kcat.ts'
import { LogPosition } from './program.ts'

const READERS = SELECTED.filter(({ name }) => ['java', 'kcat', 'kafkajs'].includes(name))
/** The gaps are at 0-1, 4-6 and 11-12. The second one aborts the transaction of `cut`, whose commit is at 7. */
const COMMITTED = ['2=plain', '8=committed', '10=last', '13=new']
const UNCOMMITTED = COMMITTED.toSpliced(1, 0, '3=cut')
const STARTS = [0, 1, 4, 6, 12]

describe('interop: a restored log with gaps', function () {
  if (READERS.length === 0) return
  this.timeout(600_000)
  const newDir = scratch('restored-logs')
  const times = new Map<string, number>()
  let cluster: Cluster
  let weir: Weir

  /** The records are large enough to stay in a pack of their own. */
  async function upload(sender: Pick<ReturnType<Weir['producer']>, 'send'>, key: string, count = 1): Promise<void> {
    await untilBackedUp(weir.admin)
    times.set(key, Date.now())
    const record = { topic: 't', key, value: key.padEnd(80_000) }
    await Promise.all(Array.from({ length: count }, () => sender.send(record)))
    await untilBackedUp(weir.admin)
  }

  before(async () => {
    const dir = newDir()
    const brokerConfig = { 'remote.upload.interval.ms': '200' }
    cluster = await startCluster({ controllers: 1, brokers: 1, bucket: pathToFileURL(dir).href, brokerConfig })
    weir = await cluster.connect()
    const { admin } = weir
    await admin.createTopic({ name: 't', partitions: 1 })
    const plain = weir.producer()
    const transactional = weir.producer({ transactionalId: 'x' })
    await upload(plain, 'first lost', 2)
    await upload(plain, 'plain')
    await transactional.transaction(async (transaction) => {
      await upload(transaction, 'cut')
      await upload(plain, 'second lost', 3)
    })
    await transactional.transaction((transaction) => upload(transaction, 'committed'))
    await upload(plain, 'last')
    await upload(plain, 'third lost', 2)
    const atMs = (await admin.describeBackup()).newest!.timeMs
    // While a replica has the records, their packs would be repaired.
    await admin.deleteTopic('t')
    await admin.purgeDeletedTopic('t')
    for (const name of readdirSync(dir, { recursive: true, encoding: 'utf8' }))
      if (name.endsWith('.pack') && readFileSync(join(dir, name)).includes(' lost ')) rmSync(join(dir, name))
    for (const { name } of READERS) {
      await admin.restoreTopic('t', { newName: name, atMs, acceptLoss: true })
      await admin.waitForRestore({ topic: name, timeoutMs: 120_000 })
    }
  })
  after(() => cluster?.close())

  /** The program for kafkajs sends its own fetches, but skipping empty batches is the consumer's task. */
  async function consume(topic: string, from: number, readUncommitted: boolean): Promise<string[]> {
    const kafka = new Kafka({ brokers: [...cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const groupId = `${from}-${readUncommitted}`
    const consumer = kafka.consumer({ groupId, readUncommitted, maxWaitTimeInMs: 50, maxBytesPerPartition: 1 })
    const found: string[] = []
    try {
      await consumer.subscribe({ topic })
      await consumer.run({
        eachMessage: ({ message }) => Promise.resolve(void found.push(`${message.offset}=${String(message.key)}`))
      })
      consumer.seek({ topic, partition: 0, offset: String(from) })
      await until(
        () => Promise.resolve(found.at(-1) === COMMITTED.at(-1) ? undefined : `from ${from}: ${found.join()}`),
        30_000
      )
      return found
    } finally {
      await consumer.disconnect()
    }
  }

  for (const { find, name: topic } of READERS) {
    it(`${topic} appends to it, and seeks into its gaps at both isolation levels`, async function () {
      const found = await find()
      if ('missing' in found) return skip(this, found.missing)
      const address = cluster.kafkaBootstrap[0]!
      for (const all of [COMMITTED, UNCOMMITTED]) {
        const isolation = `isolation.level=read_${all === COMMITTED ? '' : 'un'}committed`
        const properties = join(newDir(), 'client.properties')
        writeFileSync(properties, `${isolation}\nmax.partition.fetch.bytes=1\n`)
        const program = found.start(address, topic === 'java' ? { KAFKA_PROPERTIES: properties } : {})
        const read = async (from: number, count: number) => {
          if (topic === 'kafkajs') return await consume(topic, from, all === UNCOMMITTED)
          if (topic === 'java')
            return (await program.read({ topic, from, count })).map(({ key, offset }) => `${offset}=${atob(key!)}`)
          const { out } = await kcat(address, '-Ceq', '-t', topic, '-o', String(from), '-X', isolation, '-f', '%o=%k ')
          return out.trim().split(' ')
        }
        try {
          if (all === COMMITTED) {
            expect(await program.offset(topic, LogPosition.END)).to.equal(13)
            if (topic === 'kcat') expect(await read(0, 3)).to.deep.equal(all.slice(0, -1))
            const records = [{ key: btoa('new'), value: btoa('x'), headers: [], time: Date.now() }]
            await program.produce({ topic, idempotent: true, records })
          }
          for (const [key, offset] of Object.entries({ 'first lost': 2, 'second lost': 7, 'third lost': 13 }))
            expect(await program.offset(topic, times.get(key)!), key).to.equal(offset)
          for (const from of STARTS) {
            const expected = all.filter((record) => Number.parseInt(record) >= from)
            expect(await read(from, expected.length), `${isolation} from ${from}`).to.deep.equal(expected)
          }
        } finally {
          await program.close()
        }
      }
    })
  }
})
