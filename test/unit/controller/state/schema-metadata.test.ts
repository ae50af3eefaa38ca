// Tests the commands that concern the schema registry: following another one, and ACLs on subjects.

import { expect } from 'chai'

import { createAcls } from '../../../../controller/state/acl-commands.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import type { Acl } from '../../../../src/lib/metadata/acl.ts'
import { decodeRecord, encodeJoined, encodeRecord } from '../../../../src/lib/metadata/codec.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { checkMirrorRegistry } from '../../../../src/lib/metadata/mirror-checks.ts'
import { mirrorRecord, withoutMirrorSecrets } from '../../../../src/lib/metadata/mirror-records.ts'
import { NO_SECRETS, type MirrorRegistry } from '../../../../src/lib/metadata/mirror.ts'
import { schemaMirrorOf } from '../../../../src/lib/metadata/schema-registry.ts'
import { secretsIn } from '../../../../src/lib/metadata/stored-secrets.ts'
import { MIRROR } from '../../src/lib/metadata/samples.ts'
import { MirrorCluster, sourceTopic } from './mirror-cluster.ts'

const registry: MirrorRegistry = {
  url: 'https://a.invalid,https://b.invalid/path',
  username: 'user',
  ca: '',
  cert: '',
  secrets: { ...NO_SECRETS, password: 'hunter2' }
}

describe("a mirror's schema registry", () => {
  const endings: Record<string, (cluster: MirrorCluster) => string> = {
    promotion: (cluster) => cluster.promote([], { finish: true }),
    deletion: (cluster) => cluster.alter({ action: 'remove', deleteTopics: false }),
    update: (cluster) => cluster.alter({ action: 'update', registry: { ...registry, url: '' } })
  }
  for (const [name, end] of Object.entries(endings)) {
    it(`is followed until the ${name}, which skips ids`, () => {
      const cluster = MirrorCluster.with(sourceTopic('t'))
      cluster.alter({ action: 'update', registry })
      cluster.alter({ action: 'update', connection: MIRROR })
      cluster.promote(['t'])
      expect([schemaMirrorOf(cluster.image)?.registry, cluster.image.schemaIdSkips]).to.deep.equal([registry, 1])
      expect(end(cluster)).to.equal('')
      expect([schemaMirrorOf(cluster.image), cluster.image.schemaIdSkips]).to.deep.equal([undefined, 2])
    })
  }

  it('has its ids skipped at the creation and the first promotion if it is not followed', () => {
    const cluster = MirrorCluster.with(sourceTopic('a'), sourceTopic('b'))
    expect(cluster.image.schemaIdSkips).to.equal(1)
    for (const topic of ['a', 'b']) {
      cluster.promote([topic])
      expect(cluster.image.schemaIdSkips).to.equal(2)
    }
  })

  it('has secrets that are stored, but not exported', () => {
    const record = mirrorRecord({ ...MIRROR, secrets: NO_SECRETS, registry })
    expect(decodeRecord(encodeRecord(record))).to.deep.equal(record)
    expect(secretsIn(encodeJoined([record]), 'entry')).to.deep.equal(['hunter2'])
    expect(JSON.stringify(withoutMirrorSecrets(record))).not.to.include('hunter2')
  })

  it('rejects credentials in the URL, paths and missing secrets, without quoting them', () => {
    const urls = ['https://u:hunter2@a.invalid', 'https://a.invalid?key=hunter2', 'file:///hunter2', 'hunter2']
    for (const change of [...urls.map((url) => ({ url })), { ca: 'hunter2.pem' }, { secrets: NO_SECRETS }]) {
      expect(checkMirrorRegistry({ ...registry, ...change })?.message)
        .to.be.a('string')
        .and.not.include('hunter2')
    }
  })
})

describe('an ACL on a subject', () => {
  it('needs feature level 3', () => {
    const acl: Acl = {
      resourceType: 'SUBJECT',
      resourceName: 's',
      patternType: 'LITERAL',
      principal: 'User:a',
      host: '*',
      operation: 'READ',
      permission: 'ALLOW'
    }
    const [before, after] = [2, 3].map((featureLevel) =>
      valueOf(createAcls({ ...EMPTY_IMAGE, featureLevel }, { kind: 'createAcls', acls: [acl] }))
    )
    expect(before!.reply[0]?.message).to.include('needs feature level 3')
    expect([before!.records.length, after!.records.length]).to.deep.equal([0, 1])
  })
})
