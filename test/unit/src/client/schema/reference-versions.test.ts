// Tests Protobuf schemas whose references reach two versions of one file.

import { expect } from 'chai'

import type { SchemaRegistry } from '../../../../../src/client/schema/index.ts'
import { SchemaLoader } from '../../../../../src/client/schema/schema-loader.ts'

const proto = (text: string) => `syntax = "proto3"; ${text}`
const money = (version: number) => ({ name: 'money.proto', subject: 'money', version })
const ITEM = { name: 'item.proto', subject: 'item', version: 1 }
const ORDER = proto('import "item.proto"; import "money.proto"; message Order { Money total = 1; Item item = 2; }')
const OLDER = 'message Money { int32 cents = 1; } message Unused {}'
const NEWER = 'message Money { int32 cents = 1; string currency = 2; }'
/** The first message, whose `total` has 5 cents and "EUR" in field 2. */
const PAYLOAD = Buffer.from('000a0708051203455552', 'hex')

/** The order references the item and then one version of the money. The item references the other version. */
async function loadOrder(newer: string, directVersion: 1 | 2 = 2) {
  const item = {
    schema: proto('import "money.proto"; message Item { Money price = 1; }'),
    references: [money(3 - directVersion)]
  }
  const getVersion = (subject: string, version: number) =>
    Promise.resolve(subject === 'item' ? item : { schema: proto(version === 1 ? OLDER : newer) })
  const loader = new SchemaLoader({ getSchema: getVersion, getVersion } as unknown as SchemaRegistry, {})
  const references = directVersion === 2 ? [ITEM, money(2)] : [money(1), ITEM]
  return (await loader.parse({ type: 'PROTOBUF', schema: ORDER, references })).parsed
}

describe('a Protobuf schema that reaches two versions of a file', () => {
  it('decodes and encodes the fields of the newer one, whichever reference comes first', async () => {
    for (const directVersion of [2, 1] as const) {
      const order = await loadOrder(NEWER, directVersion)
      const value = order.decode(PAYLOAD)
      expect(value).to.have.deep.property('total', { cents: 5, currency: 'EUR' })
      expect(Buffer.from(order.encode(value))).to.deep.equal(PAYLOAD)
    }
  })

  it('keeps the first one if the newer one lacks or changes a type or a field that it uses', async () => {
    for (const newer of [
      'message Cash {}',
      'message Money { string currency = 2; }',
      'message Money { int32 pence = 1; }',
      'message Money { int64 cents = 1; }'
    ])
      expect((await loadOrder(newer)).decode(PAYLOAD)).to.have.deep.property('total', { cents: 5 })
  })
})
