// Tests that a restored topic is protected like its original.

import { expect } from 'chai'

import { planAccess } from '../../../../../broker/features/bucket/restore/topic-access.ts'
import { fault } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { aclKey, type Acl } from '../../../../../src/lib/metadata/acl.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'

const original = { id: '1', name: 'pay.in', partitions: [] }
const TEAM: Acl = {
  resourceType: 'TOPIC',
  resourceName: 'pay.',
  patternType: 'PREFIXED',
  principal: 'User:team',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW'
}
const DENIAL: Acl = { ...TEAM, resourceName: 'pay.in', patternType: 'LITERAL', permission: 'DENY', host: '127.0.0.2' }

function plan(newName: string, now: Acl[], { before = now, exists = true, granted = [''] } = {}) {
  const imageOf = (acls: Acl[]) => ({ ...EMPTY_IMAGE, acls: new Map(acls.map((acl) => [aclKey(acl), acl])) })
  const image = { ...imageOf(now), topics: new Map(exists ? [[original.id, original]] : []) }
  const access: Parameters<typeof planAccess>[0] = {
    isEnforced: true,
    isAuthorized: (_, action) => granted.includes(action),
    authorize: (_, action) => (granted.includes(action) ? undefined : fault('TOPIC_AUTHORIZATION_FAILED', action))
  }
  return planAccess(access, NODE, { image, old: imageOf(before), original, newName }).acls
}

describe('the ACLs of a restored topic', () => {
  it('let an ordinary user choose only a name with the same ACLs', () => {
    expect(plan('pay.copy', [TEAM])).to.deep.equal([])
    expect(() => plan('pay.copy', [TEAM, DENIAL])).to.throw('could expose')
    expect(() => plan('pay.copy', [TEAM, { ...TEAM, resourceName: 'pay.c', principal: 'User:*' }])).to.throw('expose')
  })

  it('are copied for an administrator, without those that were revoked since the point', () => {
    const options = { before: [TEAM, DENIAL], granted: ['alterCluster'] }
    expect(plan('copy', [DENIAL], options)).to.deep.equal([{ ...DENIAL, resourceName: 'copy' }])
  })

  it('keep a deleted topic from producers, and from the next owner of its name', () => {
    const deleted = { exists: false, granted: ['deleteTopic'], before: [TEAM] }
    expect(plan('pay.in', [TEAM], deleted)).to.deep.equal([])
    expect(() => plan('pay.in', [TEAM], { exists: false })).to.throw('deleteTopic')
    expect(() => plan('pay.in', [{ ...TEAM, principal: 'User:next' }], deleted)).to.throw('could expose')
  })

  it('include a denial that was added to a deleted topic after the point', () => {
    const deleted = { exists: false, granted: ['deleteTopic'], before: [TEAM] }
    expect(() => plan('pay.copy', [TEAM, DENIAL], deleted)).to.throw('could expose')
    const copied = plan('pay.copy', [TEAM, DENIAL], { ...deleted, granted: ['deleteTopic', 'alterCluster'] })
    expect(copied).to.deep.equal([{ ...DENIAL, resourceName: 'pay.copy' }])
  })

  it('never return access to a deleted topic that was revoked since the point', () => {
    const former = { ...TEAM, principal: 'User:former' }
    const deleted = { exists: false, granted: ['deleteTopic', 'alterCluster'], before: [TEAM, former] }
    expect(plan('pay.in', [TEAM], deleted)).to.deep.equal([])
    expect(plan('copy', [TEAM], deleted).map(({ principal }) => principal)).to.deep.equal(['User:team'])
    expect(() => plan('pay.copy', [TEAM, { ...former, resourceName: 'pay.c' }], deleted)).to.throw('former may read')
  })

  it('are not left empty if that would open a protected topic to everyone', () => {
    const deleted = { exists: false, granted: ['deleteTopic', 'alterCluster'], before: [TEAM] }
    const open = { ...deleted, granted: [...deleted.granted, 'restoreTopic'] }
    expect(plan('pay.in', [], deleted)).to.deep.equal([])
    expect(() => plan('pay.in', [], open)).to.throw('allow.everyone.if.no.acl.found')
    expect(plan('pay.in', [], { ...open, before: [] })).to.deep.equal([])
  })

  it('keep even an administrator from a name that has more readers', () => {
    const options = { granted: ['alterCluster'] }
    const open = { ...TEAM, resourceName: 'public.', principal: 'User:*' }
    expect(() => plan('public.in', [TEAM, open], options)).to.throw('User:* may read')
    expect(plan('public.in', [TEAM, { ...open, operation: 'DESCRIBE' }], options)).to.have.length(1)
    expect(plan('public.in', [TEAM, { ...open, principal: 'User:team', operation: 'ALL' }], options)).to.have.length(1)
  })
})
