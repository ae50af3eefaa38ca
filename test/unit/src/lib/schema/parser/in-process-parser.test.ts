// Tests how parser requests reach a format, and the cache of parsed schemas.

import { expect } from 'chai'

import type { SchemaFormat } from '../../../../../../src/lib/schema/format.ts'
import { jsonFormat } from '../../../../../../src/lib/schema/json/json-format.ts'
import { InProcessParser } from '../../../../../support/in-process-parser.ts'
import { MAX_CACHED_CHARACTERS, MAX_CACHED_SCHEMAS } from '../../../../../../src/lib/schema/parser/request-runner.ts'
import type { SchemaSource } from '../../../../../../src/lib/schema/types.ts'

const json = (schema: object): SchemaSource => ({ schemaType: 'JSON', schema: JSON.stringify(schema), references: [] })

describe('InProcessParser', () => {
  it('applies the direction, the policy, the type and the references', async () => {
    const parser = new InProcessParser(() => jsonFormat)
    const using = (schema: string) => ({ ...json({ $ref: 'a' }), references: [{ name: 'a', schema }] })
    const check = {
      schema: using('{"additionalProperties":false}'),
      previous: using('{}'),
      direction: 'backward'
    } as const
    expect(await parser.check(check)).to.have.length(1)
    expect(await parser.check({ ...check, direction: 'forward' })).to.have.length(0)
    expect(await parser.check({ ...check, isLenient: true })).to.have.length(0)
    const [changed] = await parser.check({ ...check, previous: { ...json({}), schemaType: 'AVRO' } })
    expect(changed?.problem).to.include('from AVRO to JSON')
  })

  for (const [limit, count, length] of [
    ['count', MAX_CACHED_SCHEMAS, 0],
    ['size', 2, MAX_CACHED_CHARACTERS / 2]
  ] as const) {
    it(`evicts cached schemas by ${limit}`, async () => {
      let parses = 0
      const format: SchemaFormat = {
        ...jsonFormat,
        parse: (text) => {
          if (text === '{}') parses++
          return jsonFormat.parse(text, [])
        }
      }
      const parser = new InProcessParser(() => format)
      await parser.parse(json({}))
      await parser.serialize(json({}))
      expect(parses).to.equal(1)
      for (let n = 0; n < count; n++) await parser.parse(json({ title: `${n}`.padEnd(length) }))
      await parser.parse(json({}))
      expect(parses).to.equal(2)
    })
  }
})
