// Compares the manifest tree with a plain list of segments.

import { expect } from 'chai'

import { originalKey, otherKey } from '../../../../../src/lib/archive/duplicates.ts'
import { parseTierKey } from '../../../../../src/lib/archive/keys.ts'
import type { LoadNode, ManifestEntry } from '../../../../../src/lib/archive/manifest-node.ts'
import { firstSegment, isReachable, segmentAt, segmentsOf } from '../../../../../src/lib/archive/manifest.ts'
import { batch } from '../../../broker/log/samples.ts'
import { STATE, TierFixture } from './tier-fixture.ts'

async function segments(tier: TierFixture, from: number, count: number): Promise<ManifestEntry[]> {
  const entries: ManifestEntry[] = []
  for (let startOffset = from; entries.length < count; startOffset += 2) {
    const writer = tier.writer({ startOffset })
    await writer.append(batch(startOffset, { records: 2, timestamp: tier.ports.random.below(1_000) }))
    entries.push(await writer.finish(STATE, 0))
  }
  return entries
}

async function expectContent({ load, objects, root }: TierFixture, model: readonly ManifestEntry[]): Promise<void> {
  const nodes = new Map<string, ReturnType<LoadNode>>()
  const cached: LoadNode = (ref) => nodes.get(ref.key) ?? nodes.set(ref.key, load(ref)).get(ref.key)!
  const found = []
  for await (const segment of segmentsOf(cached, root!.ref)) found.push(segment)
  expect(found).to.deep.equal(model.map((entry, at) => ({ ...entry, bytesBefore: at * entry.bytes })))
  expect(root).to.include({
    startOffset: model[0]!.startOffset,
    endOffset: model.at(-1)!.endOffset,
    segments: model.length,
    bytes: model.length * model[0]!.bytes,
    maxTimestamp: Math.max(...model.map(({ maxTimestamp }) => maxTimestamp))
  })
  const recent = (entry: ManifestEntry) => entry.newestMs >= 900
  expect(await firstSegment(cached, root!.ref, recent)).to.deep.equal(found.find(recent))
  const needed = [...nodes.keys(), ...model.flatMap(({ ref }) => [ref.key, ref.key.replace('.index', '.0.part')])]
  for (const key of [...objects.keys()])
    if (!(await isReachable(cached, root!.ref, parseTierKey(originalKey(key))!))) objects.delete(key)
  expect([...objects.keys()].sort()).to.deep.equal([...needed, ...needed.flatMap((key) => otherKey(key) ?? [])].sort())
}

describe('manifest of a remote tier', () => {
  it('keeps exactly the right segments and objects through appends, trims and abandoned uploads', async () => {
    const tier = new TierFixture()
    const { random } = tier.ports
    let model: ManifestEntry[] = []
    let startOffset = 0
    let endOffset = 0
    let levelMax = 0
    for (let step = 1; step <= 120; step++) {
      await segments(tier, endOffset, 1)
      const append = await segments(tier, endOffset, step % 80 === 0 ? 0 : random.below(6))
      startOffset = step % 40 === 0 ? endOffset : Math.min(endOffset, startOffset + random.below(7))
      await tier.update({ startOffset, append })
      model = [...model.filter((entry) => entry.endOffset > startOffset), ...append]
      endOffset += 2 * append.length
      levelMax = Math.max(levelMax, tier.root?.level ?? 0)
      if (model.length === 0) expect(tier.root).to.equal(undefined)
      else await expectContent(tier, model)
    }
    expect(levelMax).to.be.within(4, 5)
  })

  for (const level of [0, 1, 2, 3]) {
    it(`replaces a lost entry of level ${level} during a trim and an append`, async () => {
      for (const offset of [4, 20, 38]) {
        const tier = new TierFixture()
        const model = await segments(tier, 0, 20)
        await tier.update({ append: model })
        let entry = tier.root!
        while (entry.level > level) entry = (await tier.load(entry.ref)).find(({ endOffset }) => endOffset > offset)!
        for (const key of [entry.ref.key, otherKey(entry.ref.key)!]) tier.objects.delete(key)
        const from = Math.max(entry.startOffset, 4)
        const again = await segments(tier, from, (entry.endOffset - from) / 2)
        const append = await segments(tier, 40, 2)
        await tier.update({ startOffset: 4, append, replace: [{ entry, segments: again }] })
        await expectContent(tier, [...model.toSpliced(from / 2, again.length, ...again).slice(2), ...append])
      }
    })
  }

  it('reads and writes one node per level, and leaves the old version readable', async () => {
    const tier = new TierFixture()
    await tier.update({ append: await segments(tier, 0, 80) })
    const old = tier.root!
    const nodes = tier.keys('.node').length
    expect(await segmentAt(tier.load, old.ref, 101)).to.include({ startOffset: 100 })
    expect(tier.gets).to.have.length(4)
    await tier.update({ append: await segments(tier, 160, 1) })
    expect(tier.keys('.node')).to.have.length(nodes + 4)
    expect(await segmentAt(tier.load, old.ref, 160)).to.equal(undefined)
    expect(await segmentAt(tier.load, tier.root!.ref, 160)).to.include({ startOffset: 160 })
  })

  it('rejects a gap and an overlap', async () => {
    const tier = new TierFixture()
    await tier.update({ append: await segments(tier, 0, 9) })
    for (const from of [17, 19]) {
      expect(await tier.update({ append: await segments(tier, from, 1) }).catch(String)).to.match(/contiguous/)
    }
  })
})
