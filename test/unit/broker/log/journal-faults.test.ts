// Injects a fault before every disk operation of a workload that uses the journal. Afterwards, every flushed record
// must be present, no truncated record may be back, and every log must accept appends again.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import { World } from '../../../tools/sim/world.ts'
import { Machine, type Broker, type Fault } from './journal-machine.ts'

const PLAIN = 0
const COMPACTED = 1
const RECREATED = 2
const ALL = [PLAIN, COMPACTED, RECREATED]
/** A segment holds four batches. */
const BASE: Partial<LogConfig> = { flushMode: 'sync', segmentBytes: 420, indexIntervalBytes: 150 }
const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Number.MAX_SAFE_INTEGER, deleteRetentionMs: 0 }
const CONFIGS = [BASE, { ...BASE, compaction: COMPACTION }, BASE]

async function beforeCrash(broker: Broker): Promise<void> {
  await broker.start()
  await broker.append(PLAIN)
  // The first flush creates the journal.
  await broker.sleep(30)
  for (let round = 0; round < 3; round++) await broker.append(...ALL)
  await broker.saveRecoveryPoints()
  await broker.truncate(PLAIN, 3)
  await broker.append(PLAIN, COMPACTED)
  broker.finalize()
  await broker.append(...ALL)
  await broker.compact(COMPACTED)
  await broker.delete(RECREATED)
  await broker.append(...ALL)
  await broker.append(COMPACTED, RECREATED)
  await broker.deleteRecords(RECREATED)
  for (let round = 0; round < 3; round++) await broker.append(PLAIN, RECREATED)
  // This truncation removes a segment.
  await broker.truncate(PLAIN, 4)
  await broker.append(PLAIN, COMPACTED)
  await broker.saveRecoveryPoints()
}

async function afterCrash(broker: Broker): Promise<void> {
  await broker.start()
  await broker.append(PLAIN)
  await broker.sleep(30)
  await broker.append(...ALL)
}

async function stopCleanly(broker: Broker): Promise<void> {
  await afterCrash(broker)
  await broker.stop()
}

/** An odd seed finalizes feature level 4, and an even one level 3. */
async function runWorkload(seed: number, fault: Fault, faultAt: number): Promise<Machine> {
  const world = new World(seed)
  const machine = new Machine(world, CONFIGS, fault, faultAt)
  machine.listsSegments = seed % 2 === 1
  const { disk, metrics } = machine
  const main = async () => {
    let isFinished = await machine.run(beforeCrash)
    if (isFinished) {
      disk.losePower()
      isFinished = await machine.run(stopCleanly)
    }
    const operations = machine.operations.length
    machine.heal()
    // After a kill, the next process builds on unsynced files, and only then does the power fail.
    if (!isFinished && fault === 'kill') await machine.run(afterCrash)
    disk.losePower()
    await machine.run(async (broker) => {
      await broker.start()
      await broker.stop()
    })
    machine.operations.length = operations
    const isEmptied = (name: string) => machine.listsSegments && disk.peek(`/data/${name}`)!.copy().length === 0
    expect(disk.names('/data').filter((name) => name.startsWith('journal') && !isEmptied(name))).to.deep.equal([])
    expect(metrics.counts.get('weir_log_lost_durable_total'), 'reports of data loss').to.equal(undefined)
  }
  await world.run(main).catch((error: unknown) => {
    const where = `seed ${seed}, ${fault} before operation ${faultAt} (${machine.operations[faultAt]})`
    throw new Error(`${where}: ${(error as Error).stack}`)
  })
  return machine
}

/** Injects the fault before each operation in turn. Resolves with the number of operations. */
async function sweep(seed: number, fault: Fault): Promise<number> {
  const { operations } = await runWorkload(seed, fault, -1)
  for (const [at, operation] of operations.entries()) {
    expect((await runWorkload(seed, fault, at)).operations[at]).to.equal(operation)
  }
  return operations.length
}

describe('journal under faults', () => {
  it('has a workload that creates, recycles and replays the journal, and compacts a log', async () => {
    const { logger, metrics, operations } = await runWorkload(1, 'power cut', -1)
    expect(metrics.counts.get('weir_journal_writes_total')).to.be.at.least(10)
    expect(metrics.counts.get('weir_journal_checkpoints_total')).to.be.at.least(2)
    expect(logger.lines.find(({ text }) => text === 'replayed the journal')!.fields['replayedBytes']).to.be.above(0)
    expect(logger.texts('error')).to.deep.equal([])
    for (const part of ['journal.1', '.swap', '-delete', '.deleted']) expect(operations.join()).to.contain(part)
  })

  it('survives a power cut before each of at least 300 modifying disk operations @slow', async () => {
    expect(await sweep(1, 'power cut')).to.be.at.least(300)
  })

  for (const fault of ['power cut', 'kill', 'I/O error', 'full disk'] as const) {
    it(`survives the fault "${fault}" at each of at least 300 disk operations @slow`, async () => {
      expect(await sweep(2, fault)).to.be.at.least(300)
    })
  }
})
