// Writes the topics of the damage matrix, and says which offsets a consumer sees. The value of a record is its name.

import { until } from '../polling.ts'
import { recordName, type OffsetRange } from './damage-checks.ts'
import { waitForPoint, type TrialContext } from './restore-trial.ts'

const TIERED = { 'remote.storage.enable': 'true', 'segment.bytes': '1024' }
const TRANSACTIONAL = { plain: {}, tiered: TIERED, cold: { ...TIERED, 'local.retention.ms': '1' } }
const PARTITIONS = [0, 1]
const TARGETS = Object.keys(TRANSACTIONAL).flatMap((topic) => PARTITIONS.map((partition) => ({ topic, partition })))
/** A transaction adds a batch and a marker to every partition. The batch fills a segment of a tiered one. */
const BATCH_RECORDS = 10
const TRANSACTION_OFFSETS = BATCH_RECORDS + 1
const VALUE_BYTES = 80
/** This partition has no transactions, and enough large uploads for a page. */
const PAGED = { topic: 'paged', partition: 0 }
const PAGED_RECORDS = 17
const PAGED_VALUE_BYTES = 65_536
const ABORT = new Error('the drill aborts this transaction')

export class DamageWorkload {
  #endOffset = 0

  get written(): OffsetRange[] {
    const transactional = TARGETS.map((target) => ({ ...target, fromOffset: 0, toOffset: this.#endOffset }))
    return [...transactional, { ...PAGED, fromOffset: 0, toOffset: PAGED_RECORDS }]
  }

  async createTopics(context: TrialContext): Promise<void> {
    const { clock, weir } = context
    for (const [name, configs] of Object.entries(TRANSACTIONAL))
      await weir.admin.createTopic({ name, partitions: PARTITIONS.length, replicationFactor: 2, configs })
    await weir.admin.createTopic({ name: PAGED.topic, partitions: 1, replicationFactor: 2 })
    const producer = weir.producer({ acks: 'all', compression: 'none' })
    for (let offset = 0; offset < PAGED_RECORDS; offset++) {
      await producer.send({ ...PAGED, value: recordName(PAGED, offset).padEnd(PAGED_VALUE_BYTES) })
      await waitForPoint(context, clock.wallMs())
    }
    await producer.close()
  }

  async addTransactions(context: TrialContext, count: number): Promise<void> {
    const { clock, weir } = context
    const producer = weir.producer({ transactionalId: 'drill', compression: 'none', lingerMs: 20 })
    for (let left = count; left > 0; left--) {
      const start = this.#endOffset
      const offsets = Array.from({ length: BATCH_RECORDS }, (_, at) => start + at)
      const records = TARGETS.flatMap((to) =>
        offsets.map((at) => ({ ...to, value: recordName(to, at).padEnd(VALUE_BYTES) }))
      )
      try {
        await producer.transaction(async (transaction) => {
          await Promise.all(records.map((record) => transaction.send(record)))
          // This puts the markers into other packs than their records.
          await waitForPoint(context, clock.wallMs())
          if (isAborted(start)) throw ABORT
        })
      } catch (error) {
        if (error !== ABORT) throw error
      }
      this.#endOffset += TRANSACTION_OFFSETS
      await until(context, 'the sealed segments to be tiered', async () => {
        const [tiered, cold] = await Promise.all([weir.admin.describeTier('tiered'), weir.admin.describeTier('cold')])
        const ends = [...tiered.map((one) => one.remoteEndOffset), ...cold.map((one) => one.localStartOffset)]
        return ends.every((end) => end >= start + BATCH_RECORDS)
      })
      await waitForPoint(context, clock.wallMs())
    }
    await producer.close()
  }
}

function isAborted(offset: number): boolean {
  return Math.floor(offset / TRANSACTION_OFFSETS) % 3 === 1
}

/** False for markers and aborted records. */
export function isCommitted(topic: string, offset: number): boolean {
  return topic === PAGED.topic || (offset % TRANSACTION_OFFSETS < BATCH_RECORDS && !isAborted(offset))
}

/** A restore must abort the transaction that is open where damage begins, unless the tier knows its outcome. */
export function withOpenTransaction(range: OffsetRange, tieredRecords: ReadonlySet<string>): OffsetRange {
  const fromOffset = range.fromOffset - (range.fromOffset % TRANSACTION_OFFSETS)
  return range.topic === PAGED.topic || tieredRecords.has(recordName(range, fromOffset))
    ? range
    : { ...range, fromOffset }
}
