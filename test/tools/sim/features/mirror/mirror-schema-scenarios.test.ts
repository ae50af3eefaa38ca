// Tests a standby that follows the schema registry of its source, while brokers fail and the clusters are separated.

import { expect } from 'chai'

import type { Weir } from '../../../../../src/client/types.ts'
import { avro } from '../../../../system/features/schema/sample-registry.ts'
import { mirrorScenario, type MirrorSide } from './mirror-scenario.ts'

const WAIT = { timeoutMs: 60_000 }
const REGISTRY = { brokerConfig: { 'schema.registry.listen': '127.0.0.1:8081' } }

const BOTH = { source: REGISTRY, target: REGISTRY }
const FORCED = { force: true }
const RULES = { domainRules: [{ name: 'mask', type: 'CEL', expr: 'true' }] }

const textOf = ({ schemas }: Weir, id: number) => schemas.getSchema(id).then(({ schema }) => schema, String)

function follow({ weir }: MirrorSide, { cluster }: MirrorSide, name: string) {
  return weir.admin.createMirror({ name, source: { bootstrap: cluster.brokers.map((one) => one.kafkaAddress) } })
}

async function createTopics({ weir }: MirrorSide, ...names: string[]): Promise<void> {
  for (const name of names) await weir.admin.createTopic({ name, partitions: 1 })
}

async function followedUrl({ weir }: MirrorSide, name: string): Promise<string | undefined> {
  return (await weir.admin.waitForMirror(name, WAIT)).schemaRegistryUrl
}

