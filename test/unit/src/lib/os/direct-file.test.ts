// Tests direct I/O on the real disk, and the journal with and without it.

import { expect } from 'chai'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

import { alignedBuffer } from '../../../../../src/lib/base/aligned-buffer.ts'
import { sleep } from '../../../../../src/lib/base/async.ts'
import { nodeDisk } from '../../../../../src/lib/os/node-disk.ts'
import { systemClock, systemTimers } from '../../../../../src/lib/os/system.ts'
import type { Disk } from '../../../../../src/lib/ports.ts'
import { createDataDirFixture, orders, outline, readAll } from '../../../broker/log/log-fixture.ts'
import { batch } from '../../../broker/log/samples.ts'
import { failureOf } from '../../../../support/failures.ts'
import { scratch } from '../../../../support/scratch.ts'

const BLOCK = 4096
const disk = nodeDisk()

describe('direct I/O', () => {
  const newDir = scratch('direct')

  it('writes aligned blocks, and reports errors with their code and path', async function () {
    const path = `${newDir()}/file`
    const file = await disk.createDirect!(path)
    if (file === undefined) return this.skip()
    const bytes = alignedBuffer(2 * BLOCK).fill(7)
    await file.write(bytes, BLOCK)
    await file.close()
    expect(fs.readFileSync(path).equals(Buffer.concat([new Uint8Array(BLOCK), bytes]))).to.equal(true)
    expect(await failureOf(disk.createDirect!(`${path}/below`))).to.include({ code: 'ENOTDIR', path: `${path}/below` })
  })

  it('is declined if the file system rejects the flag or the first write', async () => {
    for (const call of ['open', 'write'] as const) {
      const original = fs[call]
      const reject = (...args: unknown[]) => {
        ;(args.at(-1) as (error: Error) => void)(
          Object.assign(new Error('invalid argument'), { code: 'EINVAL', errno: -22, syscall: call })
        )
      }
      // The module binds the functions of node:fs when it is loaded, so load a copy of it.
      const url = new URL(`../../../../../src/lib/os/direct-file.js?${call}`, import.meta.url).href
      Object.assign(fs, { [call]: reject })
      syncBuiltinESMExports()
      const copy = (await import(url).finally(() => {
        Object.assign(fs, { [call]: original })
        syncBuiltinESMExports()
      })) as Required<Pick<Disk, 'createDirect'>>
      expect(await copy.createDirect(`${newDir()}/file`), call).to.equal(undefined)
    }
  })

  const disks = { with: disk, without: { ...disk, createDirect: () => Promise.resolve(undefined) } }
  for (const [how, realDisk] of Object.entries(disks)) {
    it(`restores a segment from a journal that was written ${how} it`, async () => {
      const dir = newDir()
      const copy = newDir()
      const ports = { disk: realDisk, clock: systemClock(), timers: systemTimers() }
      const fixture = createDataDirFixture()
      const manager = await fixture.open({ ...ports, dir })
      const log = await manager.open(orders({ flushMode: 'sync' }))
      const append = () =>
        new Promise<void>((resolve) => {
          log.onFlushed = resolve
          log.append(batch(0), 0)
        })
      manager.enableJournal()
      await append()
      while (!fixture.logger.texts('debug').includes('created the journal')) await sleep(ports.timers, 1)
      await append()
      await append()
      fs.cpSync(dir, copy, { recursive: true })
      await manager.close(1)
      expect(fs.readdirSync(dir).filter((name) => name.startsWith('journal'))).to.deep.equal([])

      fs.truncateSync(`${copy}/orders-0/00000000000000000000.log`, batch(0).length)
      const restarted = await fixture.open({ ...ports, dir: copy })
      const found = outline(await readAll(await restarted.open(orders())))
      await restarted.close(1)
      expect(found).to.equal('0-0@0 1-1@0 2-2@0')
    })
  }
})
