// Tests clusters with very many ACLs.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { createAcls, deleteAcls } from '../../../../../controller/state/acl-commands.ts'
import { AclIndex } from '../../../../../src/lib/access/acl-index.ts'
import { ErrorCode, valueOf } from '../../../../../src/lib/base/error-code.ts'
import type { Acl } from '../../../../../src/lib/metadata/acl.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'

function acl(resourceName: string, patternType: Acl['patternType'] = 'LITERAL', principal = 'User:a'): Acl {
  return {
    resourceType: 'TOPIC',
    resourceName,
    patternType,
    principal,
    host: '*',
    operation: 'READ',
    permission: 'ALLOW'
  }
}

const imageWith = (length: number) => ({
  ...EMPTY_IMAGE,
  acls: new Map(Array.from({ length }, (_, index) => [String(index), acl(`t${index}`)]))
})

describe('many ACLs', () => {
  it('can be created up to 100,000', () => {
    const { reply } = valueOf(createAcls(imageWith(99_999), { kind: 'createAcls', acls: [acl('a'), acl('b')] }))
    expect(reply.map((error) => error?.code)).to.deep.equal([undefined, ErrorCode.POLICY_VIOLATION])
  })

  it('can be deleted by 1,000 exact filters, but not by 1,000 that scan them all', () => {
    const image = imageWith(10_001)
    const filters = [...image.acls.values()].slice(0, 1_000)
    expect(valueOf(deleteAcls(image, { kind: 'deleteAcls', filters })).records).to.have.length(1_000)
    expect(deleteAcls(image, { kind: 'deleteAcls', filters: filters.map(() => ({})) }).ok).to.equal(false)
  })

  it('are not indexed again when others change', () => {
    let reads = 0
    const kept = Object.defineProperty(acl(''), 'resourceName', { get: () => `kept${++reads}` })
    const before = [acl('removed'), kept]
    const index = new AclIndex()
    index.update([], before)
    index.update(before, [kept, acl('added')])
    expect(reads).to.equal(1)
  })

  it('match correctly after any sequence of updates', () => {
    const all = ['a', 'ab', 'b'].flatMap((name) =>
      ['User:x', 'User:y'].flatMap((user) => [acl(name, 'LITERAL', user), acl(name, 'PREFIXED', user)])
    )
    const applies = ({ patternType, resourceName }: Acl) =>
      patternType === 'LITERAL' ? resourceName === 'ab' : resourceName !== 'b'
    const property = fc.property(fc.array(fc.oneof(fc.subarray(all), fc.shuffledSubarray(all))), (versions) => {
      const index = new AclIndex()
      for (const [at, acls] of versions.entries()) {
        index.update(versions[at - 1] ?? [], acls)
        expect(index.matching('TOPIC', 'ab')).to.have.members(acls.filter(applies))
      }
    })
    fc.assert(property, { seed: 1 })
  })
})
