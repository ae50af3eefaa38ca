// Tests that the work and the result of resolving a request's topic names are bounded.

import { expect } from 'chai'

import { resolveTopics } from '../../../controller/service/resolve-topics.ts'
import { OPEN_ACCESS } from '../../../src/lib/access/authorizer.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE } from '../../../src/lib/metadata/image.ts'
import { topic } from '../broker/replica/replica-fixture.ts'

const TOO_MANY = Array.from({ length: 100_002 }, () => 'orders')

function resolve(names: readonly string[]) {
  const delta = new MetadataDelta(EMPTY_IMAGE)
  for (const record of topic('1'.repeat(32), 'orders', [1])) delta.replay(record)
  return resolveTopics(OPEN_ACCESS, NODE, delta.apply(1), names)
}

describe('resolveTopics', () => {
  it('limits the partitions that repeated names add', () => {
    expect(resolve(TOO_MANY.slice(1))).to.have.lengthOf(100_001)
    expect(() => resolve(TOO_MANY)).to.throw('duplicate topic names')
  })

  it('looks at no name after an unknown one', () => {
    expect(() => resolve(['absent', ...TOO_MANY])).to.throw('does not exist')
  })
})
