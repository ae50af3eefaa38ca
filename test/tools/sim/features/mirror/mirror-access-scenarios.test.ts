// Tests that users have the same access to a mirror's copies as to the originals, or that the difference is reported.

import { expect } from 'chai'

import type { MirrorProblem } from '../../../../../src/client/admin/mirror-types.ts'
import { avro } from '../../../../system/features/schema/sample-registry.ts'
import { mirrorScenario, type MirrorScenario } from './mirror-scenario.ts'

const WAIT = { timeoutMs: 60_000 }
const READ = { resourceType: 'TOPIC', resourceName: 't', operation: 'READ' }
const ALTER = { resourceType: 'CLUSTER', resourceName: 'kafka-cluster', operation: 'ALTER' }
const OPEN = { 'allow.everyone.if.no.acl.found': 'true' }

function secured(more: Readonly<Record<string, string>> = {}) {
  const config = { 'super.users': 'User:ANONYMOUS', ...more }
  return { brokerConfig: config, controllerConfig: config }
}

/** Returns the differences in access. Those that refuse a promotion end in `!`. */
function accessIn(problems: readonly MirrorProblem[]): string[] {
  return problems
    .filter(({ name }) => name?.startsWith('access'))
    .map(({ effect, name, needsAction }) => `${effect} ${name}${needsAction ? '!' : ''}`)
    .sort()
}

async function migration({ from, source, target }: MirrorScenario, copyAcls = true) {
  const original = source.weir.admin
  const { admin } = target.weir
  await original.createTopic({ name: 't', partitions: 1 })
  const mirror = { name: 'm', source: { bootstrap: from }, copyAcls }
  const status = () => admin.waitForMirror('m', WAIT)
  return {
    admin,
    original,
    mirror,
    status,
    create: () => admin.createMirror(mirror).then(status),
    predicted: async () => accessIn((await admin.createMirror({ ...mirror, validateOnly: true })).warnings),
    differences: async () => accessIn((await status()).warnings),
    objections: async () => accessIn((await admin.promoteMirror('m', { validateOnly: true })).blockers),
    may: async (user: string, request = READ) =>
      (await admin.explainAccess({ principal: `User:${user}`, ...request })).allowed
  }
}

