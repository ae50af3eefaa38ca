// Property tests of Avro against avsc, whose encoder, decoder and resolver share no code with ours.

import avsc from 'avsc'
import { expect } from 'chai'
import * as fc from 'fast-check'

import { avroFormat } from '../../../../../../src/lib/schema/avro/avro-format.ts'
import { InvalidSchemaError, InvalidValueError } from '../../../../../../src/lib/schema/errors.ts'
import { printJson, readJson } from '../../../../../../src/lib/schema/json-text.ts'
import { parse } from './builders.ts'
import { evolutions, type Schema } from './generated-schemas.ts'

const avscType = (schema: Schema): avsc.Type => avsc.Type.forSchema(schema as avsc.Schema, { wrapUnions: true })

/** Confluent's serializers write a value of the schema `bytes` as it is. */
const toPayload = (type: avsc.Type, value: unknown): Buffer =>
  type.typeName === 'bytes' ? (value as Buffer) : type.toBuffer(value)
const fromPayload = (type: avsc.Type, payload: Buffer): unknown =>
  type.typeName === 'bytes' ? payload : type.fromBuffer(payload)

/** Drops the branch of numbers and texts: avsc takes the first branch that fits, while we prefer an exact one. */
function comparable(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString()
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).map(([key, item]) => [key, comparable(item)] as const)
  return /^(int|long|float|double|bytes|string)$/.test(entries[0]?.[0] ?? '') ? entries[0]![1] : entries
}

describe('generated Avro schemas', () => {
  it('decodes old data with every schema that is called compatible, to the same values as avsc @slow', () => {
    const numRuns = 500
    let changedAndCompatible = 0
    let incompatible = 0
    const property = fc.property(evolutions, ({ before, after, values }) => {
      const writer = parse(before)
      const reader = parse(after)
      const theirWriter = avscType(before)
      const theirReader = avscType(after)
      const createResolver = (): avsc.Resolver => theirReader.createResolver(theirWriter, { ignoreNamespaces: true })
      if (avroFormat.incompatibilities(reader, writer).length > 0) {
        incompatible++
        expect(createResolver).to.throw()
        return
      }
      if (reader.normalized !== writer.normalized) changedAndCompatible++
      const resolver = createResolver()
      for (const value of values) {
        const payload = toPayload(theirWriter, value)
        const ours = Buffer.from(reader.encode(writer.decode(payload, reader)))
        expect(comparable(fromPayload(theirReader, ours))).to.deep.equal(
          comparable(theirReader.fromBuffer(theirWriter.toBuffer(value), resolver))
        )
      }
    })
    // Shrinking a counterexample takes minutes.
    fc.assert(property, { numRuns, endOnFailure: true })
    expect(changedAndCompatible).to.be.above(0.35 * numRuns)
    expect(incompatible).to.be.above(0.2 * numRuns)
  })

  it("reproduces avsc's bytes from the printed JSON", () => {
    fc.assert(
      fc.property(evolutions, ({ before, values }) => {
        const ours = parse(before)
        const theirs = avscType(before)
        for (const payload of values.map((value) => toPayload(theirs, value))) {
          expect(Buffer.from(ours.encode(readJson(printJson(ours.decode(payload)))))).to.deep.equal(payload)
        }
      })
    )
  })

  it('prints texts that parse to themselves', () => {
    fc.assert(
      fc.property(evolutions, ({ after }) => {
        const { canonical, normalized } = parse(after)
        expect(avroFormat.parse(canonical, [])).to.include({ canonical, normalized, defect: undefined })
        expect(avroFormat.parse(normalized, [])).to.include({ canonical: normalized, normalized })
      })
    )
  })

  it('throws only its own errors for arbitrary payloads, values and attributes', () => {
    const attempt = (action: () => unknown, allowed: new () => Error): void => {
      try {
        action()
      } catch (error) {
        if (!(error instanceof allowed)) throw error
      }
    }
    fc.assert(
      fc.property(
        evolutions,
        fc.uint8Array(),
        fc.jsonValue(),
        fc.nat(30),
        ({ before, after }, bytes, junk, position) => {
          const schema = parse(before)
          attempt(() => schema.decode(bytes), InvalidValueError)
          attempt(() => schema.decode(bytes, parse(after)), InvalidValueError)
          attempt(() => schema.encode(junk), InvalidValueError)
          let visited = 0
          const damaged = JSON.stringify(after, (_, value: unknown) => (visited++ === position ? junk : value))
          attempt(() => avroFormat.parse(damaged, []), InvalidSchemaError)
        }
      )
    )
  })
})
