// Tests the host resolver in virtual time, with a fake DNS.

import { expect } from 'chai'

import { sleep } from '../../../../../src/lib/base/async.ts'
import { HostResolver } from '../../../../../src/lib/os/host-resolver.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const DEAD_MS = 20_000

function createFixture() {
  const time = new FakeTime()
  const dns = { address: 'old', delayMs: 1, running: 0, lookups: 0, dead: new Set<string>() }
  const resolver = new HostResolver({
    clock: time,
    timers: time,
    lookup: async (name) => {
      dns.lookups++
      dns.running++
      await sleep(time, dns.dead.has(name) ? DEAD_MS : dns.delayMs)
      dns.running--
      if (dns.address === '' || dns.dead.has(name)) throw new Error('EAI_AGAIN')
      return dns.address.split(',').map((address) => ({ address, family: 4 }))
    }
  })
  /** Describes the result for `name` after `ms`. */
  const resolveWithin = async (ms: number, name = 'a') => {
    let result = 'pending'
    void resolver.resolve(name).then(({ addresses: [first], error, isStale }) => {
      result = first === undefined ? error!.message : `${first.address}${isStale ? ', stale' : ''}`
    })
    await time.advance(ms)
    return result
  }
  return { dns, resolver, resolveWithin, time }
}

describe('HostResolver', () => {
  it('shares a slow first lookup among successive attempts', async () => {
    const { dns, resolveWithin } = createFixture()
    dns.delayMs = 2_000
    for (const result of ['pending', 'pending', 'old', 'old']) expect(await resolveWithin(700)).to.equal(result)
    expect(dns.lookups).to.equal(1)
  })

  it('prefers a new address if DNS responds quickly', async () => {
    const { dns, resolveWithin } = createFixture()
    await resolveWithin(300)
    dns.address = 'new'
    expect(await resolveWithin(5)).to.equal('new')
  })

  it('uses the last good address during a slow lookup, and does not wait for the next one', async () => {
    const { dns, resolveWithin, time } = createFixture()
    await resolveWithin(300)
    Object.assign(dns, { address: 'new', delayMs: 2_000 })
    expect(await resolveWithin(101)).to.equal('old, stale')
    await time.advance(3_000)
    expect(await resolveWithin(1)).to.equal('new, stale')
  })

  it('fails only for a name that has never been resolved', async () => {
    const { dns, resolveWithin } = createFixture()
    await resolveWithin(300)
    dns.address = ''
    expect(await resolveWithin(300)).to.equal('old, stale')
    expect(await resolveWithin(300, 'b')).to.equal('EAI_AGAIN')
    dns.address = 'new'
    expect(await resolveWithin(300, 'b')).to.equal('new')
  })

  it('repeats slow lookups on one thread, which does not delay a new name', async () => {
    const { dns, resolveWithin } = createFixture()
    dns.delayMs = 2_000
    for (const name of 'abcd') await resolveWithin(2_300, name)
    for (const name of 'abcd'.repeat(10)) {
      await resolveWithin(310, name)
      expect(dns.running).to.equal(1)
    }
    dns.delayMs = 1
    expect(await resolveWithin(5, 'e')).to.equal('old')
  })

  it('finds a new address while the lookup of a name that used to resolve hangs', async () => {
    const { dns, resolveWithin } = createFixture()
    for (const name of 'ab') await resolveWithin(300, name)
    dns.dead.add('a')
    expect(await resolveWithin(300, 'a')).to.equal('old, stale')
    dns.address = 'new'
    expect(await resolveWithin(5, 'b')).to.equal('new')
  })

  it('keeps all names that time out on one thread, where they delay neither a slow nor a missing name', async () => {
    const { dns, resolveWithin, time } = createFixture()
    dns.delayMs = 200
    await resolveWithin(500, 'slow')
    Object.assign(dns, { address: '', delayMs: 1, dead: new Set('xyz') })
    await resolveWithin(300, 'missing')
    for (const name of 'xyz') await resolveWithin(DEAD_MS + 300, name)
    for (const name of 'xyz') await resolveWithin(1, name)
    expect(dns.running).to.equal(1)
    dns.address = 'new'
    expect(await resolveWithin(5, 'missing')).to.equal('new')
    await resolveWithin(5, 'slow')
    await time.advance(5)
    expect(await resolveWithin(1, 'slow')).to.equal('new')
  })

  it('tries an address last after the wrong node has responded there, but keeps it', async () => {
    const { dns, resolver, resolveWithin } = createFixture()
    dns.address = 'one,two'
    expect(await resolveWithin(5)).to.equal('one')
    resolver.distrust('a', 'one')
    expect([await resolveWithin(300), await resolveWithin(300)]).to.deep.equal(['two', 'two'])
    resolver.distrust('a', 'two')
    expect(await resolveWithin(300)).to.equal('one')
    dns.address = 'two'
    expect(await resolveWithin(300)).to.equal('two')
  })
})
