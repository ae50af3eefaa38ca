// Tests the LevelDB key-value store.

import { expect } from 'chai'
import { copyFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { levelStore } from '../../../../../src/lib/os/level-kv.ts'
import { failureOf } from '../../../../support/failures.ts'
import { behavesAsKeyValueStore } from '../../../../support/kv-contract.ts'
import { until } from '../../../../support/ledger.ts'
import { LevelFixture } from '../../../../support/level-fixture.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('levelStore', () => {
  const newDir = scratch('level')
  behavesAsKeyValueStore((test) => test(new LevelFixture(newDir)))

  it('reports the path that it failed to open', async () => {
    const path = `${newDir()}/file`
    writeFileSync(path, 'not a directory')
    const failure = await failureOf(levelStore(path))
    expect(failure).to.include({ name: 'DiskError', path })
    expect((failure as Error).message).to.include(`${path}: cannot open the store`)
  })

  it('reports each file that was removed or replaced', async () => {
    const path = newDir()
    const store = await levelStore(path)
    for (let key = 0; key < 10; key++) {
      await store.write([{ kind: 'put', key: Uint8Array.of(key), value: new Uint8Array(2 ** 20) }], 'sync')
    }
    // Wait for LevelDB to finish writing tables in the background. A table file becomes essential only after LevelDB
    // has removed the log file with the same data.
    const logs = () => readdirSync(path).filter((name) => name.endsWith('.log'))
    await until(() => Promise.resolve(logs().length === 1 ? undefined : `the logs ${logs().join(', ')}`))
    const log = logs()[0]!
    const needed = [...readdirSync(path).filter((name) => /^(CURRENT|MANIFEST.*|.*\.ldb)$/.test(name)), log]
    expect(needed.map((name) => name.replace(/\d+/, ''))).to.include.members(['CURRENT', 'MANIFEST-', '.ldb', '.log'])
    expect(await store.lostFile()).to.equal(undefined)
    for (const name of needed) {
      renameSync(join(path, name), join(path, 'aside'))
      expect(await store.lostFile(), name).to.be.oneOf([join(path, name), path])
      renameSync(join(path, 'aside'), join(path, name))
      expect(await store.lostFile(), name).to.equal(undefined)
    }
    copyFileSync(join(path, log), join(path, 'copy'))
    renameSync(join(path, 'copy'), join(path, log))
    expect(await store.lostFile()).to.equal(join(path, log))
    await store.close()
  })
})
