// Tests which clients are throttled when a quota is exceeded, and for how long.

import { expect } from 'chai'

import { Quotas } from '../../../../../src/lib/access/quotas.ts'
import { userPrincipal } from '../../../../../src/lib/base/principal.ts'
import { quotaEntityOf, quotaKey, type QuotaEntity } from '../../../../../src/lib/metadata/quota.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const BYTES = 'producer_byte_rate'

describe('quotas', () => {
  const time = new FakeTime()
  let limits: ReadonlyMap<string, ReadonlyMap<string, string>>
  let quotas: Quotas

  const set = (...given: readonly (readonly [QuotaEntity, number])[]) => {
    limits = new Map(given.map(([entity, value]) => [quotaKey(entity), new Map([[BYTES, String(value)]])]))
  }
  const user = (name: string, clientId = 'app') => ({ principal: userPrincipal(name, '10.0.0.1'), clientId })

  beforeEach(() => {
    set()
    quotas = new Quotas(time, () => limits)
  })

  it('do not throttle a client that has no limit', () => {
    quotas.record(user('alice'), BYTES, 1e12)
    expect([quotas.isEmpty, quotas.delayMs(user('alice'), BYTES)]).to.deep.equal([true, 0])
  })

  it('tell apart long client ids that differ only at their end', () => {
    set([{ clientId: null }, 1_000])
    const client = (end: string) => user('alice', 'x'.repeat(30_000) + end)
    quotas.record(client('a'), BYTES, 3_000)
    expect(['a', 'b'].map((end) => quotas.delayMs(client(end), BYTES))).to.deep.equal([2_000, 0])
  })

  it('allow a burst of one second and throttle the excess', async () => {
    set([{ user: 'alice' }, 1_000])
    quotas.record(user('alice'), BYTES, 1_000)
    expect(quotas.delayMs(user('alice'), BYTES)).to.equal(0)
    quotas.record(user('alice'), BYTES, 2_000)
    expect(quotas.delayMs(user('alice'), BYTES)).to.equal(2_000)
    expect(quotas.delayMs(user('bob'), BYTES)).to.equal(0)
    await time.advance(1_500)
    expect(quotas.delayMs(user('alice'), BYTES)).to.equal(500)
    quotas.record(user('alice'), BYTES, 1e9)
    expect(quotas.delayMs(user('alice'), BYTES)).to.equal(1e9 + 500)
    expect(quotas.pauseMs(user('alice'), BYTES), 'the quota is checked again').to.equal(1_000)
  })

  it('apply the most specific match, and are shared by all clients of that entity', () => {
    set(
      [{ user: 'alice', clientId: 'big' }, 1e9],
      [{ user: 'alice' }, 1_000],
      [{ user: null }, 10],
      [{ clientId: null }, 1]
    )
    quotas.record(user('alice', 'big'), BYTES, 5_000)
    expect(quotas.delayMs(user('alice', 'big'), BYTES)).to.equal(0)
    quotas.record(user('alice', 'one'), BYTES, 3_000)
    expect(quotas.delayMs(user('alice', 'other'), BYTES)).to.equal(2_000)
    quotas.record(user('bob'), BYTES, 20)
    expect([quotas.delayMs(user('bob'), BYTES), quotas.delayMs(user('carol'), BYTES)]).to.deep.equal([1_000, 0])
  })

  it('match an IP address in any notation', () => {
    const name = 'connection_creation_rate'
    for (const [ip, peer] of [
      ['FD00:0:0:0:0:0:0:100', '[fd00::100]:5000'],
      ['::ffff:10.0.0.1', '10.0.0.1:5000'],
      ['10.0.0.2', '[::ffff:10.0.0.2]:5000']
    ] as const) {
      limits = new Map([[quotaKey({ ip }), new Map([[name, '1']])]])
      const principal = { principal: userPrincipal('alice', peer) }
      quotas.record(principal, name, 2)
      expect(quotas.delayMs(principal, name), ip).to.equal(1_000)
    }
  })

  it('keep throttling a client while many other client ids are created and evicted', () => {
    set([{ clientId: null }, 1_000])
    quotas.record(user('alice'), BYTES, 3_000)
    for (let id = 0; id < 25_000; id++) quotas.record(user('alice', String(id)), BYTES, 1)
    expect(quotas.delayMs(user('alice'), BYTES)).to.equal(2_000)
  })

  it('can be set for a user, a client id, both, or an IP address', () => {
    const read = (...parts: Parameters<typeof quotaEntityOf>[0]) => quotaEntityOf(parts).ok
    expect(read({ type: 'user', name: 'a' }, { type: 'client-id' })).to.equal(true)
    expect(read({ type: 'ip', name: '10.0.0.1' })).to.equal(true)
    for (const wrong of [
      [],
      [{ type: 'group' }],
      [{ type: '__proto__' }],
      [{ type: 'user' }, { type: 'user' }],
      [{ type: 'user', name: '' }],
      [{ type: 'ip' }, { type: 'user' }]
    ]) {
      expect(read(...wrong), JSON.stringify(wrong)).to.equal(false)
    }
  })
})
