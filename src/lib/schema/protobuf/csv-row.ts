// Gives the cells of a CSV row the standard spelling for the types of their fields.

import { type DescMessage, ScalarType } from '@bufbuild/protobuf'

import { standardBoolean, standardNumber, standardTime } from '../cells.ts'
import { isObject } from '../value.ts'
import { fieldsOf } from './fields.ts'

const SPELLINGS = new Map<ScalarType | string | undefined, (cell: string) => string>([
  [ScalarType.BOOL, standardBoolean],
  [ScalarType.FLOAT, standardNumber],
  [ScalarType.DOUBLE, standardNumber],
  ['google.protobuf.BoolValue', standardBoolean],
  ['google.protobuf.FloatValue', standardNumber],
  ['google.protobuf.DoubleValue', standardNumber],
  ['google.protobuf.Timestamp', standardTime],
  ['confluent.type.Decimal', standardNumber]
])

export function standardRow(type: DescMessage, row: unknown): unknown {
  if (!isObject(row)) return row
  const { byName } = fieldsOf(type)
  return Object.fromEntries(
    Object.entries(row).map(([name, cell]) => {
      const field = byName.get(name)
      const spell = SPELLINGS.get(field?.message?.typeName ?? field?.scalar)
      return [name, spell && typeof cell === 'string' ? spell(cell) : cell]
    })
  )
}
