// Tests that the authorizer evaluates ACLs the same way as Kafka's authorizer.

import { expect } from 'chai'

import { Authorizer, OPEN_ACCESS } from '../../../../../src/lib/access/authorizer.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { hostOf, NODE, userPrincipal } from '../../../../../src/lib/base/principal.ts'
import { aclKey, aclOf, matchesAcl, type Acl } from '../../../../../src/lib/metadata/acl.ts'

const alice = userPrincipal('alice', '10.0.0.1:5000')

describe('an authorizer', () => {
  let acls: ReadonlyMap<string, Acl>
  let denials: string[]
  let authorizer: Authorizer

  function set(...given: readonly Partial<Acl>[]): void {
    acls = new Map(
      given.map((one) => {
        const acl: Acl = {
          resourceType: 'TOPIC',
          resourceName: 'orders',
          patternType: 'LITERAL',
          principal: 'User:alice',
          host: '*',
          operation: 'READ',
          permission: 'ALLOW',
          ...one
        }
        return [aclKey(acl), acl]
      })
    )
  }

  const start = (allowsUnnamed = false) =>
    new Authorizer({
      acls: () => acls,
      hasMetadata: () => true,
      superUsers: new Set(['User:root, "the" ✓ admin']),
      allowsIfNoAclFound: allowsUnnamed,
      onChange: () => {
        /* Auditing is covered by audit.test.ts. */
      },
      onDenied: (principal, operation, resource) => {
        denials.push(`${principal.name} ${operation} ${resource}`)
      }
    })

  beforeEach(() => {
    set()
    denials = []
    authorizer = start()
  })

  const isAllowed = (operation: Acl['operation'], name = 'orders', principal = alice) =>
    authorizer.decide(principal, operation, 'TOPIC', name).isAllowed

  it('finds out whether any user has one permission without another', () => {
    const copy = { resourceName: 'copy' }
    const all = { principal: 'User:*' }
    const hasOutsider = (...given: readonly Partial<Acl>[]) => {
      set(...given)
      return authorizer.isGrantedWithout(['fetch', 'copy'], ['fetch', 'orders'])
    }
    expect([
      hasOutsider(copy),
      hasOutsider({ ...copy, ...all }, {}),
      hasOutsider({ resourceName: '*', ...all }, { permission: 'DENY' }),
      hasOutsider({ resourceName: 'co', patternType: 'PREFIXED' }),
      hasOutsider(copy, { host: '10.0.0.1' }),
      hasOutsider(copy, {}, { ...all, host: '10.0.0.1', permission: 'DENY' })
    ]).to.not.include(false)
    expect([hasOutsider(), hasOutsider(copy, {}), hasOutsider(copy, all), hasOutsider({})]).to.not.include(true)
    authorizer = start(true)
    expect(hasOutsider({})).to.equal(true)
  })

  it('denies by default, except for super users and nodes', () => {
    expect(isAllowed('READ')).to.equal(false)
    expect(isAllowed('READ', 'orders', userPrincipal('root, "the" ✓ admin', '::1'))).to.equal(true)
    expect(isAllowed('READ', 'orders', NODE)).to.equal(true)
    expect(authorizer.authorize(alice, 'fetch', 'orders')).to.deep.include({
      code: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      message: 'user "alice" is not authorized to READ topic "orders"'
    })
    expect(denials).to.deep.equal(['alice READ TOPIC:orders'])
  })

  it('matches literal, wildcard and prefixed ACLs', () => {
    for (const [acl, other] of [
      [{}, 'orders2'],
      [{ resourceName: '*' }, undefined],
      [{ resourceName: 'ord', patternType: 'PREFIXED' }, 'or'],
      [{ principal: 'User:*' }, 'x'],
      [{ operation: 'ALL' }, 'x']
    ] as const) {
      set(acl)
      authorizer.refresh()
      expect(
        [isAllowed('READ'), other === undefined ? false : isAllowed('READ', other)],
        JSON.stringify(acl)
      ).to.deep.equal([true, false])
    }
    set({ resourceName: 'a*', patternType: 'LITERAL' })
    authorizer.refresh()
    expect([isAllowed('READ', 'a*'), isAllowed('READ', 'ab')]).to.deep.equal([true, false])
  })

  it('gives DENY precedence over ALLOW, but only for the denied operation and resource', () => {
    set({ operation: 'ALL', resourceName: '*' }, { permission: 'DENY', operation: 'WRITE' })
    authorizer.refresh()
    expect([isAllowed('READ'), isAllowed('WRITE'), isAllowed('DESCRIBE'), isAllowed('WRITE', 'other')]).to.deep.equal([
      true,
      false,
      true,
      true
    ])
  })

  it('grants DESCRIBE implicitly with the operations that require it', () => {
    for (const operation of ['READ', 'WRITE', 'DELETE', 'ALTER'] as const) {
      set({ operation })
      authorizer.refresh()
      expect([isAllowed('DESCRIBE'), isAllowed('DESCRIBE_CONFIGS')], operation).to.deep.equal([true, false])
    }
    set({ operation: 'ALTER_CONFIGS' })
    authorizer.refresh()
    expect([isAllowed('DESCRIBE'), isAllowed('DESCRIBE_CONFIGS')]).to.deep.equal([false, true])
  })

  it('matches a host in any notation of its IP address', () => {
    for (const [host, peer] of [
      ['fd00:0:0:0:0:0:0:100', '[fd00::100]:5'],
      ['FD00::0100', 'fd00::100'],
      ['fe80::1', '[fe80::1%eth0]:5'],
      ['::ffff:10.0.0.1', '10.0.0.1:5'],
      ['::ffff:a00:1', '[::ffff:10.0.0.1]:5']
    ] as const) {
      set({ host })
      authorizer.refresh()
      expect(
        [peer, '[fd00::101]:5'].map((from) => isAllowed('READ', 'orders', userPrincipal('alice', from))),
        host
      ).to.deep.equal([true, false])
    }
  })

  it('applies host-specific ACLs by client address', () => {
    set({ host: '10.0.0.1' })
    authorizer.refresh()
    expect(
      ['10.0.0.1:5000', '::ffff:10.0.0.1', '10.0.0.2', '[10::1]:5'].map((peer) =>
        isAllowed('READ', 'orders', userPrincipal('alice', peer))
      )
    ).to.deep.equal([true, true, false, false])
    expect(['[fe80::1]:5', 'fe80::1', '1.2.3.4'].map(hostOf)).to.deep.equal(['fe80::1', 'fe80::1', '1.2.3.4'])
  })

  it('allows everything on a resource without ACLs if allow.everyone.if.no.acl.found is set', () => {
    set({ resourceName: 'named', principal: 'User:bob' })
    authorizer = start(true)
    expect([isAllowed('READ'), isAllowed('READ', 'named')]).to.deep.equal([true, false])
  })

  it('allows topic creation with cluster CREATE, and InitProducerId with WRITE on any topic', () => {
    const allows = (action: 'createTopic' | 'initProducerId') => authorizer.authorize(alice, action, 't') === undefined
    expect([allows('createTopic'), allows('initProducerId')]).to.deep.equal([false, false])
    set({ resourceType: 'CLUSTER', resourceName: 'kafka-cluster', operation: 'CREATE' }, { operation: 'WRITE' })
    expect([allows('createTopic'), allows('initProducerId')]).to.deep.equal([true, true])
    set({ operation: 'WRITE' }, { operation: 'WRITE', permission: 'DENY', resourceName: '*' })
    expect(allows('initProducerId')).to.equal(false)
  })

  it('notifies watchers and clears its cache when the ACLs change', () => {
    let changes = 0
    const unwatch = authorizer.watch(() => {
      changes++
    })
    expect(authorizer.isAuthorized(alice, 'fetch', 'orders')).to.equal(false)
    set({})
    expect(authorizer.isAuthorized(alice, 'fetch', 'orders')).to.equal(true)
    unwatch()
    set()
    expect([authorizer.isAuthorized(alice, 'fetch', 'orders'), changes]).to.deep.equal([false, 1])
  })

  it("reports authorized operations using Kafka's operation codes", () => {
    expect(
      ['TOPIC', 'GROUP', 'CLUSTER'].map((type) => OPEN_ACCESS.authorizedOperations(alice, type as 'TOPIC'))
    ).to.deep.equal([0b1101_1111_1000, 0b1101_0100_1000, 0b1_1111_1010_0000])
    set({})
    expect(authorizer.authorizedOperations(alice, 'TOPIC', 'orders')).to.equal(0b1_0000_1000)
  })
})

