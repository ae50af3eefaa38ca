// Tests `weir log verify` and `weir log dump` on files written by the real log, both intact and corrupted.

import { expect } from 'chai'
import { cpSync, readdirSync, readFileSync, truncateSync, writeFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { addLog } from '../../../../src/cli/commands/log.ts'
import { parseInventory, takeInventory } from '../../../../src/cli/log/log-inventory.ts'
import { createLogger } from '../../../../src/lib/observe/logger.ts'
import { createMetrics } from '../../../../src/lib/observe/metrics.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../src/lib/os/system.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { emptiedBatch } from '../../../../src/lib/records/filter-batch.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import type { NewRecord } from '../../../../src/lib/records/record-writer.ts'
import { replacementFileName } from '../../../../src/lib/storage/file-names.ts'
import { encodeEpochEntry } from '../../../../src/lib/storage/log-layout.ts'
import { scratch } from '../../../support/scratch.ts'
import { NO_SCRUB, cleanerOf } from '../../broker/log/log-fixture.ts'
import { run } from './fake-process.ts'

const RECORDS = 60
const NOW = 1_700_000_000_000

interface Verdict {
  readonly verdict: string
  readonly partitions: readonly {
    readonly records: number
    readonly endOffset: number
    readonly segments: number
    readonly problems: readonly string[]
    readonly warnings: readonly string[]
  }[]
}
type DumpLine = Readonly<Record<string, unknown>>

async function openLog(
  dir: string,
  hasReplicaState = false,
  more: Partial<LogConfig> = {}
): Promise<{ readonly logs: LogManager; readonly log: PartitionLog }> {
  const ports = { disk: nodeDisk(), clock: systemClock(), timers: systemTimers() }
  const logs = await LogManager.open({
    scrub: NO_SCRUB,
    ...ports,
    dir,
    nodeId: 1,
    clusterId: 'c',
    cleaner: cleanerOf(ports),
    random: systemRandom(),
    logger: createLogger({ level: 'silent', destination: { write: noop } }),
    metrics: createMetrics(),
    flushConcurrency: 1,
    journalBytes: 0,
    quarantineLimits: { retentionMs: 604_800_000, retentionBytes: -1 },
    tailCacheBytes: 0,
    checkpointIntervalMs: 60_000,
    retentionCheckIntervalMs: 60_000,
    minFreeBytes: 0
  })
  if (hasReplicaState) logs.enableReplicaState()
  const log = await logs.open({
    topic: 'a-b',
    partition: 2,
    topicId: '1'.repeat(32),
    config: {
      segmentBytes: 800,
      segmentMs: 1e9,
      indexIntervalBytes: 200,
      segmentIndexBytes: 10_000,
      retentionMs: -1,
      retentionBytes: -1,
      compaction: undefined,
      messageTimestampType: 'CreateTime',
      flushMode: 'sync',
      fileDeleteDelayMs: 0,
      producerIdExpirationMs: 1e9,
      segmentJitterMs: 0,
      flushMessages: 1,
      flushMs: 0,
      ...more
    }
  })
  return { logs, log }
}

function record(index: number): NewRecord {
  return {
    key: null,
    value: Buffer.from(`value ${index}`),
    timestamp: NOW + index,
    headers: [{ key: 'h', value: null }]
  }
}

/** Creates the data directory of a cleanly stopped broker, with one partition, several segments and all indexes. */
async function writeBroker(dir: string): Promise<string> {
  const { logs, log } = await openLog(dir)
  for (let offset = 0; offset < RECORDS; offset += 2) {
    const result = log.append(
      buildBatch([record(offset), record(offset + 1)], { codec: codecByName('none')! }),
      offset < 30 ? 0 : 3
    )
    expect(result.ok).to.equal(true)
  }
  await logs.close(9)
  return join(dir, 'a-b-2')
}

describe('weir log', () => {
  const dir = scratch('cli-log')
  let whole: string

  before(async () => {
    whole = dir()
    await writeBroker(whole)
  })

  /** Copies the data directory, so that a test can safely corrupt the copy. */
  function copy(): { readonly broker: string; readonly partition: string; readonly logs: () => string[] } {
    const broker = dir()
    cpSync(whole, broker, { recursive: true })
    const partition = join(broker, 'a-b-2')
    return {
      broker,
      partition,
      logs: () =>
        readdirSync(partition)
          .filter((name) => name.endsWith('.log'))
          .map((name) => join(partition, name))
    }
  }

  async function verify(path: string): Promise<{ readonly code: number | undefined; readonly verdict: Verdict }> {
    const ran = await run([addLog], ['log', 'verify', path, '--format', 'json'])
    return { code: ran.code, verdict: ran.json() as Verdict }
  }

  async function expectCorrupt(path: string, ...parts: readonly string[]): Promise<void> {
    const { code, verdict } = await verify(path)
    expect(code, JSON.stringify(verdict)).to.equal(4)
    expect(verdict.verdict).to.equal('red')
    const problems = verdict.partitions.flatMap((partition) => partition.problems).join('\n')
    for (const part of parts) expect(problems).to.contain(part)
  }

  function flip(path: string, at: number): void {
    const bytes = readFileSync(path)
    bytes[at]! ^= 1
    writeFileSync(path, bytes)
  }

  it('skips the segments that a copy in two passes has brought back', async () => {
    const broker = dir()
    const copied = dir()
    const { log, logs } = await openLog(broker, true)
    logs.enableSegmentLists()
    for (let offset = 0; offset < 30; offset++) log.append(buildBatch([record(offset)]), 0)
    await log.flusher.flushNow()
    cpSync(join(broker, 'a-b-2'), join(copied, 'a-b-2'), { recursive: true })
    await log.truncation.truncateTo(3)
    await logs.close(9)
    cpSync(broker, copied, { recursive: true })
    const [partition] = (await verify(copied)).verdict.partitions
    expect(partition).to.deep.include({ problems: [], records: 3 })
    const exported = await run([addLog], ['log', 'export', join(copied, 'a-b-2')])
    expect(JSON.stringify(exported)).to.include('records exported: 3').and.include('which the log had removed')
  })

  for (const gap of [Infinity, 1, 0]) {
    it(`skips revived segments that start up to ${gap} offsets after the end of a crashed log`, async () => {
      const broker = dir()
      const copied = dir()
      const { log, logs } = await openLog(broker, true)
      logs.enableSegmentLists()
      for (let offset = 0; offset < 30; offset++) log.append(buildBatch([record(offset)]), 0)
      await log.flusher.flushNow()
      await logs.checkpoint()
      cpSync(join(broker, 'a-b-2'), join(copied, 'a-b-2'), { recursive: true })
      const appended = Math.max(log.segments.all[1]!.baseOffset - 1 - gap, 0)
      await log.truncation.truncateTo(1)
      for (let offset = 1; offset <= appended; offset++) log.append(buildBatch([record(offset)]), 1)
      await log.flusher.flushNow()
      cpSync(broker, copied, { recursive: true })
      await logs.close(9)
      expect((await verify(copied)).verdict.partitions[0]).to.deep.include({ problems: [], records: 1 + appended })
      const exported = await run([addLog], ['log', 'export', join(copied, 'a-b-2')])
      expect(JSON.stringify(exported)).to.match(new RegExp(`records exported: ${1 + appended}\\b`))
    })
  }

  it("verifies a mirror's copy that starts within a batch and has gaps", async () => {
    const broker = dir()
    const { log, logs } = await openLog(broker, true, { copy: { firstLocalEpoch: Infinity, startOffset: 40 } })
    await log.truncation.truncateFullyAndStartAt(40)
    for (const baseOffset of [39, 50, 2 ** 32]) log.appendCopied(buildBatch([record(0), record(1)], { baseOffset }), 0)
    await logs.close(9)
    const { verdict } = await verify(broker)
    expect(verdict.partitions[0]).to.deep.include({ problems: [], warnings: [], endOffset: 2 ** 32 + 2 })
  })

  it("lists a copy's promotion in the inventory", async () => {
    const epochs = []
    for (const firstLocalEpoch of [Infinity, 3]) {
      const broker = dir()
      const { logs } = await openLog(broker, true, { copy: { firstLocalEpoch, startOffset: 0 } })
      await logs.close(9)
      epochs.push(parseInventory(JSON.stringify(takeInventory(broker, noop)), '').replicas[0]!.promotedEpoch)
    }
    expect(epochs).to.deep.equal([-1, 3])
  })

  describe('at feature level 3', () => {
    const FIRST = 'a-b-2/00000000000000000000'
    let intact: string
    let broker: string
    const size = buildBatch([record(0)]).length

    before(async () => {
      intact = dir()
      const { log, logs } = await openLog(intact, true)
      const producer = { producerId: 7, producerEpoch: 0, leaderEpoch: 4 }
      for (const bytes of [
        ...[0, 4].map((baseOffset) => buildBatch([record(0)], { baseOffset, leaderEpoch: 2 })),
        buildBatch([record(8)], { ...producer, baseOffset: 8, baseSequence: 0, transactional: true }),
        buildControlBatch({ ...producer, baseOffset: 9, type: 'ABORT', coordinatorEpoch: 0, timestamp: NOW })
      ]) {
        expect(log.appendReplicated(bytes).ok).to.equal(true)
      }
      log.setHighWatermark(10)
      await logs.close(9)
    })
    beforeEach(() => {
      broker = dir()
      cpSync(intact, broker, { recursive: true })
    })

    it('believes the replica state instead of the files without a checksum', async () => {
      const inventory = async () => (await run([addLog], ['log', 'inventory', broker])).out
      const before = await inventory()
      writeFileSync(join(broker, 'recovery-point-offset-checkpoint'), '0\n1\na-b 2 90\n')
      expect((await verify(broker)).verdict.partitions[0]).to.deep.include({
        endOffset: 10,
        problems: [],
        warnings: []
      })
      for (const name of ['meta.properties', 'a-b-2/partition.metadata']) rmSync(join(broker, name))
      expect(await inventory())
        .to.equal(before)
        .and.include('"lastEpoch":4')
    })

    for (const [file, at, problem] of [
      [`${FIRST}.log`, size + 7, 'base offset is 5, expected 4'],
      [`${FIRST}.log`, size + 15, 'leader epoch is 3, but the replica state has 2'],
      [`${FIRST}.gapindex`, 7, 'gapindex: entry 0: checksum mismatch'],
      [`${FIRST}.txnindex`, 9, 'the transaction indexes do not match'],
      ['a-b-2/partition.metadata', 2, 'partition.metadata is corrupt'],
      ['replica-state.1', 20, 'replica-state.1: checksum mismatch']
    ] as const) {
      it(`reports "${problem}" for one flipped bit`, async () => {
        flip(join(broker, file), at)
        await expectCorrupt(broker, problem)
      })
    }

    it('reports a partition.metadata that names another topic or is missing', async () => {
      const path = join(broker, 'a-b-2/partition.metadata')
      writeFileSync(path, `version: 0\ntopic_id: ${'Q'.repeat(22)}\n`)
      await expectCorrupt(broker, 'partition.metadata: topic id is')
      rmSync(path)
      await expectCorrupt(broker, 'partition.metadata is missing')
    })

    it('reports a missing partition directory and a missing copy of the state', async () => {
      for (const name of ['a-b-2', 'replica-state.0']) rmSync(join(broker, name), { recursive: true })
      await expectCorrupt(broker, 'all segments are missing', 'replica-state.0 is missing')
    })

    it('dumps the replica state, gaps, aborted transactions and the epoch journal', async () => {
      const dumped = (name: string) => dump(join(broker, name))
      expect((await dumped('replica-state.0'))[1]).to.nested.include({
        name: 'a-b-2',
        recoveryPoint: 10,
        condition: 'intact',
        'layout.epochs[1].epoch': 4
      })
      expect((await dumped(`${FIRST}.gapindex`))[1]).to.include({ kind: 'gap', from: 5, to: 8 })
      expect((await dumped(`${FIRST}.txnindex`))[0]).to.include({ kind: 'aborted', producerId: 7, lastOffset: 9 })
      const entry = { name: 'a-b-2', sequence: 1, epoch: 4, startOffset: 8 }
      writeFileSync(join(broker, 'epoch-journal.7'), Buffer.concat([Buffer.from('bad'), encodeEpochEntry(entry)]))
      const [valid, damage] = await dumped('epoch-journal.7')
      expect(valid).to.include(entry)
      expect(damage).to.include({ problem: '3 bytes belong to no valid entry' })
    })
  })

  async function dump(...args: readonly string[]): Promise<DumpLine[]> {
    const ran = await run([addLog], ['log', 'dump', ...args, '--format', 'json'])
    expect(ran.code, ran.err).to.equal(0)
    return ran.out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as DumpLine)
  }

  it('verify accepts an intact log, given the partition or the broker directory', async () => {
    for (const path of [whole, join(whole, 'a-b-2')]) {
      const { code, verdict } = await verify(path)
      expect(verdict.partitions.flatMap(({ problems, warnings }) => [...problems, ...warnings])).to.deep.equal([])
      expect(code).to.equal(0)
      expect(verdict.partitions).to.have.length(1)
      expect(verdict.partitions[0]).to.include({ records: RECORDS, endOffset: RECORDS })
      expect(verdict.partitions[0]!.segments).to.be.greaterThan(1)
    }
    const ran = await run([addLog], ['log', 'verify', whole])
    expect(ran.code).to.equal(0)
    expect(ran.out).to.contain('verdict: green')
  })

  it('verify accepts a replica whose log starts in the middle of a batch', async () => {
    const broker = dir()
    const { logs, log } = await openLog(broker)
    await log.truncation.truncateFullyAndStartAt(7)
    expect(log.appendReplicated(buildBatch([5, 6, 7, 8].map(record), { baseOffset: 5 })).ok).to.equal(true)
    await logs.close(9)
    const { code, verdict } = await verify(broker)
    expect(code, JSON.stringify(verdict)).to.equal(0)
    expect(verdict.partitions[0]!.endOffset).to.equal(9)
  })

  it('verify and dump ignore the preallocated space of a running broker', async () => {
    const broker = dir()
    const { logs, log } = await openLog(broker)
    expect(log.append(buildBatch([record(0)], {}), 0).ok).to.equal(true)
    await log.flusher.flushNow()
    const file = join(broker, 'a-b-2', '00000000000000000000.log')
    expect(readFileSync(file).length).to.equal(4096)
    const { verdict } = await verify(broker)
    expect(verdict.partitions.flatMap(({ problems, warnings }) => [...problems, ...warnings])).to.deep.equal([])
    expect(await dump(file)).to.have.length(1)
    await logs.close(9)
  })

  it('verify reports a flipped bit exactly once', async () => {
    const { broker, logs } = copy()
    flip(logs()[0]!, 70)
    await expectCorrupt(broker, 'CRC-32C')
    expect((await verify(broker)).verdict.partitions[0]!.problems).to.have.length(1)
  })

  it('verify detects corrupt offsets and leader epochs, which the checksum does not cover', async () => {
    const gap = copy()
    flip(gap.logs()[0]!, 7)
    await expectCorrupt(gap.partition, 'base offset is 1, expected 0')
    const epoch = copy()
    flip(epoch.logs().at(-1)!, 15)
    await expectCorrupt(epoch.partition, 'leader epoch 2 is lower than the preceding leader epoch 3')
  })

  it('verify detects a missing segment and a missing index', async () => {
    const segment = copy()
    rmSync(segment.logs()[1]!)
    await expectCorrupt(segment.broker, 'the previous segment ends at')
    const first = copy()
    rmSync(first.logs()[0]!)
    await expectCorrupt(first.broker, 'after the log start offset 0')
    const last = copy()
    rmSync(last.logs().at(-1)!)
    await expectCorrupt(last.broker, `before the recovery point ${RECORDS}`)
    const index = copy()
    rmSync(index.logs()[0]!.replace('.log', '.index'))
    await expectCorrupt(index.broker, '.index is missing')
  })

  it('verify does not require indexes for an empty log', async () => {
    const broker = dir()
    await (await openLog(broker)).logs.close(9)
    expect(readdirSync(join(broker, 'a-b-2')).filter((name) => name.endsWith('index'))).to.deep.equal([])
    const { verdict } = await verify(broker)
    expect([verdict.verdict, verdict.partitions.map(({ problems }) => problems)]).to.deep.equal(['green', [[]]])
  })

  it('verify detects an index that does not match the batches', async () => {
    for (const [suffix, at, part] of [
      ['.index', 3, 'offset'],
      ['.index', 7, 'not the start of a batch'],
      ['.timeindex', 7, 'has timestamp'],
      ['.timeindex', 11, 'not the end of a batch']
    ] as const) {
      const { broker, logs } = copy()
      flip(logs()[0]!.replace('.log', suffix), at)
      await expectCorrupt(broker, suffix, part)
    }
  })

  /** Simulates compaction of the second segment by removing its first batch and emptying its last batch. */
  function compact(partition: string, logs: readonly string[]): { readonly from: number; readonly to: number } {
    const [from, to] = logs.slice(1, 3).map((path) => Number(/(\d{20})\.log$/.exec(path)![1])) as [number, number]
    const bytes = readFileSync(logs[1]!)
    const positions = [...batchesIn(bytes)]
    const rest = bytes.subarray(positions[1], positions.at(-1))
    rmSync(logs[1]!)
    for (const suffix of ['.index', '.timeindex']) rmSync(logs[1]!.replace('.log', suffix))
    writeFileSync(
      join(partition, replacementFileName(from, to)),
      Buffer.concat([rest, emptiedBatch(bytes, positions.at(-1)!)])
    )
    return { from, to }
  }

  it('verify accepts offset gaps only in a compacted log', async () => {
    const { broker, partition, logs } = copy()
    const { from, to } = compact(partition, logs())
    await expectCorrupt(broker, `base offset is ${from + 2}, expected ${from}`)
    writeFileSync(join(broker, 'cleaner-offset-checkpoint'), `0\n1\na-b 2 ${to}\n`)
    const { code, verdict } = await verify(broker)
    expect(code, JSON.stringify(verdict)).to.equal(0)
    expect(verdict.partitions[0]!.warnings.join()).to.contain('on the next start')
    rmSync(join(broker, '.kafka_cleanshutdown'))
    const opened = await openLog(broker)
    expect(opened.log.logEndOffset).to.equal(RECORDS)
    await opened.logs.close(9)
    const after = await verify(broker)
    expect(after.code, JSON.stringify(after.verdict)).to.equal(0)
    expect(after.verdict.partitions[0]).to.deep.include({ records: RECORDS - 4, endOffset: RECORDS, warnings: [] })
    // Remove the final empty batch. The segment then looks as if it had been truncated at a batch boundary.
    const log = logs()[1]!
    truncateSync(log, readFileSync(log).length - 61)
    await expectCorrupt(broker, `starts at offset ${to}, but the previous segment ends at ${to - 2}`)
  })

  it('verify tolerates a torn tail after a crash, but not after a clean shutdown', async () => {
    const { broker, logs } = copy()
    const last = logs().at(-1)!
    truncateSync(last, readFileSync(last).length - 5)
    await expectCorrupt(broker, 'bytes remaining in the file')
    rmSync(join(broker, '.kafka_cleanshutdown'))
    const { code, verdict } = await verify(broker)
    expect(code, JSON.stringify(verdict)).to.equal(0)
    expect(verdict.partitions[0]!.warnings.join()).to.contain('truncated on the next start')
    const first = logs()[0]!
    truncateSync(first, readFileSync(first).length - 5)
    await expectCorrupt(broker, 'bytes remaining in the file')
  })

  it('verify detects a corrupt checkpoint', async () => {
    const { broker, partition } = copy()
    writeFileSync(join(partition, 'leader-epoch-checkpoint'), '0\n2\n0 0\n')
    await expectCorrupt(broker, 'leader-epoch-checkpoint')
  })

  it('verify rejects a path that contains no log', async () => {
    for (const path of [dir(), join(whole, 'nowhere'), join(whole, 'meta.properties')]) {
      expect((await run([addLog], ['log', 'verify', path])).code, path).to.equal(2)
    }
  })

  it('dump prints batches, and records with --records', async () => {
    const { logs } = copy()
    const batches = (await Promise.all(logs().map((log) => dump(log)))).flat()
    expect(batches).to.have.length(RECORDS / 2)
    expect(batches[0]).to.include({
      kind: 'batch',
      position: 0,
      baseOffset: 0,
      lastOffset: 1,
      records: 2,
      leaderEpoch: 0,
      codec: 'none',
      maxTimestamp: NOW + 1,
      producerId: -1,
      control: false
    })
    const entries = await dump('--records', ...logs())
    expect(entries.filter(({ kind }) => kind === 'record').map(({ offset, value }) => [offset, value])).to.deep.equal(
      Array.from({ length: RECORDS }, (_, index) => [index, `value ${index}`])
    )
  })

  it('dump continues after a corrupt batch, and reports where it has to stop', async () => {
    const { logs } = copy()
    const log = logs()[0]!
    const before = await dump(log)
    flip(log, 70)
    const after = await dump(log)
    expect(after).to.have.length(before.length)
    expect(after[0]).to.have.property('problem').that.contains('CRC')
    expect(after.slice(1)).to.deep.equal(before.slice(1))
    flip(log, 16)
    const [damage] = await dump(log)
    expect(damage).to.include({ kind: 'damage', position: 0 })
    expect(damage).to.have.property('problem').that.contains('magic')
  })

  it('dump shows indexes, checkpoints and properties', async () => {
    const { broker, partition, logs } = copy()
    const [log] = logs()
    const location = (offset: unknown, position: unknown) => `${String(offset)} ${String(position)}`
    const ends = new Set((await dump(log!)).map(({ lastOffset, position }) => location(lastOffset, position)))
    const index = await dump(log!.replace('.log', '.index'))
    expect(index.length).to.be.greaterThan(1)
    expect(index.filter(({ offset, position }) => !ends.has(location(offset, position)))).to.deep.equal([])
    expect((await dump(log!.replace('.log', '.timeindex')))[0]).to.have.keys('file', 'kind', 'timestamp', 'offset')
    const epochs = await dump(join(partition, 'leader-epoch-checkpoint'))
    expect(epochs.map(({ epoch, startOffset }) => [epoch, startOffset])).to.deep.equal([
      [0, 0],
      [3, 30]
    ])
    expect((await dump(join(broker, 'recovery-point-offset-checkpoint')))[0]).to.include({
      kind: 'offset',
      topic: 'a-b',
      partition: 2,
      offset: RECORDS
    })
    expect(await dump(join(broker, 'meta.properties'))).to.deep.include({
      file: join(broker, 'meta.properties'),
      kind: 'property',
      key: 'cluster.id',
      value: 'c'
    })
  })

  it('dump rejects unrecognized and missing files', async () => {
    expect((await run([addLog], ['log', 'dump', 'README.md'])).code).to.equal(2)
    expect((await run([addLog], ['log', 'dump', `${'0'.repeat(20)}.log`])).code).to.equal(2)
  })
})
