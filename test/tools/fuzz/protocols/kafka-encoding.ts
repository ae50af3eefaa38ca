// Converts Kafka message schemas into fuzzer fields, and encodes requests, including values that Weir's own encoder
// rejects.

import { ByteWriter } from '../../../../src/lib/base/bytes.ts'
import type { Shape, FieldType } from '../../../../src/lib/kafka/schema.ts'
import { bytesOf, WrongLength, type FuzzField, type FuzzStruct, type Value } from '../message.ts'

const BITS = { int8: 8, int16: 16, uint16: 16, int32: 32, int64: 64 }
const UUID_BYTES = 16

export function kafkaFields(shape: Shape, version: number): FuzzField[] {
  return Object.entries(shape)
    .filter(([, { traits }]) => traits.first <= version && version <= traits.last)
    .map(([name, { traits }]) => ({
      name,
      ...typeOf(traits.type, version),
      id: traits.tag < 0 ? undefined : traits.tag,
      optional: traits.tag >= 0 || version >= traits.nullableFrom
    }))
}

function typeOf(type: FieldType, version: number): Omit<FuzzField, 'name'> {
  switch (type.kind) {
    case 'list':
      return { ...typeOf(type.of, version), repeated: true }
    case 'struct':
      return { kind: 'struct', fields: kafkaFields(type.shape, version) }
    case 'float64':
      return { kind: 'float' }
    case 'bool':
    case 'uuid':
    case 'string':
    case 'bytes':
      return { kind: type.kind }
    case 'int8':
    case 'int16':
    case 'uint16':
    case 'int32':
    case 'int64':
      return { kind: 'integer', bits: BITS[type.kind] }
  }
}

export class KafkaEncoder {
  readonly out = new ByteWriter()
  readonly #isFlexible: boolean
  readonly #scratch = Buffer.alloc(8)

  constructor(isFlexible: boolean) {
    this.#isFlexible = isFlexible
  }

  struct(fields: readonly FuzzField[], struct: FuzzStruct): void {
    for (const field of fields) if (field.id === undefined) this.#field(field, struct[field.name] ?? null)
    if (!this.#isFlexible) return
    const tagged = fields.filter(({ id, name }) => id !== undefined && (struct[name] ?? null) !== null)
    this.out.uvarint(tagged.length)
    for (const field of tagged) {
      const content = new KafkaEncoder(true)
      content.#field({ ...field, optional: false }, struct[field.name]!)
      this.out.uvarint(field.id!)
      this.out.uvarint(content.out.length)
      this.out.bytes(content.out.finish())
    }
  }

  #field(field: FuzzField, given: Value): void {
    const [declared, value] = given instanceof WrongLength ? [given.declared, given.value] : [undefined, given]
    if (field.repeated === true) {
      const items = value as Value[] | null
      this.#length(declared ?? items?.length ?? -1, 32)
      for (const item of items ?? []) this.#item(field, item, undefined)
      return
    }
    if (field.kind === 'struct' && field.optional === true) this.out.int8(value === null ? -1 : 1)
    this.#item(field, value, declared)
  }

  #item({ bits = 8, fields = [], kind }: FuzzField, value: Value, declared: number | undefined): void {
    if (kind === 'struct') {
      if (value !== null) this.struct(fields, value as FuzzStruct)
    } else if (kind === 'string' || kind === 'bytes') {
      this.#length(declared ?? (value === null ? -1 : bytesOf(value).length), kind === 'string' ? 16 : 32)
      this.out.bytes(bytesOf(value))
    } else if (kind === 'uuid') {
      this.out.bytes(Buffer.concat([bytesOf(value), Buffer.alloc(UUID_BYTES)], UUID_BYTES))
    } else if (kind === 'float') {
      this.#scratch.writeDoubleBE(Number(value))
      this.out.bytes(this.#scratch)
    } else {
      this.#integer((value as bigint | null) ?? -1n, bits)
    }
  }

  #integer(value: bigint, bits: number): void {
    this.#scratch.writeBigInt64BE(BigInt.asIntN(64, value))
    for (let at = 8 - bits / 8; at < 8; at++) this.out.int8(this.#scratch[at]!)
  }

  #length(length: number, bits: number): void {
    if (this.#isFlexible) this.out.uvarint((length + 1) >>> 0)
    else this.#integer(BigInt(length), bits)
  }
}
