// Tests moving extents out of packs, in a chain with two levels of pages whose log cannot be read.

import { expect } from 'chai'

import {
  ExtentMover,
  moveOutOf,
  type Move,
  type UploadPass
} from '../../../../../broker/features/bucket/backup/extent-mover.ts'
import { PackWriter } from '../../../../../broker/features/bucket/backup/pack-writer.ts'
import { walkExtents, type Extent } from '../../../../../src/lib/archive/backup/extent.ts'
import { newBackupKey } from '../../../../../src/lib/archive/backup/keys.ts'
import type { Chain } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { concat } from '../../../../../src/lib/base/bytes.ts'
import { baseOffset } from '../../../../../src/lib/records/batch.ts'
import { paddingBatch } from '../../../../../src/lib/records/padding.ts'
import { batchesIn } from '../../../../../src/lib/records/record.ts'
import { readBatches } from '../../../../support/backup-chains.ts'

const OFFSETS = [0, 1, 2, 3, 4, 5, 6, 7]
const NO_LOG = {
  isCompacted: false,
  onUntrimmed: () => expect.fail(),
  readAll: () => Promise.resolve('unreadable' as const)
}

describe('moving the extents of a backup', () => {
  const objects = new Map<string, Uint8Array>()
  const bucket: UploadPass['bucket'] = {
    put: (key, parts) => Promise.resolve(void objects.set(key, concat([parts].flat()))),
    get: (key, decode, range) =>
      Promise.resolve().then(() => decode(objects.get(key)!.slice(range!.position, range!.position + range!.length)))
  }
  let sequence = 0
  let ids = 0
  let packs: PackWriter
  let chain: Chain

  function startRound(): void {
    const target = { archiveId: 'a', sequence: ++sequence }
    packs = new PackWriter(bucket, () => newBackupKey(target, { id: () => String(++ids).padStart(32, '0') }, 'pack'), 0)
  }

  async function run(move: Move, hasTime = true): Promise<ExtentMover> {
    const mover = new ExtentMover(chain, move, NO_LOG, {
      bucket,
      packs,
      mayRead: () => Promise.resolve(hasTime),
      unlessLost: (read) => read().catch(() => undefined)
    })
    chain = await mover.run()
    await packs.finish()
    startRound()
    return mover
  }

  async function sparsePacks(): Promise<string[]> {
    const used = new Map<string, number>()
    for await (const { bytes, pack } of walkExtents(bucket, chain.extents, 0))
      used.set(pack.key, (used.get(pack.key) ?? 0) + bytes)
    return [...used].flatMap(([key, bytes]) => (bytes < objects.get(key)!.length ? key : []))
  }

  async function offsets(): Promise<number[]> {
    const found: number[] = []
    for await (const bytes of readBatches(bucket, chain))
      for (const at of batchesIn(bytes)) found.push(baseOffset(bytes, at))
    return found
  }

  beforeEach(async () => {
    startRound()
    let extents: Extent[] = []
    for (const offset of OFFSETS) {
      extents = await packs.append(extents, paddingBatch(offset, offset + 1, 0), 'shared')
      await packs.append([], paddingBatch(0, 1, 0), 'shared')
    }
    const pages = [await packs.addPage(extents.slice(0, 4)), await packs.addPage(extents.slice(4))]
    chain = { baseOffset: 0, appliedOffset: 0, extents: [await packs.addPage(pages)] }
  })

  it('advances in every round without time, and ends without sparse packs', async () => {
    await run(moveOutOf('sparse', []))
    let rounds = 0
    for (let keys = await sparsePacks(); keys.length > 0; keys = await sparsePacks()) {
      for (let fromOffset = 0; fromOffset < Infinity;) {
        expect(++rounds).to.be.below(20)
        fromOffset = (await run({ ...moveOutOf('sparse', keys), fromOffset }, false)).resumeOffset
        expect(await offsets()).to.deep.equal(OFFSETS)
      }
    }
    expect(rounds).to.be.at.least(OFFSETS.length)
  })

  it('does not take a page of the same round for lost', async () => {
    expect((await run({ kind: 'trim', fromOffset: 0, beforeOffset: 0 })).rewriteOffset).to.equal(Infinity)
  })

  it('keeps the extents around one that has no intact copy', async () => {
    await run(moveOutOf('sparse', []))
    const keys = await sparsePacks()
    const pack = objects.get(keys[0]!)!
    pack[0]! ^= 1
    expect((await run(moveOutOf('damaged', keys))).rewriteOffset).to.equal(Infinity)
    pack.fill(0)
    chain = { ...chain, baseOffset: 1 }
    expect(await offsets()).to.deep.equal(OFFSETS.slice(1))
  })
})
