// Tests the Raft store on a full disk. The store must keep all durable data, and complete pending writes once there is
// space. Opening the store must also succeed, using the space set aside in its reserve file.

import { spawnSync } from 'node:child_process'
import { closeSync, existsSync, openSync, rmSync, statfsSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { RaftStore } from '../../../../controller/store/raft-store.ts'
import type { DiskSpace } from '../../../../src/lib/ports.ts'
import { levelStore } from '../../../../src/lib/os/level-kv.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import { scratch } from '../../../support/scratch.ts'
import { change, contentOf, entries, hard, optionsIn } from './store-fixture.ts'

const VOLUME = '96m'

describe('RaftStore on a full disk', function () {
  const newDir = scratch('full-volume')
  let volume: string
  let dir: string
  let store: RaftStore | undefined
  const open = () => RaftStore.open(optionsIn(dir, { disk: nodeDisk(), openKeyValueStore: levelStore }))

  beforeEach(function () {
    volume = newDir()
    dir = join(volume, 'controller')
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${VOLUME}`, 'tmpfs', volume]).status !== 0) this.skip()
  })
  afterEach(async () => {
    await store?.close()
    store = undefined
    spawnSync('umount', ['-l', volume])
  })

  const space = (): DiskSpace => {
    const { bsize, blocks, bavail } = statfsSync(volume)
    return { totalBytes: bsize * blocks, usableBytes: bsize * bavail }
  }
  /** Fills the volume completely. */
  const fill = () => {
    const file = openSync(join(volume, 'foreign'), 'a')
    try {
      for (;;) writeSync(file, Buffer.alloc(4_096, 1))
    } catch (error) {
      expect((error as NodeJS.ErrnoException).code).to.equal('ENOSPC')
    } finally {
      closeSync(file)
    }
  }
  const free = () => {
    rmSync(join(volume, 'foreign'))
  }
  const isDone = (work: Promise<unknown>) =>
    Promise.race([
      work.then(() => true),
      new Promise((resolve) => {
        setTimeout(() => {
          resolve(false)
        }, 1_500)
      })
    ])

  it('blocks writes until there is space, and loses none of them', async () => {
    store = await open()
    await store.save(change({ hardState: hard(1, 1, 0), entries: entries(1, 100, 1) }))
    fill()
    const saving = store.save(change({ entries: entries(101, 5_000, 1) }))
    expect(await isDone(saving)).to.equal(false)
    free()
    await saving
    await store.save(change({ entries: entries(5_001, 5_010, 1) }))
    await store.close()
    store = await open()
    expect(store.loaded.entries).to.deep.equal(entries(1, 5_010, 1))
  })

  it('continues on its reserve file, even after a restart, and re-creates the file later', async () => {
    store = await open()
    await store.save(change({ hardState: hard(1, 1, 0), entries: entries(1, 100, 1) }))
    const reserve = join(dir, 'reserve')
    const looks = async () => {
      for (let look = 0; look < 10; look++) await store!.measured(space())
    }
    await looks()
    expect(statSync(reserve).size).to.equal(8 * 1024 * 1024)
    await store.close()
    fill()
    store = await open()
    expect(existsSync(reserve)).to.equal(false)
    await store.save(change({ entries: entries(101, 5_000, 1) }))
    await looks()
    expect(existsSync(reserve), 'on a full volume').to.equal(false)
    free()
    await looks()
    expect(existsSync(reserve)).to.equal(true)
    await store.close()
    store = await open()
    expect(contentOf(store).entries).to.have.length(5_000)
  })
})
