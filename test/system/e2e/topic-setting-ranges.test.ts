// Tests every topic setting at its minimum and maximum, with both cleanup policies. Each topic is created, written,
// rolled, cleaned, restarted and read back.

import { expect } from 'chai'

import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../src/client/types.ts'
import { RANGE_ENDS } from '../../unit/src/lib/config/topic-setting-ranges.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'
import { allInSync } from '../../support/replicas.ts'

/** The batches to write. For example, `a1` is version 1 of the key `a`, and `d-` is a tombstone for the key `d`. */
const BATCHES = [
  ['a0', 'b0'],
  ['a1', 'c1', 'd-'],
  ['a2', 'b2'],
  ['a3', 'b3'],
  ['a4', 'b4'],
  ['a5', 'b5']
]
const FIRST_TIMESTAMP = Date.now() - 10_000
const WAIT_MS = 60_000
const LONG_MAX = '9223372036854775807'

/**
 * Settings that roll a new segment for each batch. They limit both age and size, so that segments still roll when the
 * test sets one of the limits to its maximum.
 */
const ROLLING = { 'segment.bytes': '1024', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0.01' }
/** Maps a topic setting to the additional settings without which it has no effect. */
const PREREQUISITES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'compression.gzip.level': { 'compression.type': 'gzip' },
  'compression.lz4.level': { 'compression.type': 'lz4' },
  'compression.zstd.level': { 'compression.type': 'zstd' },
  'flush.messages': { 'flush.mode': 'replicated' },
  'flush.ms': { 'flush.mode': 'replicated' }
}
const REJECTS_RECORDS: Readonly<Record<string, string>> = {
  'internal.segment.bytes=1': 'RECORD_LIST_TOO_LARGE',
  'max.decompressed.message.bytes=1': 'INVALID_RECORD',
  'max.message.bytes=0': 'MESSAGE_TOO_LARGE',
  'message.timestamp.before.max.ms=0': 'INVALID_TIMESTAMP'
}
const DELETES_ALL = new Set(['retention.bytes=0', 'retention.ms=0'])
const PREVENTS_COMPACTION = new Set(['min.cleanable.dirty.ratio=1', `min.compaction.lag.ms=${LONG_MAX}`])

interface Case {
  readonly topic: string
  readonly setting: string
  readonly configs: Readonly<Record<string, string>>
}

const CASES: readonly Case[] = Object.entries(RANGE_ENDS).flatMap(([key, values]) =>
  values.flatMap((value, index) =>
    (key === 'cleanup.policy' ? ['delete'] : ['delete', 'compact']).map((policy) => ({
      topic: `${key}-${index}-${policy}`,
      setting: `${key}=${value}`,
      configs: { ...ROLLING, ...PREREQUISITES[key], 'cleanup.policy': policy, [key]: value }
    }))
  )
)

/** Writes the batches, and returns the name of the error that rejects them, or undefined on success. */
async function write(weir: Weir, { topic }: Case): Promise<string | undefined> {
  const producer = weir.producer({ compression: 'snappy' })
  try {
    for (const [index, records] of BATCHES.entries()) {
      await Promise.all(
        records.map(([key, version]) =>
          producer.send({
            topic,
            key: key!,
            value: version === '-' ? null : version!,
            timestamp: FIRST_TIMESTAMP + 10 * index,
            headers: [{ key: 'noise', value: crypto.getRandomValues(new Uint8Array(250)) }]
          })
        )
      )
    }
    return undefined
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return error.name
  } finally {
    await producer.close()
  }
}

/**
 * Compares the records of the topic with those that should remain after retention and compaction, and describes any
 * difference.
 */
async function mismatch(weir: Weir, { configs, setting, topic }: Case): Promise<string | undefined> {
  const values: string[] = []
  for await (const { key, timestamp, value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
    const record = `${Buffer.from(key!).toString()}${Buffer.from(value ?? '-').toString()}`
    const sentMs = FIRST_TIMESTAMP + 10 * BATCHES.findIndex((records) => records.includes(record))
    const isStamped = configs['message.timestamp.type'] === 'LogAppendTime'
    values.push(isStamped || timestamp === sentMs ? record : `${record} at ${timestamp}`)
  }
  const policy = configs['cleanup.policy']!
  const isEmpty = setting in REJECTS_RECORDS || (policy.includes('delete') && DELETES_ALL.has(setting))
  const isCompacted = policy.includes('compact') && !PREVENTS_COMPACTION.has(setting)
  // The last one or two segments are not compacted. An expired tombstone stays until the next compaction.
  const compacted = new RegExp(`^c1,${setting === 'delete.retention.ms=0' ? '(d-,)?' : 'd-,'}([ab][234],)*a5,b5$`)
  const isExpected = isEmpty
    ? values.length === 0
    : isCompacted
      ? compacted.test(values.join())
      : values.join() === BATCHES.flat().join()
  return isExpected ? undefined : `${setting} with cleanup.policy=${policy}: ${values.join()}`
}

describe('topic settings at their minimum and maximum @slow', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 2,
    controllerConfig: { 'broker.session.timeout.ms': '10000' },
    brokerConfig: {
      'log.cleaner.backoff.ms': '100',
      'log.retention.check.interval.ms': '100',
      'log.tail.cache.bytes': '0'
    }
  })

  async function mismatches(cases: readonly Case[]): Promise<Map<Case, string>> {
    const found = new Map<Case, string>()
    for (const one of cases) {
      const problem = await mismatch(fixture.weir, one)
      if (problem !== undefined) found.set(one, problem)
    }
    return found
  }

  async function untilAllMatch(): Promise<void> {
    let remaining = CASES
    await until(async () => {
      const found = await mismatches(remaining)
      remaining = [...found.keys()]
      return found.size === 0 ? undefined : [...found.values()].join('\n')
    }, WAIT_MS)
  }

  it('keep exactly the expected records, on both replicas and after a restart', async () => {
    const { cluster, weir } = fixture
    for (const one of CASES) {
      await weir.admin.createTopic({ name: one.topic, assignment: [[1, 2]], configs: one.configs })
      expect(await write(weir, one), one.setting).to.equal(REJECTS_RECORDS[one.setting])
    }
    await untilAllMatch()
    // Stop broker 1, so that reads go to the replicas on broker 2.
    await cluster.broker(1).stop()
    await untilAllMatch()
    await cluster.broker(1).start()
    for (const { topic } of CASES) await allInSync(weir, topic)
    for (const broker of cluster.brokers) await broker.kill()
    await Promise.all(cluster.brokers.map((broker) => broker.start()))
    await cluster.ready()
    await untilAllMatch()
    for (const { topic } of CASES) await allInSync(weir, topic)
  })
})