describe('an ACL', () => {
  const given = {
    resourceType: 'TOPIC',
    resourceName: 'a,"b" ✓',
    patternType: 'LITERAL',
    principal: 'User:CN=x, O="y"',
    host: '*',
    operation: 'READ',
    permission: 'ALLOW'
  }

  it('is rejected if a field has an invalid value', () => {
    expect(aclOf(given).ok).to.equal(true)
    for (const wrong of [
      { resourceType: 'TOPICS' },
      { resourceType: '__proto__' },
      { patternType: 'MATCH' },
      { operation: '' },
      { permission: 'allow' },
      { principal: 'alice' },
      { resourceName: '' },
      { host: '' },
      { resourceType: 'CLUSTER' },
      { resourceName: 'x'.repeat(2_000) }
    ]) {
      expect(aclOf({ ...given, ...wrong }).ok, JSON.stringify(wrong).slice(0, 100)).to.equal(false)
    }
  })

  it('matches a filter by its fields, or by resource name with pattern type MATCH', () => {
    const acl = (resourceName: string, patternType: Acl['patternType'] = 'LITERAL') =>
      ({ ...given, resourceName, patternType }) as Acl
    const all = [acl('orders'), acl('*'), acl('ord', 'PREFIXED'), acl('x'), acl('orders2', 'PREFIXED')]
    const matching = (filter: Parameters<typeof matchesAcl>[0]) =>
      all.filter((one) => matchesAcl(filter, one)).map(({ resourceName }) => resourceName)
    expect(matching({ resourceName: 'orders', patternType: 'MATCH' })).to.deep.equal(['orders', '*', 'ord'])
    expect(matching({ resourceName: 'orders' })).to.deep.equal(['orders'])
    expect(matching({ patternType: 'PREFIXED' })).to.deep.equal(['ord', 'orders2'])
    expect(matching({ principal: 'User:bob' })).to.deep.equal([])
  })
})
