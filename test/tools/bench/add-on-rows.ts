// Measures what each missing native add-on costs, as the CPU time of its portable replacement relative to its own.

import { setImmediate } from 'node:timers/promises'

import { lz4Library, snappyLibrary, zstdLibrary } from '../../../src/lib/records/codec-libraries.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { loadNativeZstd } from '../../../src/lib/records/native-zstd.ts'
import { portableCrc32c } from '../../../src/lib/records/portable/crc32c.ts'
import { compressLz4, decompressLz4 } from '../../../src/lib/records/portable/lz4.ts'
import { compressSnappy, decompressSnappy } from '../../../src/lib/records/portable/snappy.ts'
import { flights } from '../demo/flights.ts'
import type { Measurement } from './measurement.ts'

const BATCH_BYTES = 32 * 1024
const ROUNDS = 15
const ROUND_MICROSECONDS = 100_000

type Work = (batch: Buffer) => unknown

export async function addOnsRow(): Promise<Measurement[]> {
  const text = Buffer.from(JSON.stringify(flights()))
  const plain = Array.from({ length: 32 }, (_, index) => text.subarray(index * BATCH_BYTES, (index + 1) * BATCH_BYTES))
  const lz4 = lz4Library()
  const snappy = snappyLibrary()
  const zstd = loadNativeZstd()?.compress
  const lz4Frames = plain.map((batch) => Buffer.from(lz4.compressFrameSync(batch)))
  const snappyBlocks = plain.map((batch) => Buffer.from(snappy.compressSync(batch)))
  return [
    await compare('CRC-32C', plain, crc32c, portableCrc32c),
    await compare('lz4 compression', plain, (batch) => lz4.compressFrameSync(batch), compressLz4),
    await compare('lz4 decompression', lz4Frames, (frame) => lz4.decompressFrameSync(frame), decompressLz4),
    await compare('snappy compression', plain, (batch) => snappy.compressSync(batch), compressSnappy),
    await compare('snappy decompression', snappyBlocks, (block) => snappy.uncompressSync(block), decompressSnappy),
    ...(zstd === undefined
      ? []
      : [
          await compare(
            'zstd compression',
            plain,
            (batch) => zstd(batch, 3),
            (batch) => zstdLibrary().compress(batch, 3)
          )
        ])
  ]
}

async function compare(figure: string, batches: readonly Buffer[], native: Work, portable: Work): Promise<Measurement> {
  const rounds: (readonly [number, number])[] = []
  while (rounds.length < ROUNDS) rounds.push([await rateOf(native, batches), await rateOf(portable, batches)])
  const [fast, slow] = rounds.sort(([a, b], [c, d]) => a / b - c / d)[(ROUNDS - 1) / 2]!
  const note = `${Math.round(fast)} MB/s native, ${Math.round(slow)} MB/s portable`
  return { figure, value: fast / slow, unit: 'times the CPU time', note }
}

/** Returns the uncompressed megabytes per second of CPU time. */
async function rateOf(work: Work, batches: readonly Buffer[]): Promise<number> {
  const start = process.cpuUsage()
  for (let bytes = batches.length * BATCH_BYTES; ; bytes += batches.length * BATCH_BYTES) {
    for (const batch of batches) work(batch)
    // An add-on's buffers are freed only between iterations of the event loop.
    await setImmediate()
    const { system, user } = process.cpuUsage(start)
    if (system + user >= ROUND_MICROSECONDS) return bytes / (system + user)
  }
}
