// Tests a standby that follows the schema registry of its source, while brokers fail and the clusters are separated.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { avro } from '../../system/schemas/sample-registry.ts'
import { mirrorScenario, type MirrorSide } from './mirror-scenario.ts'

const WAIT = { timeoutMs: 60_000 }
const REGISTRY = { brokerConfig: { 'schema.registry.listen': '127.0.0.1:8081' } }

const textOf = ({ schemas }: Weir, id: number) => schemas.getSchema(id).then(({ schema }) => schema, String)

function follow({ weir }: MirrorSide, { cluster }: MirrorSide, name: string) {
  return weir.admin.createMirror({ name, source: { bootstrap: cluster.brokers.map((one) => one.kafkaAddress) } })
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
})
