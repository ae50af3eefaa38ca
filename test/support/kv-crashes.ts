// Checks which writes a KeyValueStore keeps after a process kill or a power loss.

import { expect } from 'chai'
import { isDeepStrictEqual } from 'node:util'

import { seededRandom } from '../../src/lib/base/seeded-random.ts'
import type { KvOp } from '../../src/lib/ports.ts'
import { text } from './bytes.ts'
import { drop, entries, put, type KvFixture } from './kv-fixture.ts'

const KEYS = 8

export async function checkKills(fixture: KvFixture): Promise<void> {
  for (const { written, found } of await runCrashCycles(fixture, 4, (path) => fixture.kill(path))) {
    expect(found).to.equal(written)
  }
}

export async function checkPowerLosses(fixture: KvFixture): Promise<void> {
  const cycles = await runCrashCycles(fixture, 12, (path) => fixture.losePower(path))
  expect(
    cycles.some(({ written, found }) => found < written),
    'at least one power loss discarded a batch'
  ).to.equal(true)
}

/** The number of batches that were written before a crash, and the number of batches that survived the crash. */
interface CrashCycle {
  readonly written: number
  readonly found: number
}

type StoreContent = ReadonlyMap<string, string>

/**
 * Repeatedly writes random batches, crashes and reopens the store. After each crash the store must contain a prefix of
 * the batches that includes every synced batch.
 */
async function runCrashCycles(
  { open, newPath }: KvFixture,
  cycles: number,
  crash: (path: string) => Promise<void>
): Promise<readonly CrashCycle[]> {
  const random = seededRandom(cycles)
  const path = newPath()
  const seen: CrashCycle[] = []
  let content: StoreContent = new Map()
  for (let cycle = 0; cycle < cycles; cycle++) {
    const store = await open(path)
    const states = [content]
    let synced = 0
    const written = 1 + random.below(8)
    for (let batch = 1; batch <= written; batch++) {
      const ops = randomBatch(`${cycle}.${batch}`, random)
      states.push(after(states.at(-1)!, ops))
      const durability = random.below(4) === 0 ? 'sync' : 'lazy'
      await store.write(ops, durability)
      if (durability === 'sync') synced = batch
    }
    await crash(path)
    const again = await open(path)
    const left = await entries(again, '', 'z')
    const found = states.findIndex((state) => isDeepStrictEqual(left, lines(state)))
    expect(found, `crash ${cycle}: batches recovered (${written} written, ${synced} synced)`).to.be.at.least(synced)
    seen.push({ written, found })
    content = states[found]!
    await again.close()
  }
  return seen
}

/** Returns a random batch. Each batch also stores `name`, so that every state of the store is distinct. */
function randomBatch(name: string, random: { below(bound: number): number }): readonly KvOp[] {
  const ops = [put('batch', name)]
  for (let op = random.below(6); op > 0; op--) {
    const key = `key ${random.below(KEYS)}`
    ops.push(random.below(4) === 0 ? drop(key) : put(key, `${name}.${op} `.repeat(random.below(200))))
  }
  return ops
}

function after(state: StoreContent, ops: readonly KvOp[]): StoreContent {
  const next = new Map(state)
  for (const op of ops) {
    if (op.kind === 'put') next.set(text(op.key), text(op.value))
    else next.delete(text(op.key))
  }
  return next
}

function lines(state: StoreContent): readonly string[] {
  return [...state].map(([key, value]) => `${key}=${value}`).sort()
}
