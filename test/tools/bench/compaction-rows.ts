// Measures compaction: its throughput, its memory use with many keys, and its effect on produce latency.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { cleaningThread } from '../../../broker/wiring/cleaning-thread.ts'
import { benchLatency } from '../../../src/cli/bench/latency.ts'
import type { Weir } from '../../../src/client/types.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../src/lib/storage/file-names.ts'
import type { Measurement } from './measurement.ts'
import { otherLoad } from './process-usage.ts'
import type { Harness } from './harness.ts'

const MIB = 1024 * 1024
const SEGMENT_BYTES = 64 * MIB
/** The value of log.cleaner.dedupe.buffer.size. */
const MAP_BYTES = 128 * MIB
const RATE = 1_000
const LATENCY_MS = 8_000
const FILL_KEYS = 20_000
const FILL_RECORDS = 400_000
const STARTS_WITHIN_MS = 40_000
const UNLIMITED = 2 ** 53 - 1

interface LogShape {
  readonly records: number
  readonly keys: number
  readonly valueBytes: number
}
interface CompactionResult {
  readonly mbPerSecond: number
  readonly passes: number
  readonly memoryMib: number
  readonly otherLoad: number
}

export async function compactionRow(harness: Harness): Promise<Measurement[]> {
  const speed = await measureCompaction({ records: 400_000, keys: 20_000, valueBytes: 1_000 })
  harness.options.report(`compaction: ${speed.mbPerSecond.toFixed(0)} MB/s`)
  const many = await measureCompaction({ records: 11_000_000, keys: 10_000_000, valueBytes: 16 })
  harness.options.report(`10 million keys: ${many.passes} passes, ${many.memoryMib.toFixed(0)} MiB`)
  const endOthers = await harness.otherLoad()
  const { baselineMs, busyMs } = await measureProduceLatency(harness)
  const others = endOthers()
  return [
    {
      figure: 'compaction throughput, 1 KiB records',
      value: speed.mbPerSecond,
      unit: 'MB/s',
      aim: { least: 60 },
      otherLoad: speed.otherLoad
    },
    {
      figure: '10 million keys: memory',
      value: many.memoryMib,
      unit: 'MiB',
      aim: { most: MAP_BYTES / MIB + 64 },
      note: `${many.passes} passes`
    },
    { figure: 'produce p99 without compaction', value: baselineMs, unit: 'ms' },
    {
      figure: 'produce p99 while all replicas of another topic are compacted',
      value: busyMs,
      unit: 'ms',
      aim: { most: 2 * baselineMs },
      otherLoad: others
    }
  ]
}

/** Generates a log and measures a full compaction of it, using the brokers' cleaner thread implementation. */
async function measureCompaction(shape: LogShape): Promise<CompactionResult> {
  const dir = mkdtempSync(join(tmpdir(), 'weir-compaction-'))
  const cleaning = cleaningThread()
  const { signal } = new AbortController()
  try {
    mkdirSync(dir, { recursive: true })
    const { bases, bytes, endOffset } = writeLog(dir, shape)
    const memory = watchMemory()
    const endOthers = otherLoad([process.pid])
    const beganMs = performance.now()
    const source = { dir, epochs: [], logStartOffset: 0, listsGaps: true }
    let passes = 0
    for (let firstOffset = 0; firstOffset < endOffset; passes++) {
      const segments = bases.filter((_base, index) => (bases[index + 1] ?? endOffset) > firstOffset)
      firstOffset = await cleaning.readKeys(
        {
          aborted: [],
          ...source,
          segments,
          firstOffset,
          endOffset,
          mapBytesMax: MAP_BYTES,
          ioBytesPerSecond: UNLIMITED
        },
        signal
      )
      for (const [index, base] of bases.entries()) {
        if (base >= firstOffset) break
        await cleaning.rewrite(
          {
            ...source,
            segments: [base],
            endOffset: bases[index + 1] ?? endOffset,
            producerEnds: [],
            evictedRanges: [],
            aborted: [],
            markerEpochs: new Map(),
            purgeLimit: Infinity,
            indexIntervalBytes: 4_096,
            deleteRetentionMs: 0,
            nowMs: Date.now(),
            minFreeBytes: 0,
            ioBytesPerSecond: UNLIMITED
          },
          signal
        )
      }
    }
    const seconds = (performance.now() - beganMs) / 1_000
    return { mbPerSecond: bytes / 1e6 / seconds, passes, memoryMib: memory.end(), otherLoad: endOthers() }
  } finally {
    cleaning.end()
    rmSync(dir, { recursive: true, force: true })
  }
}

