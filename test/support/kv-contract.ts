// The tests that every implementation of KeyValueStore must pass.

import { expect } from 'chai'

import { bytes, text } from './bytes.ts'
import { failureOf } from './failures.ts'
import { checkKills, checkPowerLosses } from './kv-crashes.ts'
import { drop, entries, put, type KvFixture } from './kv-fixture.ts'

type DeclareTest = (what: string, test: (fixture: KvFixture) => Promise<void>) => void

/** Declares the contract tests. `run` runs one test against the implementation's fixture. */
export function behavesAsKeyValueStore(run: (test: (fixture: KvFixture) => Promise<void>) => Promise<void>): void {
  const does: DeclareTest = (what, test) => {
    it(what, () => run(test))
  }
  readsWhatWasWritten(does)
  isolatesItsData(does)
  does('keeps all writes when the process is killed', (fixture) => checkKills(fixture))
  does('loses only the latest unsynced batches, and never part of one, on power loss', (fixture) =>
    checkPowerLosses(fixture)
  )
}

function readsWhatWasWritten(does: DeclareTest): void {
  does('returns the last value written, including within a batch', async ({ open, newPath }) => {
    const store = await open(newPath())
    expect(await store.get(bytes('a'))).to.equal(undefined)
    await store.write([put('a', '1'), put('b', '2'), put('a', '3')], 'lazy')
    await store.write([drop('b'), drop('never')], 'sync')
    await store.write([], 'sync')
    expect(text((await store.get(bytes('a')))!)).to.equal('3')
    expect(await store.get(bytes('b'))).to.equal(undefined)
    await store.close()
  })

  does('distinguishes an empty value from a missing key', async ({ open, newPath }) => {
    const store = await open(newPath())
    await store.write([put('empty', '')], 'sync')
    expect((await store.get(bytes('empty')))?.length).to.equal(0)
    await store.close()
  })

  does('orders keys as unsigned bytes, prefixes first', async ({ open, newPath }) => {
    const store = await open(newPath())
    const keys = [[0xff], [0x80, 1], [0x7f], [0x80], [0, 0], [0], [1], [0xff, 0xff]]
    await store.write(
      keys.map((key) => ({ kind: 'put', key: Uint8Array.from(key), value: new Uint8Array(1) })),
      'lazy'
    )
    const all = await store.range(Uint8Array.of(0), Uint8Array.of(0xff, 0xff), 100)
    expect(all.map(({ key }) => [...key])).to.deep.equal([[0], [0, 0], [1], [0x7f], [0x80], [0x80, 1], [0xff]])
    await store.close()
  })

  does('returns a range with an inclusive start, an exclusive end and a limit', async ({ open, newPath }) => {
    const store = await open(newPath())
    await store.write(
      ['a', 'b', 'ba', 'c', 'd'].map((key) => put(key, key.toUpperCase())),
      'sync'
    )
    expect(await entries(store, 'b', 'd')).to.deep.equal(['b=B', 'ba=BA', 'c=C'])
    expect(await entries(store, 'b', 'd', 2)).to.deep.equal(['b=B', 'ba=BA'])
    expect(await entries(store, 'b', 'd', 0)).to.deep.equal([])
    expect(await entries(store, 'bb', 'bz')).to.deep.equal([])
    expect(await entries(store, 'd', 'a')).to.deep.equal([])
    expect(await entries(store, 'a', 'a')).to.deep.equal([])
    expect(await entries(store, 'a', 'z', Number.POSITIVE_INFINITY)).to.have.lengthOf(5)
    await store.close()
  })
}

function isolatesItsData(does: DeclareTest): void {
  does('copies the buffers that it receives and returns', async ({ open, newPath }) => {
    const store = await open(newPath())
    const key = bytes('k')
    const value = bytes('v')
    await store.write([{ kind: 'put', key, value }], 'sync')
    key.fill(0)
    value.fill(0)
    const got = await store.get(bytes('k'))
    expect(text(got!)).to.equal('v')
    got!.fill(0)
    expect(await entries(store, 'a', 'z')).to.deep.equal(['k=v'])
    await store.close()
  })

  does('keeps its data across a reopen, and rejects a second open while in use', async ({ open, newPath }) => {
    const path = newPath()
    const store = await open(path)
    await store.write([put('a', '1')], 'sync')
    await store.write([put('b', '2')], 'lazy')
    expect(await failureOf(open(path))).to.include({ name: 'DiskError', code: 'EBUSY', path })
    await store.close()
    expect(await failureOf(store.get(bytes('a')))).to.include({ name: 'DiskError', code: 'EBADF', path })
    expect(await failureOf(store.write([put('c', '3')], 'sync'))).to.include({ code: 'EBADF' })
    const again = await open(path)
    expect(await entries(again, 'a', 'z')).to.deep.equal(['a=1', 'b=2'])
    expect(await failureOf(store.get(bytes('a')))).to.include({ code: 'EBADF' })
    await store.close()
    expect(await entries(again, 'a', 'z')).to.deep.equal(['a=1', 'b=2'])
    await again.close()
  })

  does('reads a range from a consistent snapshot', async ({ open, newPath }) => {
    const store = await open(newPath())
    const write = (value: string) =>
      store.write(
        ['a', 'b', 'c', 'd'].map((key) => put(key, value)),
        'lazy'
      )
    await write('0')
    for (let round = 1; round <= 20; round++) {
      const [found] = await Promise.all([entries(store, 'a', 'z'), write(String(round))])
      const [first] = found
      expect(first).to.be.oneOf([`a=${round - 1}`, `a=${round}`])
      expect(found).to.deep.equal(['a', 'b', 'c', 'd'].map((key) => `${key}=${first!.slice(2)}`))
    }
    await store.close()
  })
}
