// Tests `weir log quarantine` and `weir log export` on entries that the broker's quarantine has written to a real disk.

import { expect } from 'chai'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { FreeSpace } from '../../../../broker/log/directory/free-space.ts'
import { Quarantine } from '../../../../broker/log/quarantine/quarantine.ts'
import { addLog } from '../../../../src/cli/commands/log.ts'
import { partitionDirs } from '../../../../src/cli/log/log-verify.ts'
import { parseRecordLine } from '../../../../src/cli/records/record-json.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import { baseOffset, setBaseOffset } from '../../../../src/lib/records/batch.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { offsetFileName } from '../../../../src/lib/storage/file-names.ts'
import { createDataDirFixture } from '../../broker/log/log-fixture.ts'
import { batch, concat } from '../../broker/log/samples.ts'
import { scratch } from '../../../support/scratch.ts'
import { run } from './fake-process.ts'

const MANIFEST = { topic: 'orders', partition: 2, fromOffset: 0, toOffset: 9, reason: 'unclean election' }

const transactional = (offset: number, producerId = 1) =>
  batch(offset, { producerId, producerEpoch: 0, baseSequence: 0, transactional: true })

function marker(offset: number, type: 'ABORT' | 'COMMIT', producerId = 1): Uint8Array {
  const bytes = buildControlBatch({ type, producerId, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 1 })
  setBaseOffset(bytes, 0, offset)
  return bytes
}

const flipped = (bytes: Uint8Array, at: number) => bytes.with(at, bytes[at]! ^ 0x40)

async function exported(entry: string, ...flags: readonly string[]) {
  const { code, err, out } = await run([addLog], ['log', 'export', entry, ...flags])
  expect(code, err).to.equal(0)
  const lines = out.split('\n').slice(0, -1)
  return { err, lines, offsets: lines.map((line) => (JSON.parse(line) as { offset: number }).offset) }
}

describe('weir log quarantine and export', () => {
  const directory = scratch('cli-export')

  async function quarantined(...segments: readonly (readonly Uint8Array[])[]) {
    const dir = directory()
    const partition = join(dir, 'orders-2')
    mkdirSync(partition)
    const files = segments.map((batches) => {
      const path = join(partition, offsetFileName(baseOffset(batches[0]!), '.log'))
      writeFileSync(path, concat(...batches))
      return path
    })
    const { logger, metrics, time: clock } = createDataDirFixture()
    const quarantineLimits = { retentionMs: 1, retentionBytes: -1 }
    const deps = { dir, disk: nodeDisk(), clock, logger, metrics, quarantineLimits, minFreeBytes: 0 }
    await new Quarantine(deps, new FreeSpace(deps)).keep({ ...MANIFEST, kind: 'committed', files })
    rmSync(partition, { recursive: true })
    return { dir, entry: join(dir, 'quarantine', readdirSync(join(dir, 'quarantine'))[0]!), createdMs: clock.wallMs() }
  }

  it('lists the entries, which `weir log verify` does not treat as partitions', async () => {
    const { createdMs, dir, entry } = await quarantined([batch(0)])
    expect((await run([addLog], ['log', 'quarantine', dir, '--format', 'json'])).json()).to.deep.equal({
      entries: [{ ...MANIFEST, path: entry, kind: 'committed', createdMs, bytes: batch(0).length }]
    })
    expect((await run([addLog], ['log', 'quarantine', dir])).out)
      .to.include(entry)
      .and.include('0 to 8')
    expect(partitionDirs(dir)).to.deep.equal([])
  })

  it('reports a directory that is empty or missing', async () => {
    const dir = directory()
    expect((await run([addLog], ['log', 'quarantine', dir])).out).to.include('no quarantined data')
    expect((await run([addLog], ['log', 'quarantine', join(dir, 'missing')])).code).to.equal(2)
    expect((await run([addLog], ['log', 'export', dir])).err).to.include('no log segments found')
  })

  it('exports lines that `weir produce` accepts, even if the manifest is corrupt', async () => {
    const { dir, entry } = await quarantined([batch(0, { valueBytes: 2 })])
    const path = join(entry, 'manifest')
    writeFileSync(path, readFileSync(path, 'utf8').replace('"partition":2', '"partition":3'))
    expect((await run([addLog], ['log', 'quarantine', dir])).out).to.include('the manifest is missing or corrupt')
    expect((await exported(entry)).lines.map((line) => parseRecordLine(line))).to.deep.equal([
      { key: null, value: Uint8Array.of(0x61, 0x61), headers: [], timestamp: 1000, partition: 2 }
    ])
  })

  it('skips markers and aborted records, and exports open transactions only on request', async () => {
    const { entry } = await quarantined(
      [transactional(0), transactional(1, 2), batch(2)],
      [marker(3, 'ABORT'), transactional(4), marker(5, 'COMMIT', 2), marker(6, 'COMMIT'), transactional(7)]
    )
    const { err, offsets } = await exported(entry, '--format', 'json')
    expect(offsets).to.deep.equal([1, 2, 4])
    expect(err).to.include('aborted transactions: 1').and.include('unknown outcome: 1 (skipped')
    expect((await exported(entry, '--unresolved')).offsets).to.deep.equal([1, 2, 4, 7])
  })

  it('continues after a corrupt length, magic byte or record, and reports a torn end', async () => {
    for (const at of [8, 11, 16, 70]) {
      const { entry } = await quarantined([batch(0), flipped(batch(1), at), batch(2), batch(3).subarray(0, 65)])
      const { err, offsets } = await exported(entry)
      expect(offsets).to.deep.equal([0, 2])
      expect(err)
        .to.include(`skipped ${batch(1).length} corrupt bytes`)
        .and.include('skipped 65 corrupt bytes')
    }
  })

  it('does not apply a later commit to records whose abort marker is corrupt or missing', async () => {
    const later = [transactional(2), marker(3, 'COMMIT')]
    for (const segments of [
      [[transactional(0), flipped(marker(1, 'ABORT'), 70), ...later]],
      [[transactional(0)], later]
    ]) {
      expect((await exported((await quarantined(...segments)).entry)).offsets).to.deep.equal([2])
    }
  })
})
