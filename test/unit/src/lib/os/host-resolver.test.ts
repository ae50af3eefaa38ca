// Tests the host resolver in virtual time, with a fake DNS.

import { expect } from 'chai'

import { sleep } from '../../../../../src/lib/base/async.ts'
import { HostResolver } from '../../../../../src/lib/os/host-resolver.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

function createFixture() {
  const time = new FakeTime()
  const dns = { address: 'old', delayMs: 1, running: 0, lookups: 0 }
  const resolver = new HostResolver({
    clock: time,
    timers: time,
    lookup: async () => {
      dns.lookups++
      dns.running++
      await sleep(time, dns.delayMs)
      dns.running--
      if (dns.address === '') throw new Error('EAI_AGAIN')
      return [{ address: dns.address, family: 4 }]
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
  return { dns, resolveWithin, time }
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

  it('repeats lookups on one thread, which does not delay a new name', async () => {
    const { dns, resolveWithin } = createFixture()
    for (const name of 'abcd') await resolveWithin(300, name)
    dns.delayMs = 2_000
    for (const name of 'abcd'.repeat(10)) {
      await resolveWithin(310, name)
      expect(dns.running).to.equal(1)
    }
    dns.delayMs = 1
    expect(await resolveWithin(5, 'e')).to.equal('old')
  })
})