/** Writes the segment files of a log. Keys follow a fixed permutation, so each key occurs about equally often. */
function writeLog(dir: string, { keys, records, valueBytes }: LogShape) {
  const perBatch = Math.ceil(16_384 / (valueBytes + 20))
  const value = new Uint8Array(valueBytes).fill(120)
  const bases: number[] = []
  let offset = 0
  let bytes = 0
  while (offset < records) {
    const base = offset
    const parts: Uint8Array[] = []
    for (let size = 0; size < SEGMENT_BYTES && offset < records;) {
      const batch = buildBatch(
        Array.from({ length: perBatch }, (_unset, index) => ({
          key: Buffer.from(`key ${((offset + index) * 7_919) % keys}`),
          value,
          headers: [],
          timestamp: 1_000
        })),
        { baseOffset: offset, leaderEpoch: 0 }
      )
      parts.push(batch)
      size += batch.length
      offset += perBatch
    }
    const content = Buffer.concat(parts)
    writeFileSync(join(dir, offsetFileName(base, LOG_SUFFIX)), content)
    bases.push(base)
    bytes += content.length
  }
  return { bases, bytes, endOffset: offset }
}

/** Starts sampling this process's RSS. `end` stops sampling and returns the peak increase in MiB. */
function watchMemory(): { end(): number } {
  const before = process.memoryUsage.rss()
  let most = before
  const timer = setInterval(() => {
    most = Math.max(most, process.memoryUsage.rss())
  }, 50)
  return {
    end: () => {
      clearInterval(timer)
      return (most - before) / MIB
    }
  }
}

/**
 * Measures the p99 produce latency of one topic under a steady load, first alone and then while another topic is
 * compacted.
 */
async function measureProduceLatency(
  harness: Harness
): Promise<{ readonly baselineMs: number; readonly busyMs: number }> {
  const context = await harness.context()
  const latency = async () =>
    (
      await benchLatency(
        context,
        {
          topic: undefined,
          partitions: 6,
          replicationFactor: 3,
          flushMode: 'sync',
          records: Infinity,
          durationMs: LATENCY_MS,
          recordBytes: 1_024,
          batchBytes: 16_384,
          acks: 'all',
          compression: 'none',
          lingerMs: 0
        },
        RATE
      )
    ).produceMs.p99
  const { weir } = context
  const name = 'compacted'
  await weir.admin.createTopic({
    name,
    partitions: 1,
    replicationFactor: 3,
    configs: {
      'cleanup.policy': 'compact',
      'flush.mode': 'replicated',
      'segment.bytes': String(SEGMENT_BYTES),
      'min.cleanable.dirty.ratio': '1'
    }
  })
  try {
    await fill(weir, name)
    const baselineMs = await latency()
    await weir.admin.alterConfigs({ scope: 'topic', name }, { set: { 'min.cleanable.dirty.ratio': '0.1' } })
    await untilCompacting(weir, name)
    return { baselineMs, busyMs: await latency() }
  } finally {
    await weir.admin.deleteTopic(name, { purge: true })
  }
}

async function fill(weir: Weir, topic: string): Promise<void> {
  const producer = weir.producer({ batchBytes: 131_072 })
  const value = Buffer.alloc(1_000, 120)
  for (let sent = 0; sent < FILL_RECORDS; sent += 5_000) {
    await Promise.all(
      Array.from({ length: 5_000 }, (_unset, index) =>
        producer.send({ topic, key: `key ${(sent + index) % FILL_KEYS}`, value })
      )
    )
  }
  await producer.close()
}

async function untilCompacting(weir: Weir, name: string): Promise<void> {
  const deadlineMs = performance.now() + STARTS_WITHIN_MS
  while (performance.now() < deadlineMs) {
    for (const { id } of (await weir.admin.describeCluster()).brokers) {
      const { replicas } = await weir.admin.describeLogDir(id)
      if (replicas.some(({ compaction, topic }) => topic === name && compaction?.running === true)) return
    }
    await sleep(100)
  }
  throw new Error(`no broker started compacting ${name} within ${STARTS_WITHIN_MS} ms`)
}
