// Tests which downloads of a restore begin while the bucket completes none of them.

import { setImmediate as nextTurn } from 'node:timers/promises'

import { expect } from 'chai'

import { LogRestorer, type PointSource } from '../../../../../broker/features/bucket/restore/log-restorer.ts'
import type { RestoreDependencies } from '../../../../../broker/features/bucket/restore/restore-calls.ts'
import type { PreparationRun } from '../../../../../broker/replica/leader-preparations.ts'
import { partitionKey } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'

const MIB = 1024 * 1024
const TIER_END = 10
const END = 20

interface Download {
  readonly topic: string
  readonly chainMib: number
  /** The size of the tier, which precedes the chain. */
  readonly tierMib?: number
  readonly logEndOffset?: number
}

/** Starts the downloads in order, and resolves with the topics of those that have sent a request. */
async function begun(memoryMib: number, downloads: readonly Download[]): Promise<string[]> {
  const requested: string[] = []
  const get = (key: string) => {
    requested.push(key)
    return new Promise(noop)
  }
  const topics = new Map(downloads.map(({ topic }) => [topic, {}]))
  const deps = { image: () => ({ topics }), archives: { get } }
  const restorer = new LogRestorer(deps as unknown as RestoreDependencies, memoryMib * MIB)
  const restores = downloads.map(({ chainMib, logEndOffset = TIER_END, tierMib = 0, topic }) => {
    const object = { key: topic, bytes: 1 }
    const extents = [{ pack: object, level: 0, batchBytes: chainMib * MIB, endOffset: END }]
    const backup = { topicId: topic, partition: 0, baseOffset: TIER_END, endOffset: END, extents }
    const heads = new Map([[topic, new Map([[0, { root: object, endOffset: TIER_END, bytes: tierMib * MIB }]])]])
    const point = { image: { remote: { heads } }, partitions: new Map([[partitionKey(backup), backup]]) }
    const log = { copy: { startOffset: 0 }, logEndOffset }
    const partition = { topic, topicId: topic, index: 0, log, config: { 'remote.backup.enable': true } }
    const run = { partition, signal: new AbortController().signal } as unknown as PreparationRun
    return restorer.restore(run, { loadPoint: () => Promise.resolve(point) } as unknown as PointSource, END)
  })
  await Promise.race([...restores, nextTurn()])
  return requested
}

const many = (download: Download) => Array.from({ length: 20 }, () => download)

describe('LogRestorer', () => {
  const large = [...many({ topic: 'large', chainMib: 17 }), ...many({ topic: OFFSETS_TOPIC, chainMib: 17 })]

  for (const memoryMib of [3, 12, 24]) {
    it(`starts small partitions and schemas beside large ones, with ${memoryMib} MiB`, async () => {
      const small = [...many({ topic: 'small', chainMib: 16 }), ...many({ topic: SCHEMAS_TOPIC, chainMib: 1 })]
      const topics = await begun(memoryMib, [...large, ...small])
      expect(topics).to.include.members(['large', OFFSETS_TOPIC, 'small', SCHEMAS_TOPIC])
      expect(topics).to.have.lengthOf(Math.max(memoryMib / 2, 4))
    })
  }

  it("starts large schemas beside users' topics", async () => {
    const downloads = [...many({ topic: 'large', chainMib: 17 }), { topic: SCHEMAS_TOPIC, chainMib: 100 }]
    expect(await begun(24, downloads)).to.include(SCHEMAS_TOPIC)
  })

  it('counts a tier only if it is downloaded', async () => {
    const borrowed = { topic: 'borrowed', chainMib: 1, tierMib: 100 }
    const topics = await begun(24, [...many({ ...borrowed, topic: 'downloaded', logEndOffset: 0 }), borrowed])
    expect(topics).to.include('borrowed')
  })

  it('gives small partitions all slots if there are no large ones', async () => {
    expect(await begun(24, many({ topic: 'small', chainMib: 1 }))).to.have.lengthOf(8)
  })
})
