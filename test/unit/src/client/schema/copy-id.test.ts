// Tests copying a single id between two registries.

import { expect } from 'chai'

import { copyId } from '../../../../../src/client/schema/import/copy-id.ts'
import { record, referrer, RegistryFixture } from '../../../broker/features/schema/registry-fixture.ts'

describe('copying one schema id', () => {
  it('declines if the source has replaced a referenced version', async () => {
    const source = new RegistryFixture().admin
    const target = new RegistryFixture().admin
    await target.setMode('IMPORT')
    expect(await copyId(source, target, (await source.register('Part', record('Part'))).id)).to.equal(true)
    for (const permanent of [false, true]) await source.deleteSubject('Part', { permanent })
    await source.register('Part', record('Part', 'a:int'))
    const { id } = await source.register('Machine', referrer('Machine', 'Part'))
    expect([await copyId(source, target, id), await target.listSubjects()]).to.deep.equal([false, ['Part']])
  })
})
