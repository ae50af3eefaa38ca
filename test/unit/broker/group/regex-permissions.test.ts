// Tests that a regex subscription gives each member only the topics that its own user may describe.

import { expect } from 'chai'

import { Authorizer, type Access } from '../../../../src/lib/access/authorizer.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { userPrincipal } from '../../../../src/lib/base/principal.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { settleMembers, TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

describe('regex subscriptions under ACLs', () => {
  let fixture: CoordinatorFixture
  let isEnforced: boolean

  beforeEach(async () => {
    let image = () => EMPTY_IMAGE
    const authorizer = new Authorizer({
      acls: () => image().acls,
      hasMetadata: () => true,
      superUsers: new Set(),
      allowsIfNoAclFound: false,
      onDenied: noop,
      onChange: noop
    })
    isEnforced = true
    fixture = new CoordinatorFixture(
      {},
      Object.defineProperty<Access>(authorizer, 'isEnforced', { get: () => isEnforced })
    )
    image = () => fixture.image
    await fixture.start()
    for (const topic of ['a', 'b']) fixture.setTopic(topic, 2)
    for (const user of ['alice', 'bob']) await change('acl', user, 'g')
    await change('acl', 'alice', 'a')
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  async function change(kind: 'acl' | 'removeAcl', user: string, resourceName: string, host = '*'): Promise<void> {
    fixture.apply([
      {
        kind,
        resourceType: resourceName === 'g' ? 'GROUP' : 'TOPIC',
        resourceName,
        patternType: 'LITERAL',
        principal: `User:${user}`,
        host,
        operation: 'READ',
        permission: 'ALLOW'
      }
    ])
    await fixture.time.settle()
  }

  async function join(user: string, host = '10.0.0.1'): Promise<TestMember> {
    const member = new TestMember(fixture, `${user}-${host}`, { subscribedTopicNames: [], subscribedTopicRegex: '.*' })
    member.client.principal = userPrincipal(user, host)
    expect((await member.join()).ok).to.equal(true)
    return member
  }

  async function topicsOf(...members: readonly TestMember[]): Promise<string[]> {
    await settleMembers(members)
    return members.map(({ owned }) =>
      owned
        .map(({ topicId }) => fixture.image.topics.get(topicId)!.name)
        .sort()
        .join()
    )
  }

  it('applies the ACLs of each member, even when members share a regex', async () => {
    await change('acl', 'bob', 'b', '10.0.0.2')
    const members = [await join('alice'), await join('bob'), await join('bob', '10.0.0.2')]
    expect(await topicsOf(...members)).to.deep.equal(['a', '', 'b'])
  })

  it('follows ACLs that are added and removed later', async () => {
    await change('acl', 'bob', 'b')
    const members = [await join('alice'), await join('bob')]
    await change('acl', 'alice', 'b')
    await change('removeAcl', 'bob', 'b')
    expect(await topicsOf(...members)).to.deep.equal(['a,b', ''])
    await change('acl', 'bob', 'a')
    await change('removeAcl', 'alice', 'a')
    expect(await topicsOf(...members)).to.deep.equal(['b', 'a'])
  })

  it('does not rebalance for a forbidden topic, until it is permitted', async () => {
    const alice = await join('alice')
    const { epoch } = alice
    fixture.setTopic('c', 1)
    await change('acl', 'bob', 'c')
    expect([await topicsOf(alice), alice.epoch]).to.deep.equal([['a'], epoch])
    await change('acl', 'alice', 'c')
    expect(await topicsOf(alice)).to.deep.equal(['a,c'])
  })

  it('keeps assignments and epochs through a failover, and still applies the ACLs', async () => {
    await change('acl', 'bob', 'b')
    const alice = await join('alice')
    const bob = await join('bob')
    await settleMembers([alice, bob])
    const { epoch } = alice
    await fixture.failOver()
    expect([await topicsOf(alice, bob), alice.epoch]).to.deep.equal([['a', 'b'], epoch])
    await fixture.failOver()
    await bob.leave()
    expect(await topicsOf(alice)).to.deep.equal(['a'])
  })

  it('revokes forbidden topics from a member that was stored without its user', async () => {
    isEnforced = false
    const alice = await join('alice')
    expect(await topicsOf(alice)).to.deep.equal(['a,b'])
    isEnforced = true
    await fixture.failOver()
    expect(await topicsOf(alice)).to.deep.equal(['a'])
  })
})