describe('simulated mirrors: schemas', () => {
  it('follow each change within seconds, also after the manager has failed', () =>
    mirrorScenario({ source: REGISTRY }, async ({ source, target, until }) => {
      await follow(target, source, 'm')
      const { managerId } = await target.weir.admin.waitForMirror('m', WAIT)
      const first = await source.weir.schemas.register('a', avro('A'))
      await until(async () => (await textOf(target.weir, first.id)) === first.schema, 5_000)
      await source.weir.schemas.setConfig({ compatibility: 'NONE' }, { subject: 'a' })
      const levelHere = () => target.weir.schemas.getConfig({ subject: 'a', defaultToGlobal: true })
      await until(async () => (await levelHere()).compatibility === 'NONE', 5_000)

      target.cluster.brokers.find(({ id }) => id === managerId)!.kill()
      await source.weir.schemas.deleteSubject('a')
      await until(async () => (await target.weir.schemas.listSubjects().catch(() => ['a'])).length === 0)
    }))

  it('fail back although the only schema never reached the standby, and give it to the standby later', () =>
    mirrorScenario({ source: REGISTRY, target: REGISTRY }, async ({ separate, source, target }) => {
      await follow(target, source, 'm')
      await target.weir.admin.waitForMirror('m', WAIT)
      const rejoin = separate()
      const unseen = await source.weir.schemas.register('a', avro('A', 'int'))
      await target.weir.admin.promoteMirror('m', { force: true })
      const added = await target.weir.schemas.register('a', avro('A', 'long'))
      rejoin()

      expect(JSON.stringify((await follow(source, target, 'back')).warnings)).to.include('soft-deletes')
      await source.weir.admin.waitForMirror('back', WAIT)
      expect(JSON.stringify((await source.weir.admin.promoteMirror('back')).warnings)).to.not.include('schemas')
      expect(await source.weir.schemas.getVersion('a')).to.include({ id: added.id, version: 1 })
      await follow(target, source, 'again')
      await target.weir.admin.waitForMirror('again', WAIT)
      for (const { id, schema } of [unseen, added]) {
        expect([await textOf(source.weir, id), await textOf(target.weir, id)]).to.deep.equal([schema, schema])
      }
    }))

  it("keep this cluster's own schemas if they were registered before the source had any", () =>
    mirrorScenario({ source: REGISTRY, target: REGISTRY }, async ({ source, target }) => {
      const { admin, schemas } = target.weir
      await follow(target, source, 'm')
      await schemas.register('own', avro('Own'))
      await source.weir.schemas.register('a', avro('A'))
      const { blockers } = await admin.promoteMirror('m', { validateOnly: true })
      expect(blockers.map(({ effect, name }) => `${effect} ${name}`)).to.deep.equal(['lose schemas:a'])
      await schemas.register('more', avro('More'))
      expect(await schemas.listSubjects()).to.deep.equal(['more', 'own'])
    }))

  for (const isAwaited of [false, true]) {
    it(`keep a schema that is registered just before following starts ${isAwaited ? 'later' : 'at once'}`, () =>
      mirrorScenario(
        { ...BOTH, target: { ...REGISTRY, controllerConfig: { 'broker.session.timeout.ms': '20000' } } },
        async ({ source, target, world }) => {
          const { cluster, weir } = target
          await weir.schemas.setMode('READWRITE')
          if (isAwaited) await follow(target, source, 'm').then(() => followedUrl(target, 'm'))
          await source.weir.schemas.register('a', avro('A'))
          // The decision to follow waits for the controller, but no broker is fenced.
          const rejoin = cluster.split(['mc1'], ['mb1', 'mb2', 'mb3'])
          const created = isAwaited ? undefined : follow(target, source, 'm')
          await world.sleep(3_500)
          await weir.schemas.register('own', avro('Own'))
          rejoin()
          const isLocked = () => cluster.image!.mirrors.get('m')?.registry !== undefined
          expect(await world.until(isLocked, 5_000, 1), 'the race has taken place').to.equal(true)
          await created
          await world.sleep(20_000)
          expect(await weir.schemas.listSubjects()).to.deep.equal(['own'])
          expect(await followedUrl(target, 'm')).to.equal(undefined)
          expect((await weir.schemas.register('more', avro('More'))).id).to.be.above(1_000_000)
        }
      ))

    it(`are no longer ${isAwaited ? 'awaited' : 'followed'} by default once a topic is promoted`, () =>
      mirrorScenario(BOTH, async ({ source, target, world }) => {
        const original = source.weir.schemas
        const { admin, schemas } = target.weir
        await createTopics(source, 'orders', 'users')
        if (!isAwaited) await original.register('orders-value', avro('Order'))
        await follow(target, source, 'm')
        expect(await followedUrl(target, 'm')).to.equal(isAwaited ? undefined : 'source')
        for (const options of [{ validateOnly: true }, FORCED]) {
          const { warnings } = await admin.promoteMirror('m', { topics: ['orders'], ...options })
          expect(JSON.stringify(warnings)).to.include('weir mirror update m --schema-registry source')
        }
        if (!isAwaited) await original.deleteSubject('orders-value')
        const unseen = await original.register('users-value', avro('User'))
        await world.sleep(5_000)
        expect(await schemas.listSubjects()).to.deep.equal(isAwaited ? [] : ['orders-value'])
        const status = await admin.waitForMirror('m', WAIT)
        expect(status.warnings.map(({ name }) => name)).to.include('schemas:users-value')
        expect((await schemas.register('orders-key', avro('Key'))).id).to.be.above(unseen.id)
      }))
  }

  for (const isUpdate of [false, true]) {
    it(`keep a schema that is registered while ${isUpdate ? 'an update' : 'the creation'} names a registry`, () =>
      mirrorScenario(
        { ...BOTH, target: { ...REGISTRY, controllerConfig: { 'broker.session.timeout.ms': '20000' } } },
        async ({ from, source, target, world }) => {
          const { admin, schemas } = target.weir
          const mirror = { name: 'm', source: { bootstrap: from } }
          const named = { schemaRegistry: { url: 'source' } }
          await schemas.setMode('READWRITE')
          if (isUpdate) await admin.createMirror({ ...mirror, schemaRegistry: false })
          await source.weir.schemas.register('a', avro('A'))
          // The command has compared the registries, and waits for the controller.
          const rejoin = target.cluster.split(['mc1'], ['mb1', 'mb2', 'mb3'])
          const changed = isUpdate ? admin.updateMirror('m', named) : admin.createMirror({ ...mirror, ...named })
          await world.sleep(3_500)
          await schemas.register('own', avro('Own'))
          rejoin()
          await changed
          await world.sleep(20_000)
          expect(await schemas.listSubjects()).to.deep.equal(['own'])
          const { problems } = await admin.describeMirror('m')
          const urgent = problems.filter(({ needsAction }) => needsAction).map(({ message }) => message)
          expect(urgent.join()).to.include('has other schemas').and.include('update m --no-schema-registry')

          await admin.updateMirror('m', { schemaRegistry: false })
          await world.sleep(1_000)
          await schemas.register('more', avro('More'))
          expect(await schemas.listSubjects()).to.deep.equal(['more', 'own'])
        }
      ))
  }

  it('are still followed after the promotion of a topic if the operator has asked for them', () =>
    mirrorScenario(BOTH, async ({ source, target }) => {
      await createTopics(source, 'orders', 'users')
      await source.weir.schemas.register('a', avro('A'))
      await follow(target, source, 'm')
      await target.weir.admin.updateMirror('m', { schemaRegistry: { url: 'source' } })
      await followedUrl(target, 'm')
      const { warnings } = await target.weir.admin.promoteMirror('m', { topics: ['orders'], ...FORCED })
      expect(JSON.stringify(warnings)).not.to.include('--schema-registry source')
      expect(await followedUrl(target, 'm')).to.equal('source')
    }))

  for (const scope of [{}, { subject: 'a' }]) {
    it(`do not replace this cluster's own configuration of ${scope.subject ?? 'the registry'} by default`, () =>
      mirrorScenario(BOTH, async ({ source, target }) => {
        await source.weir.schemas.register('a', avro('A'))
        await target.weir.schemas.setConfig({ compatibility: 'FULL' }, scope)
        expect(JSON.stringify((await follow(target, source, 'm')).warnings)).to.include('its own configuration')
        expect(await followedUrl(target, 'm')).to.equal(undefined)
        expect(await target.weir.schemas.getConfig(scope)).to.include({ compatibility: 'FULL' })
      }))
  }

  it('do not replace a global level that was set to its default here', () =>
    mirrorScenario(BOTH, async ({ source, target }) => {
      await source.weir.schemas.setConfig({ compatibility: 'NONE' })
      await target.weir.schemas.setConfig({ compatibility: 'BACKWARD' })
      await follow(target, source, 'm')
      expect(await followedUrl(target, 'm')).to.equal(undefined)
      expect(await target.weir.schemas.getConfig()).to.include({ compatibility: 'BACKWARD' })
    }))

  it('do not revive a version that was soft-deleted here', () =>
    mirrorScenario(BOTH, async ({ source, target }) => {
      for (const { weir } of [source, target]) await weir.schemas.register('a', avro('A'))
      await target.weir.schemas.deleteSubject('a')
      const { warnings } = await follow(target, source, 'm')
      expect([await followedUrl(target, 'm'), await target.weir.schemas.listSubjects()]).to.deep.equal([undefined, []])
      expect(JSON.stringify(warnings)).to.include('soft-deleted here')
    }))

  it('fail back, with their configuration, only once the old cluster has no topics of its own', () =>
    mirrorScenario(BOTH, async ({ from, source, target }) => {
      const { admin, schemas } = source.weir
      await createTopics(source, 'kept')
      await schemas.setConfig({ compatibility: 'FULL' })
      await schemas.register('a', avro('A'))
      await target.weir.admin.createMirror({ name: 'm', source: { bootstrap: from }, topics: { exclude: ['kept'] } })
      await followedUrl(target, 'm')
      await target.weir.admin.promoteMirror('m')
      await target.weir.schemas.setConfig({ compatibility: 'NONE' })
      await schemas.register('kept-value', avro('Kept'))

      expect(JSON.stringify((await follow(source, target, 'back')).warnings)).to.include('its own topics')
      expect(await followedUrl(source, 'back')).to.equal(undefined)
      expect(await schemas.listSubjects()).to.deep.equal(['a', 'kept-value'])
      await admin.deleteTopic('kept')
      expect(await followedUrl(source, 'back')).to.equal('source')
      expect(await schemas.getConfig()).to.include({ compatibility: 'NONE' })
    }))

  it('do not fail back from a cluster that was promoted in order without having followed', () =>
    mirrorScenario(BOTH, async ({ source, target }) => {
      await follow(target, source, 'm')
      await followedUrl(target, 'm')
      await target.weir.admin.promoteMirror('m')
      await source.weir.schemas.register('own', avro('Own'))
      await target.weir.schemas.register('a', avro('A'))
      await follow(source, target, 'back')
      expect(await followedUrl(source, 'back')).to.equal(undefined)
      expect(await source.weir.schemas.listSubjects()).to.deep.equal(['own'])
    }))

  it('differ under the names of the subjects that a topic uses, and of the whole registry', () =>
    mirrorScenario(BOTH, async ({ from, source, target }) => {
      const subject = 'orders-shop-db.public.items.Value'
      await createTopics(source, 'orders')
      for (const one of [subject, 'orders-eu-value']) await source.weir.schemas.register(one, avro('Item'))
      await source.weir.schemas.setConfig({ defaultRuleSet: RULES })
      await target.weir.admin.createMirror({ name: 'm', source: { bootstrap: from }, topics: { include: ['orders'] } })
      const { blockers } = await target.weir.admin.promoteMirror('m', { validateOnly: true })
      const names = blockers.flatMap(({ effect, name }) => (name === undefined ? [] : `${effect} ${name}`))
      expect(names).to.have.members([`lose schemas:${subject}`, 'expose schemas:*'])
    }))
})
