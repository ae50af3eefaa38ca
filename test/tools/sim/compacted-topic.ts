// The workload for a compacted topic. A producer writes values and tombstones, and slow readers verify that they see
// the latest value of each key.

import type { WeirError } from '../../../src/lib/base/error-code.ts'
import type { ConsumedRecord, Weir } from '../../../src/client/types.ts'
import { recordsIn } from '../../../src/lib/records/record.ts'
import { CompactionSkew } from './checkers/compaction-skew.ts'
import { COMPACTED_TOPIC, KeyedHistory, type CompactedRead } from './checkers/keyed-history.ts'
import { LogScanner } from './checkers/log-scanner.ts'
import type { WorkloadDependencies } from './workload-dependencies.ts'

const KEYS = 4
const RECORDS_AT_ONCE = 10
const SEND_TIMEOUT_MS = 15_000
/**
 * The values of delete.retention.ms to test. With 8 s, most reads finish before any tombstone expires. With 0, a
 * replica that was down has to be rebuilt.
 */
const DELETE_RETENTIONS_MS = [8_000, 0]

export class CompactedTopic {
  readonly history: KeyedHistory
  readonly #deps: WorkloadDependencies
  /** The topic's delete.retention.ms. A read that takes longer may miss tombstones. */
  readonly #deleteRetentionMs: number

  constructor(deps: WorkloadDependencies) {
    this.#deps = deps
    this.#deleteRetentionMs = DELETE_RETENTIONS_MS[deps.plan.script.randomFor('delete retention').below(2)]!
    this.history = new KeyedHistory((what) => {
      const isLossy = deps.groundTruth()?.lossy.has(`${COMPACTED_TOPIC}-0`) === true
      if (!isLossy) deps.cluster.world.fail('compaction', what)
    })
  }

  /** Writes values and tombstones for a few keys, with at most one write in flight per key. */
  async write(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note,
      plan: { script }
    } = this.#deps
    await this.#create(weir)
    const producer = weir.producer({ deliveryTimeoutMs: SEND_TIMEOUT_MS })
    const writeKey = async (slot: number) => {
      for (let round = 0; !isStopping(); round++) {
        const step = `keys${slot} ${round}`
        const random = script.randomFor(step)
        // Occasionally pause for a long time, to check that compaction keeps the key's last record.
        await world.sleep(random.below(8) === 0 ? 4_000 : 50 + random.below(300))
        if (!script.take(step)) continue
        const written = this.history.write(slot, random.below(4) === 0)
        try {
          const value = written.isDeletion ? null : '.'.repeat(random.below(80))
          const { offset } = await producer.send({ topic: COMPACTED_TOPIC, partition: 0, key: written.key, value })
          this.history.acknowledged(written, offset)
          // Half of the deleted keys are never written again. If a replica missed the tombstone, a later write to the
          // key would hide the missed deletion.
          if (written.isDeletion && random.below(2) === 0) this.history.retire(written)
        } catch (error) {
          note(error)
          // The failed record may still be appended after later writes, so stop using its key.
          this.history.retire(written)
        }
      }
    }
    await Promise.all(Array.from({ length: KEYS }, (_unset, slot) => writeKey(slot)))
    await producer.close()
    await weir.close()
  }

  async #create(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note,
      plan: { compactedReplicas }
    } = this.#deps
    while (!isStopping()) {
      try {
        await weir.admin.createTopic({
          name: COMPACTED_TOPIC,
          partitions: 1,
          ...(compactedReplicas !== undefined && { replicationFactor: compactedReplicas }),
          configs: {
            'cleanup.policy': 'compact',
            'segment.bytes': '1500',
            'max.message.bytes': '1000',
            'min.cleanable.dirty.ratio': '0.01',
            'delete.retention.ms': String(this.#deleteRetentionMs)
          }
        })
        return
      } catch (error) {
        note(error)
        if ((error as WeirError).name === 'TOPIC_ALREADY_EXISTS') return
        await world.sleep(500)
      }
    }
  }

  /** Repeatedly reads the whole topic, pausing between requests. */
  async read(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      plan: { script, weights }
    } = this.#deps
    // Tombstones expire by the broker's wall clock, so a clock jump can remove them early.
    const clocksJump = weights.some(([fault]) => fault === 'clockJump')
    const skew =
      clocksJump || this.#deleteRetentionMs === 0 ? undefined : new CompactionSkew(this.#deps.cluster, COMPACTED_TOPIC)
    for (let round = 0; !isStopping(); round++) {
      const random = script.randomFor(`slow reader ${round}`)
      await world.sleep(200 + random.below(1_000))
      const beganMs = world.nowMs
      const reading = await this.#readOnce(weir, 20 + random.below(400), skew)
      const isQuick = world.nowMs - beganMs < this.#deleteRetentionMs
      if (reading !== undefined)
        this.history.check(reading, (offset) => isQuick && skew?.affects(offset, this.#deleteRetentionMs) === false)
    }
    await weir.close()
  }

  /** Checks the log on each broker's disk. The cluster must be idle. */
  checkReplicas(): void {
    for (const { dir, files } of this.#deps.cluster.brokers) {
      const reading: CompactedRead = { found: new Map(), end: 0 }
      new LogScanner(files, `${dir}/${COMPACTED_TOPIC}-0`).advance(Infinity, ({ bytes }) => {
        for (const record of recordsIn(bytes)) see(reading, record)
      })
      this.history.check(reading, () => true)
    }
  }

  /** Reads the whole topic once. Resolves with undefined if the read fails or the workload stops. */
  async #readOnce(weir: Weir, pauseMs: number, skew: CompactionSkew | undefined): Promise<CompactedRead | undefined> {
    const {
      cluster: { world },
      isStopping,
      note
    } = this.#deps
    const reading: CompactedRead = { found: new Map(), end: 0 }
    while (!isStopping()) {
      const consumer = weir.consumer({
        partitions: [{ topic: COMPACTED_TOPIC, partition: 0, from: reading.end }],
        until: 'end'
      })
      try {
        skew?.observe(world.nowMs, [])
        const records = (await consumer.poll(300)).slice(0, RECORDS_AT_ONCE)
        skew?.observe(world.nowMs, records)
        if (records.length === 0 && consumer.finished) return reading
        for (const record of records) see(reading, record)
      } catch (error) {
        note(error)
        return undefined
      } finally {
        await consumer.close()
      }
      await world.sleep(pauseMs)
    }
    return undefined
  }
}

function see(reading: CompactedRead, { key, offset }: Pick<ConsumedRecord, 'key' | 'offset'>): void {
  reading.found.set(Buffer.from(key!).toString(), offset)
  reading.end = offset + 1
}
