// Tests that the rollback guard alternates between its two slots, survives a torn write, and rejects a corrupt file.

import { expect } from 'chai'

import { RollbackGuard, type GuardRecord } from '../../../../controller/store/rollback-guard.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { rejectionOf } from './store-fixture.ts'

const DIR = '/data'
const PATH = '/data/witness'
const SLOTS = [0, 4096] as const
const NONE: GuardRecord = { sequence: 0, term: 0, vote: 0, lastIndex: 0, lastTerm: 0, recoveryEpoch: 0 }

function record(sequence: number): GuardRecord {
  return {
    sequence,
    term: sequence * 3,
    vote: sequence % 4,
    lastIndex: 2 ** 52 + sequence,
    lastTerm: sequence * 2,
    recoveryEpoch: sequence
  }
}

describe('RollbackGuard', () => {
  let disk: MemoryDisk
  beforeEach(async () => {
    disk = new MemoryDisk()
    await disk.makeDir(DIR)
    await disk.syncDir('/')
  })
  const opened = async (): Promise<GuardRecord | undefined> => {
    const guard = await RollbackGuard.open(disk, DIR)
    await guard?.close()
    return guard?.current
  }

  it('is missing until it is created, and durable from then on', async () => {
    expect(await opened()).to.equal(undefined)
    await (await RollbackGuard.create(disk, DIR, NONE)).close()
    disk.losePower()
    expect(await opened()).to.deep.equal(NONE)
  })

  it('returns the latest record after any number of writes and reopens', async () => {
    let guard = await RollbackGuard.create(disk, DIR, NONE)
    for (let sequence = 1; sequence <= 9; sequence++) {
      await guard.write(record(sequence))
      disk.losePower()
      const again = await RollbackGuard.open(disk, DIR)
      expect(again?.current).to.deep.equal(record(sequence))
      if (again !== undefined) guard = again
    }
  })

  it('falls back to the previous record when the latest slot is torn at any byte', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    await guard.write(record(1))
    const before = disk.copyOf(PATH)
    await guard.write(record(2))
    await guard.close()
    const after = disk.copyOf(PATH)
    const torn = SLOTS.find((at) => Buffer.compare(before.subarray(at, at + 512), after.subarray(at, at + 512)) !== 0)!
    for (let bytes = 0; bytes <= 512; bytes++) {
      const mixed = before.slice()
      mixed.set(after.subarray(torn, torn + bytes), torn)
      disk.put(PATH, mixed)
      const whole = Buffer.compare(mixed, after) === 0
      const unchanged = Buffer.compare(mixed, before) === 0
      const found = await opened()
      expect(found, `${bytes} bytes`).to.deep.equal(record(whole ? 2 : 1))
      if (bytes === 0) expect(unchanged).to.equal(true)
      if (bytes === 512) expect(whole).to.equal(true)
    }
  })

  it('overwrites the torn slot next, not the intact one', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    await guard.write(record(1))
    await guard.write(record(2))
    await guard.close()
    const bytes = disk.copyOf(PATH)
    bytes[SLOTS[0] + 20]! ^= 1
    disk.put(PATH, bytes)
    const again = await RollbackGuard.open(disk, DIR)
    expect(again?.current).to.deep.equal(record(1))
    await again?.write(record(5))
    await again?.close()
    const next = disk.copyOf(PATH)
    expect(next.subarray(SLOTS[1], SLOTS[1] + 512)).to.deep.equal(bytes.subarray(SLOTS[1], SLOTS[1] + 512))
    expect(await opened()).to.deep.equal(record(5))
  })

  it('rejects a file with no valid slot, and says what to do', async () => {
    for (const bytes of [0, 511, 4608]) {
      disk.put(PATH, new Uint8Array(bytes).fill(7))
      const error = await rejectionOf(RollbackGuard.open(disk, DIR))
      expect(error.name).to.equal('KAFKA_STORAGE_ERROR')
      expect(error.message).to.contain(PATH)
      expect(error.hint).to.match(/move \/data aside/)
    }
  })

  it('detects a flipped byte anywhere in a slot', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    await guard.write(record(1))
    await guard.close()
    const good = disk.copyOf(PATH)
    for (let at = 0; at < 512; at++) {
      const bad = good.slice()
      bad[SLOTS[1] + at]! ^= 1 << (at % 8)
      disk.put(PATH, bad)
      expect(await opened(), `byte ${at}`).to.deep.equal(NONE)
    }
  })

  it('syncs the record that it read, in case the previous process was killed during a sync', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    disk.failNext('sync', /witness/, 'EIO')
    await guard.write(record(1)).catch(() => undefined)
    await guard.close()
    expect(await opened()).to.deep.equal(record(1))
    disk.losePower()
    expect(await opened()).to.deep.equal(record(1))
  })

  it('never accepts a lower sequence number', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    await guard.write(record(4))
    for (const sequence of [4, 3]) {
      let error: unknown
      await guard.write(record(sequence)).catch((rejected: unknown) => {
        error = rejected
      })
      expect(error).to.be.instanceOf(AssertionError)
    }
    await guard.close()
  })

  it('rejects when a sync fails, and keeps the previous record', async () => {
    const guard = await RollbackGuard.create(disk, DIR, NONE)
    await guard.write(record(1))
    disk.failNext('sync', /witness/, 'EIO')
    let error: unknown
    await guard.write(record(2)).catch((rejected: unknown) => {
      error = rejected
    })
    expect(error).to.be.instanceOf(DiskError)
    expect(guard.current).to.deep.equal(record(1))
    disk.losePower()
    expect(await opened()).to.deep.equal(record(1))
  })
})