describe('simulated mirrors: access', () => {
  const BOTH = { source: secured(), target: secured() }
  const WITH_REGISTRY = {
    ...secured(),
    brokerConfig: secured({ 'schema.registry.listen': '127.0.0.1:8081' }).brokerConfig
  }
  const KAFKA_NAMES = secured({ 'ssl.principal.mapping.rules': 'DEFAULT' })

  it('keeps out a certificate user who has another name here', () =>
    mirrorScenario({ source: KAFKA_NAMES, target: secured() }, async (scenario) => {
      const { create, may, original } = await migration(scenario)
      await original.addAcls([
        { ...READ, principal: 'User:*' },
        { ...READ, principal: 'User:CN=bob,O=Acme', permission: 'DENY' }
      ])
      await create()
      expect([await may('bob'), await may('alice')]).to.deep.equal([false, true])
    }))

  for (const patternType of ['LITERAL', 'PREFIXED']) {
    it(`follows the revocation of a ${patternType} grant that a rehearsal has copied`, () =>
      mirrorScenario(BOTH, async (scenario) => {
        const { admin, create, differences, may, original } = await migration(scenario)
        await original.addAcls([{ ...READ, patternType, principal: 'User:bob' }])
        await create()
        await admin.deleteMirror('m', { deleteTopics: true })
        await create()
        await admin.pauseMirror('m')
        await original.removeAcls({ principal: 'User:bob' })
        await admin.resumeMirror('m')
        expect([await differences(), await may('bob')]).to.deep.equal([[], false])
      }))
  }

  it('refuses to promote while a grant that was revoked between two mirrors is still here', () =>
    mirrorScenario(BOTH, async (scenario) => {
      const { admin, create, objections, original, predicted } = await migration(scenario)
      await original.addAcls([{ ...READ, principal: 'User:bob' }])
      await create()
      await admin.deleteMirror('m', { deleteTopics: true })
      await original.removeAcls({ principal: 'User:bob' })
      expect(await predicted()).to.deep.equal(['expose access:topic:t!'])
      await create()
      expect(await objections()).to.deep.equal(['expose access:topic:t!'])
      await admin.removeAcls({ principal: 'User:bob' })
      expect(await objections()).to.deep.equal([])
    }))

  for (const when of ['before', 'after']) {
    it(`keeps a grant that the operator has added ${when} its copying, when the source revokes its own`, () =>
      mirrorScenario(BOTH, async (scenario) => {
        const { admin, create, may, objections, original, status } = await migration(scenario)
        const own = [{ ...READ, principal: 'User:own' }]
        await original.addAcls([...own, { ...READ, principal: 'User:bob' }])
        if (when === 'before') await admin.addAcls(own)
        await create()
        if (when === 'after') await admin.addAcls(own)
        await original.removeAcls({ resourceName: 't' })
        await status()
        expect([await may('own'), await may('bob')]).to.deep.equal([true, false])
        expect(await objections()).to.deep.equal(['expose access:topic:t!'])
      }))
  }

  it('follows a revocation that the source makes while the manager is replaced', () =>
    mirrorScenario(BOTH, async (scenario) => {
      const { create, may, original } = await migration(scenario)
      await original.addAcls([{ ...READ, principal: 'User:bob' }])
      const { managerId } = await create()
      scenario.target.cluster.brokers.find(({ id }) => id === managerId)!.kill()
      await original.removeAcls({ principal: 'User:bob' })
      await scenario.until(async () => !(await may('bob').catch(() => true)))
    }))

  it("copies no ACLs on subjects while it only awaits the source's registry", () =>
    mirrorScenario({ source: WITH_REGISTRY, target: WITH_REGISTRY }, async (scenario) => {
      const { create, differences, may, original } = await migration(scenario)
      const onSubjects = { ...READ, resourceType: 'SUBJECT', resourceName: '*' }
      await original.addAcls([{ ...onSubjects, principal: 'User:a' }])
      await scenario.target.weir.schemas.register('own', avro('Own'))
      await create()
      expect(await may('a', { ...onSubjects, resourceName: 'own' })).to.equal(false)
      expect(await differences()).to.deep.equal(['deny access:subjects'])
    }))

  it("keeps the operator's own grant on a copy, and promotes once it is accepted", () =>
    mirrorScenario(BOTH, async (scenario) => {
      const { admin, create, may, objections, status } = await migration(scenario)
      await create()
      await admin.addAcls([{ ...READ, principal: 'User:own' }])
      await status()
      expect([await may('own'), await objections()]).to.deep.equal([true, ['expose access:topic:t!']])
      expect(await admin.promoteMirror('m', { accept: ['access:topic:t'] })).to.include({ promoted: true })
    }))

  it("copies no ACLs on subjects if the registry is this cluster's own", () =>
    mirrorScenario(BOTH, async (scenario) => {
      const { admin, mirror, original, status } = await migration(scenario)
      const onSubjects = { ...READ, resourceType: 'SUBJECT', resourceName: '*' }
      await original.addAcls([onSubjects, ALTER].map((acl) => ({ ...acl, principal: 'User:a' })))
      await admin.createMirror({ ...mirror, schemaRegistry: false })
      await status()
      expect((await admin.listAcls()).map(({ resourceType }) => resourceType)).to.deep.equal(['CLUSTER'])
    }))

  it('reports that clients rely on allow.everyone.if.no.acl.found, or on super.users', () =>
    mirrorScenario(
      { source: secured({ ...OPEN, 'super.users': 'User:ANONYMOUS;User:app' }), target: secured() },
      async (scenario) => {
        const { create, differences, objections, predicted } = await migration(scenario)
        const expected = ['deny access:default', 'deny access:super-users']
        expect(await predicted()).to.deep.equal(expected)
        await create()
        expect([await differences(), await objections()]).to.deep.equal([expected, []])
      }
    ))

  for (const [name, target] of [
    ['access:default', secured(OPEN)],
    ['access:enforcement', {}]
  ] as const) {
    it(`refuses to expose a restricted topic without --acls, and warns with it: ${name}`, () =>
      mirrorScenario({ source: secured(), target }, async (scenario) => {
        const { admin, create, differences, objections } = await migration(scenario, false)
        await create()
        expect(await objections()).to.deep.equal([`expose ${name}!`])
        await admin.updateMirror('m', { copyAcls: true })
        expect([await differences(), await objections()]).to.deep.equal([[`expose ${name}`], []])
      }))
  }

  it('promotes although WRITE has been revoked at the source', () =>
    mirrorScenario(BOTH, async (scenario) => {
      const { admin, create, differences, objections, original } = await migration(scenario)
      const write = { ...READ, operation: 'WRITE', principal: 'User:app' }
      await original.addAcls([write])
      await create()
      await admin.updateMirror('m', { copyAcls: false })
      await original.addAcls([{ ...write, permission: 'DENY' }])
      expect([await differences(), await objections()]).to.deep.equal([['expose access:topic:t'], []])
    }))

  it('gives a standby every kind of ACL, and follows their revocation', () =>
    mirrorScenario({ source: WITH_REGISTRY, target: secured() }, async (scenario) => {
      const { admin, create, differences, original, predicted } = await migration(scenario)
      await scenario.source.weir.schemas.register('t-value', avro('T'))
      const types = ['TOPIC', 'GROUP', 'TRANSACTIONAL_ID', 'SUBJECT']
      const prefix = { principal: 'User:a', operation: 'ALL', patternType: 'PREFIXED', resourceName: 't' }
      await original.addAcls([
        ...types.map((resourceType) => ({ ...prefix, resourceType })),
        { ...ALTER, principal: 'User:a' }
      ])
      expect(await predicted()).to.deep.equal([])
      await create()
      expect(await admin.listAcls()).to.have.deep.members([...(await original.listAcls())])
      await original.removeAcls({ principal: 'User:a' })
      expect([await differences(), await admin.listAcls()]).to.deep.equal([[], []])
    }))

  for (const include of [[], ['t', 'u']]) {
    it(`leaves the clients of a promoted topic alone when the source revokes them, with topics [${include.join()}]`, () =>
      mirrorScenario(BOTH, async (scenario) => {
        const { admin, may, mirror, original, status } = await migration(scenario)
        await original.createTopic({ name: 'u', partitions: 1 })
        const groupOf = (topic: string) => ({ ...READ, resourceType: 'GROUP', resourceName: `of-${topic}` })
        for (const topic of ['t', 'u']) {
          await original.resetGroup(`of-${topic}`, 'end', { partitions: [{ topic, partition: 0 }], execute: true })
        }
        const requests = [READ, groupOf('t'), { ...READ, resourceName: 'u' }, groupOf('u')]
        const grants = [{ ...READ, resourceName: '*' }, groupOf('t'), groupOf('u')]
        await original.addAcls(grants.map((acl) => ({ ...acl, principal: 'User:app' })))
        await admin.createMirror({ ...mirror, topics: { include } })
        await status()
        await admin.promoteMirror('m', { topics: ['t'] })
        await original.removeAcls({ principal: 'User:app' })
        await original.addAcls(grants.map((acl) => ({ ...acl, principal: 'User:late' })))
        await status()
        const verdicts = (user: string) => Promise.all(requests.map((request) => may(user, request)))
        expect(await verdicts('app')).to.deep.equal([true, true, false, false])
        expect(await verdicts('late')).to.deep.equal([false, false, true, true])
      }))
  }
})
