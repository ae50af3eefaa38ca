// Short ways to write Avro schemas in tests.

import { type AvroSchema, avroFormat } from '../../../../../../src/lib/schema/avro/avro-format.ts'

export function parse(schema: unknown, ...references: unknown[]): AvroSchema {
  const resolved = references.map((reference, index) => ({ name: `ref${index}`, schema: JSON.stringify(reference) }))
  return avroFormat.parse(JSON.stringify(schema), resolved)
}

export const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
export const field = (name: string, type: unknown, more: object = {}): object => ({ name, type, ...more })
export const enumOf = (name: string, ...symbols: string[]): object => ({ type: 'enum', name, symbols })
export const fixed = (name: string, size: number): object => ({ type: 'fixed', name, size })
export const array = (items: unknown): object => ({ type: 'array', items })
export const map = (values: unknown): object => ({ type: 'map', values })
export const times = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index))

/** Returns a record with two fields of the next level's record, which has 2^levels values in zero bytes. */
export function doubling(levels: number, more: object = {}): object {
  if (levels === 0) return record('L0')
  return record(`L${levels}`, field('a', doubling(levels - 1, more), more), field('b', `L${levels - 1}`, more))
}
