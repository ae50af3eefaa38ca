// Tests that concurrent callers share one directory fsync.

import { expect } from 'chai'

import { DirectorySync } from '../../../../broker/log/directory/directory-sync.ts'
import { deferred, type Deferred } from '../../../../src/lib/base/async.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { failureOf } from '../../../support/failures.ts'

describe('DirectorySync', () => {
  it('shares an fsync among earlier callers and makes later callers wait for the next one', async () => {
    const syncs: Deferred<void>[] = []
    const shared = new DirectorySync(
      {
        syncDir: () => {
          const sync = deferred<void>()
          syncs.push(sync)
          return sync.promise
        }
      },
      '/data'
    )
    const done: string[] = []
    const ask = (name: string) =>
      shared.sync().then(() => {
        done.push(name)
      })
    const first = Promise.all([ask('a'), ask('b')])
    await Promise.resolve()
    await Promise.resolve()
    const second = Promise.all([ask('c'), ask('d')])
    expect(syncs).to.have.length(1)
    syncs[0]!.resolve()
    await first
    expect(done).to.deep.equal(['a', 'b'])
    while (syncs.length < 2) await Promise.resolve()
    syncs[1]!.resolve()
    await second
    expect([done, syncs.length]).to.deep.equal([['a', 'b', 'c', 'd'], 2])
  })

  it('rejects all waiting callers when the fsync fails, and retries for the next caller', async () => {
    let tries = 0
    const shared = new DirectorySync(
      {
        syncDir: () => {
          tries++
          return tries === 1 ? Promise.reject(new DiskError('EIO', '/data', 'broken')) : Promise.resolve()
        }
      },
      '/data'
    )
    const a = failureOf(shared.sync())
    const b = failureOf(shared.sync())
    expect([await a, await b].map((error) => (error as DiskError).code)).to.deep.equal(['EIO', 'EIO'])
    await shared.sync()
    expect(tries).to.equal(2)
  })
})
