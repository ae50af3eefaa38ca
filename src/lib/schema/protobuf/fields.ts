// Lookup tables for the fields of a message and the values of an enum, built on first use.

import type { DescEnum, DescExtension, DescField, DescMessage } from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt'

import { getOrCreate } from '../../base/maps.ts'

export type Field = DescField | DescExtension

export interface FieldTable {
  readonly byNumber: ReadonlyMap<number, DescField>
  /** Has the JSON names too. */
  readonly byName: ReadonlyMap<string, DescField>
  readonly required: readonly DescField[]
}

const tables = new WeakMap<DescMessage, FieldTable>()

export function fieldsOf(type: DescMessage): FieldTable {
  let table = tables.get(type)
  if (!table) {
    const { fields } = type
    table = {
      byNumber: new Map(fields.map((field) => [field.number, field])),
      byName: new Map([
        ...fields.map((field) => [field.jsonName, field] as const),
        ...fields.map((field) => [field.name, field] as const)
      ]),
      required: fields.filter(isRequired)
    }
    tables.set(type, table)
  }
  return table
}

interface EnumTable {
  /** Of several aliases, the first is the name of the number. */
  readonly names: ReadonlyMap<number, string>
  readonly numbers: ReadonlyMap<unknown, number>
}

const enumTables = new WeakMap<DescEnum, EnumTable>()

export function valuesOf(type: DescEnum): EnumTable {
  return getOrCreate(enumTables, type, () => ({
    names: new Map(type.values.toReversed().map(({ name, number }) => [number, name])),
    numbers: new Map(type.values.map(({ name, number }) => [name, number]))
  }))
}

export function isRequired(field: Field): boolean {
  return field.presence === Presence.LEGACY_REQUIRED
}

/** Whether being absent is the same as being zero or empty. */
export function isImplicit(field: Field): boolean {
  return field.presence === Presence.IMPLICIT
}

/** Whether the field's messages are enclosed in tags instead of preceded by their length. */
export function isGroup(field: Field): boolean {
  return 'delimitedEncoding' in field && field.delimitedEncoding
}

/** The key in a decoded value. That of an extension is its full name in brackets. */
export function keyOf(field: Field): string {
  return field.kind === 'extension' ? field.jsonName : field.name
}
