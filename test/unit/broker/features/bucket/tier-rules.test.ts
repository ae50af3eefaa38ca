// Tests which segments of a tiered log are uploaded, and which expire.

import { expect } from 'chai'

import { planCleanup } from '../../../../../broker/log/cleanup/plan.ts'
import { findTierExpiry } from '../../../../../broker/log/cleanup/tier-expiry.ts'
import { segmentsToDelete } from '../../../../../broker/log/retention.ts'
import { tierSlots } from '../../../../../broker/features/bucket/tier/transfer-slots.ts'
import { dueSegments } from '../../../../../broker/features/bucket/tier/upload-plan.ts'
import { firstSegment } from '../../../../../src/lib/archive/manifest.ts'
import { uploadMemory } from '../../../../../src/lib/archive/segment-writer.ts'
import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { MemoryBudget } from '../../../../../src/lib/base/memory/memory-budget.ts'
import { topicConfig } from '../../../../../src/lib/config/resolver.ts'
import { NO_TIER } from '../../../../../src/lib/metadata/remote.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const NOW_MS = 100
const ROOT = { key: 'root', bytes: 0, crc: 0 }
const SEGMENTS = [10, 30, 20, 40, 50].map((newestMs, index) => ({
  baseOffset: index * 10,
  nextOffset: index * 10 + 10,
  sizeBytes: 100,
  newestMs
}))
const ENTRIES = SEGMENTS.map(({ baseOffset: startOffset, newestMs, nextOffset: endOffset }) => ({
  ref: ROOT,
  level: 0,
  lastEpoch: 0,
  bytes: 100,
  segments: 1,
  startOffset,
  endOffset,
  maxTimestamp: newestMs,
  newestMs
}))

describe('the rules of a tiered log', () => {
  it('expire the same records as a local log, wherever they are (KAFKA-16890, KAFKA-17995, KAFKA-20091)', async () => {
    const limits = [-1, 0, 59, 60, 70, 75, 89, 90, Number.MAX_SAFE_INTEGER].flatMap((retentionMs) =>
      [-1, 0, 100, 200, 201, 400, 401].flatMap((retentionBytes) =>
        [0, 25].map((logStartOffset) => ({ retentionMs, retentionBytes, logStartOffset }))
      )
    )
    for (const limit of limits) {
      const input = { ...limit, segments: SEGMENTS, highWatermark: 50, nowMs: NOW_MS }
      const expected = Math.max(segmentsToDelete(input) * 10, limit.logStartOffset)
      for (let uploaded = 0; uploaded < SEGMENTS.length; uploaded++) {
        const head =
          uploaded === 0 ? NO_TIER : { ...NO_TIER, root: ROOT, endOffset: uploaded * 10, bytes: uploaded * 100 }
        for (let removed = 0; removed <= uploaded; removed++) {
          const localStartOffset = Math.max(removed * 10, limit.logStartOffset)
          const log = { ...input, segments: SEGMENTS.slice(removed), localStartOffset }
          const load = () => ENTRIES.slice(0, uploaded)
          const tier = await findTierExpiry({ head, findSegment: (matches) => firstSegment(load, ROOT, matches) }, log)
          const offset = planCleanup({ ...log, tier }, limit, [], { isFull: false }).logStartOffset
          expect(offset, JSON.stringify({ ...limit, uploaded, removed })).to.equal(expected)
        }
      }
    }
  })

  it('limit transfers by memory, but hold up no small upload or check', async () => {
    const { checks, uploads } = tierSlots(160e6)
    const finished = deferred<void>()
    const started: number[] = []
    const large = [20e6, 30e6, 99e6, 5e6].map((bytes) =>
      uploads.run(bytes, () => {
        started.push(bytes)
        return finished.promise
      })
    )
    await uploads.run(1e6, () => checks.run(8e6, () => Promise.resolve()))
    expect(started).to.deep.equal([20e6, 30e6])
    finished.resolve()
    await Promise.all(large)
    expect(started).to.deep.equal([20e6, 30e6, 99e6, 5e6])
  })

  it('upload two large segments at once with a memory budget of 2 GiB', async () => {
    const time = new FakeTime()
    const { uploads } = tierSlots(
      new MemoryBudget({ clock: time, timers: time }, 2 ** 31, noop, true).remoteTransferBytes
    )
    let started = 0
    for (let count = 0; count < 3; count++)
      void uploads.run(
        uploadMemory(2 ** 30),
        () =>
          new Promise(() => {
            started++
          })
      )
    await time.advance(1)
    expect(started).to.equal(2)
  })

  it('upload sealed segments once either lag has passed', () => {
    const due = (settings: Record<string, string>, from = 0, nowMs = NOW_MS) => {
      const config = topicConfig([['topic', new Map(Object.entries({ 'remote.storage.enable': 'true', ...settings }))]])
      return dueSegments(SEGMENTS, from, config, nowMs).map(({ endOffset }) => endOffset)
    }
    expect(due({}, 15, 0)).to.deep.equal([20, 30, 40])
    expect(due({ 'remote.copy.lag.ms': '80' })).to.deep.equal([10, 20, 30])
    expect(due({ 'remote.copy.lag.ms': '999', 'remote.copy.lag.bytes': '300' })).to.deep.equal([10, 20])
    expect(due({ 'remote.copy.lag.ms': '-1', 'local.retention.ms': '90' })).to.deep.equal([10])
    expect(due({ 'remote.log.copy.disable': 'true' })).to.deep.equal([])
  })
})
