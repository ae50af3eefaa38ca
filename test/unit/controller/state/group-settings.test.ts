// Tests the limits on the settings that are stored for groups.

import { expect } from 'chai'

import { alterConfigs } from '../../../../controller/state/config-commands.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'

const KEY = 'consumer.session.timeout.ms'
const IMAGE: MetadataImage = { ...EMPTY_IMAGE, featureLevel: 2 }

function errorsOf(image: MetadataImage, ...groups: readonly string[]): readonly string[] {
  const set = [{ key: KEY, value: '50s' }]
  const resources = groups.map((name) => ({ scope: 'group' as const, name, set, unset: [] }))
  const result = alterConfigs(image, { kind: 'alterConfigs', validateOnly: false, resources })
  return result.ok ? result.value.reply.map(({ fault }) => fault?.message ?? '') : [result.fault.message]
}

describe('group settings', () => {
  it('need feature level 2', () => {
    expect(errorsOf({ ...IMAGE, featureLevel: 1 }, 'g')[0]).to.include('needs feature level 2')
  })

  it('are limited in the length of the group id and in the number of groups', () => {
    expect(errorsOf(IMAGE, 'g'.repeat(1_001))[0]).to.include('1001 characters, limit 1000')
    const groups = new Map(Array.from({ length: 9_999 }, (_, index) => [`g${index}`, new Map([[KEY, '45000']])]))
    expect(errorsOf({ ...IMAGE, configs: { ...IMAGE.configs, groups } }, 'last', 'excess', 'g0')).to.deep.equal([
      '',
      '10000 groups already have settings, and the limit is 10000',
      ''
    ])
  })
})
