// Tests `weir log` on the data directory of a crashed broker, some of whose flushed records are only in the journal.

import { expect } from 'chai'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { addLog } from '../../../../src/cli/commands/log.ts'
import { FIRST_SEGMENT, Rig } from '../../broker/log/journal-rig.ts'
import { batch } from '../../broker/log/samples.ts'
import { scratch } from '../../../support/scratch.ts'
import { run } from './fake-process.ts'

interface Verdict {
  readonly partitions: readonly { endOffset: number; problems: string[]; warnings: string[] }[]
}

describe('weir log with a journal', () => {
  const newDir = scratch('cli-journal')

  async function flushed(batches: number, valueBytes = 10): Promise<Rig> {
    const rig = await new Rig(1, { journalBytes: 2 ** 24 }, { segmentBytes: 2 ** 24 }).start()
    for (let round = 0; round < batches; round++) await rig.append(rig.logs, valueBytes, 4)
    return rig
  }

  /** Copies the files to the real disk, and returns the directory of the partition. */
  function copyOut({ disk }: Rig, name = 'orders-0'): string {
    const root = newDir()
    for (const { path } of disk.view()) {
      const target = join(root, path.replace('orders-0', name))
      mkdirSync(dirname(target), { recursive: true })
      writeFileSync(target, disk.copyOf(path))
    }
    return join(root, 'data', name)
  }

  async function verify(rig: Rig) {
    const ran = await run([addLog], ['log', 'verify', copyOut(rig), '--format', 'json'])
    return { code: ran.code, ...(ran.json() as Verdict).partitions[0]! }
  }

  it('finds the journal entries and the stored state of an escaped directory', async () => {
    const rig = await flushed(3)
    await rig.wait(rig.manager.checkpoint())
    rig.disk.losePower()
    const verdictOf = async (name: string) => {
      const { partitions } = (
        await run([addLog], ['log', 'verify', dirname(copyOut(rig, name)), '--format', 'json'])
      ).json() as Verdict
      return partitions.map(({ endOffset, problems, warnings }) => ({ endOffset, problems, warnings }))
    }
    expect(await verdictOf('1+orders-0')).to.have.deep.members(await verdictOf('orders-0'))
  })

  it('verifies the records in the journal, and says that they are there', async () => {
    // The segment is longer than the window through which it is read.
    const rig = await flushed(30, 50_000)
    await rig.wait(rig.manager.checkpoint())
    rig.disk.losePower()
    const { code, endOffset, warnings } = await verify(rig)
    expect([code, endOffset]).to.deep.equal([0, 30])
    expect(warnings.join()).to.contain('bytes were read from the journal').and.not.to.contain('recovery point')
  })

  it('accepts a hole in a segment that the journal fills', async () => {
    const rig = await flushed(3)
    await rig.fixture.time.advance(10_000)
    rig.damage(`orders-0/${FIRST_SEGMENT}`, (bytes) => bytes.fill(0, 100, 120))
    expect(await verify(rig)).to.deep.include({ code: 0, endOffset: 3, problems: [] })
  })

  it('does not show truncated records', async () => {
    const rig = await flushed(3)
    await rig.wait(rig.logs[0]!.truncation.truncateTo(1))
    expect(await verify(rig)).to.deep.include({ code: 0, endOffset: 1, warnings: [] })
  })

  for (const file of ['journal.0', 'journal.state']) {
    it(`fails the verification if ${file} is corrupt`, async () => {
      const rig = await flushed(3)
      rig.damage(file, (bytes) => bytes.fill(0xff, 10, 12))
      const { code, problems } = await verify(rig)
      expect(code).to.equal(4)
      expect(problems.join()).to.contain('journal is corrupt')
    })
  }

  it('reads the journal through journal.mirror if journal.state is corrupt', async () => {
    const rig = await flushed(3)
    rig.disk.put('/data/journal.mirror', rig.disk.copyOf('/data/journal.state'))
    rig.damage('journal.state', (bytes) => bytes.fill(0xff, 10, 12))
    expect(await verify(rig)).to.deep.include({ code: 0, endOffset: 3 })
    const dump = await run([addLog], ['log', 'dump', join(copyOut(rig), '../journal.mirror')])
    expect(dump.out).to.match(/^journal .*firstSequence=/)
  })

  it('dumps the batches in the journal, and finds their leader epoch for the inventory', async () => {
    const dir = copyOut(await flushed(3))
    const dump = await run([addLog], ['log', 'dump', join(dir, FIRST_SEGMENT)])
    expect(dump.out.match(/^batch /gm)).to.have.length(3)
    expect(dump.err).to.contain(`${3 * batch(0).length} bytes were read from the journal`)
    const inventory = await run([addLog], ['log', 'inventory', dirname(dir)])
    expect(inventory.out).to.contain('"lastEpoch":4')
  })
})
