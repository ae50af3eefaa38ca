// Reads an option's value in Protobuf's text format, and spells it in one way, on one line, without knowing its type.

import { printBytes } from './literals.ts'
import type { Scanner } from './scanner.ts'

/** Bounds how much a value can grow when it is printed. */
const MAX_REPEATED_NAME_LENGTH = 64

export function readOptionValue(scanner: Scanner, depth = 0): string {
  scanner.checkDepth(depth)
  if (scanner.isAtString()) return printBytes(scanner.readBytes())
  if (scanner.accept('[')) return `[${readList(scanner, depth + 1).join(', ')}]`
  if (!scanner.isAt('{', '<')) return scanner.readConstant()
  const fields = [...readOptionFields(scanner, scanner.next() === '{' ? '}' : '>', depth + 1)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, values]) => printField(name, values))
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`
}

/** Repeats the name for messages. protobufjs 7, which KafkaJS's registry client uses, cannot read a list of them. */
function printField(name: string, values: readonly string[]): string {
  const isList = values.length !== 1 && (!values[0]?.startsWith('{') || name.length > MAX_REPEATED_NAME_LENGTH)
  return isList ? `${name}: [${values.join(', ')}]` : values.map((value) => `${name}: ${value}`).join(', ')
}

/** Reads the fields of a message up to the token `end`, and returns the values of each. */
export function readOptionFields(scanner: Scanner, end: string, depth = 0): Map<string, string[]> {
  const fields = new Map<string, string[]>()
  while (!scanner.accept(end)) {
    const name = scanner.accept('[') ? readBracketedName(scanner) : scanner.readName()
    scanner.accept(':')
    const values = fields.get(name) ?? []
    if (scanner.accept('[')) readList(scanner, depth, values)
    else values.push(readOptionValue(scanner, depth))
    fields.set(name, values)
    if (!scanner.accept(',')) scanner.accept(';')
  }
  return fields
}

/** Reads the name of an extension, or the type URL of an `Any`. */
function readBracketedName(scanner: Scanner): string {
  let name = scanner.readDottedName()
  while (scanner.accept('/')) name += `/${scanner.readDottedName()}`
  scanner.expect(']')
  return `[${name}]`
}

function readList(scanner: Scanner, depth: number, values: string[] = []): string[] {
  while (!scanner.accept(']')) {
    if (scanner.isAt('[')) throw scanner.unexpected('a value')
    values.push(readOptionValue(scanner, depth))
    if (!scanner.isAt(']')) scanner.expect(',')
  }
  return values
}
