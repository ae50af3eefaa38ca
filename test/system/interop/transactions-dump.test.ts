// Tests that Kafka's DumpLogSegments can read Weir's transaction data: markers, the aborted transaction index, a
// producer snapshot with an open transaction, and the coordinator's log.

import { expect } from 'chai'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

import { noop } from '../../../src/lib/base/async.ts'
import type { Weir } from '../../../src/client/index.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { dumpLogSegments, LAST_SEEN_ENTRY, parseDump, reportedProblems, type DumpedFile } from './dump-log-segments.ts'
import { skip } from './external-program.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'

const TOPIC = 'bills'
const ID = 'billing'

/**
 * Writes a committed record at offset 0, aborted records at offsets 2 and 3, and a record of an open transaction at
 * offset 5. Returns the producer id.
 */
async function write(weir: Weir): Promise<number> {
  const producer = weir.producer({ transactionalId: ID })
  await producer.transaction((transaction) => transaction.send({ topic: TOPIC, value: 'kept' }))
  await producer
    .transaction(async (transaction) => {
      for (const value of ['lost', 'gone']) await transaction.send({ topic: TOPIC, value })
      throw new Error('given up')
    })
    .catch(noop)
  await new Promise((resolve, reject) => {
    producer
      .transaction(async (transaction) => {
        resolve(await transaction.send({ topic: TOPIC, value: 'open' }))
        await new Promise(noop)
      })
      .catch(reject)
  })
  return (await weir.admin.listTransactions())[0]!.producerId
}

describe("interop: Kafka's DumpLogSegments on transactions", function () {
  if (!isSelected('dump')) return
  this.timeout(200_000)
  const newDir = scratch('transactions-dump')
  let tools: KafkaTools | undefined
  let directory: string
  let producerId: number
  /** The epoch of the coordinator, as the tool prints it. */
  let coordinator: string

  before(async function () {
    const found = await findKafka()
    if ('missing' in found) return skip(this, found.missing)
    tools = new KafkaTools(found.classpath)
    directory = newDir()
    await using cluster = await startCluster({
      directory,
      controllers: 1,
      brokers: 1,
      topics: [{ name: TOPIC, partitions: 1 }],
      brokerConfig: { 'transaction.state.log.num.partitions': '1' }
    })
    const weir = await cluster.connect()
    producerId = await write(weir)
    const { partitions } = await weir.admin.describeTopic('__transaction_state')
    coordinator = `coordinatorEpoch: ${partitions[0]!.leaderEpoch}`
    await cluster.brokers[0]!.stop()
  })
  after(() => tools?.close())

  /** Dumps the newest file with the given extension in partition 0. */
  async function dump(topic: string, ending: string, ...flags: string[]): Promise<DumpedFile> {
    const dir = join(directory, 'broker-1', `${topic}-0`)
    const file = join(
      dir,
      readdirSync(dir)
        .sort()
        .findLast((name) => name.endsWith(ending))!
    )
    const result = await dumpLogSegments(tools!, [file], ...flags)
    expect(reportedProblems(result)).to.deep.equal([])
    return parseDump(result.out).get(file)!
  }

  const textsOf = ({ batches }: DumpedFile) => batches.flatMap(({ records }) => records.map(({ rest }) => rest))

  it('reads the markers', async () => {
    expect(textsOf(await dump(TOPIC, '.log', '--print-data-log'))).to.deep.equal([
      'payload: kept',
      `endTxnMarker: COMMIT ${coordinator}`,
      'payload: lost',
      'payload: gone',
      `endTxnMarker: ABORT ${coordinator}`,
      'payload: open'
    ])
  })

  it('finds the aborted transaction in .txnindex', async () => {
    expect((await dump(TOPIC, '.txnindex')).lines).to.deep.equal([
      `version: 0 producerId: ${producerId} firstOffset: 2 lastOffset: 4 lastStableOffset: 5`
    ])
  })

  it('finds the open transaction in .snapshot', async () => {
    const { lines } = await dump(TOPIC, '.snapshot')
    expect(lines).to.have.length(2)
    expect(lines[0]).to.match(LAST_SEEN_ENTRY)
    expect(lines[1]).to.include(
      `producerId: ${producerId} producerEpoch: 2 ${coordinator} currentTxnFirstOffset: OptionalLong[5] `
    )
  })

  it('decodes every state in the transaction log', async () => {
    const states = textsOf(await dump('__transaction_state', '.log', '--transaction-log-decoder')).map((text) => {
      const [key, value] = /^key: (.*) payload: (.*)$/
        .exec(text)!
        .slice(1)
        .map((json) => (JSON.parse(json) as { readonly data: Readonly<Record<string, unknown>> }).data)
      expect({ ...key, ...value }).to.include({ transactionalId: ID, producerId, transactionTimeoutMs: 60_000 })
      return [value!['transactionStatus'], value!['producerEpoch'], value!['transactionPartitions']]
    })
    const partitions = [{ topic: TOPIC, partitionIds: [0] }]
    expect(states).to.deep.equal([
      ['Empty', 0, null],
      ['Ongoing', 0, partitions],
      ['PrepareCommit', 1, partitions],
      ['CompleteCommit', 1, []],
      ['Ongoing', 1, partitions],
      ['PrepareAbort', 2, partitions],
      ['CompleteAbort', 2, []],
      // The SDK initializes its producer again after an abort.
      ['Empty', 2, null],
      ['Ongoing', 2, partitions]
    ])
  })
})
