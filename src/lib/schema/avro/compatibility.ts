// Words the conflicts of a schema resolution, each with its field and with the change to the new schema that fixes it.

import type { NewSchema } from '../format.ts'
import { MAX_INCOMPATIBILITIES } from '../limits.ts'
import type { Incompatibility } from '../types.ts'
import { describeType, type Field, listSome, rootPath, shortName, typeName } from './avro-type.ts'
import { shortenPath } from './path.ts'
import { type Conflict, isChoice, type Pair } from './resolution.ts'
import { isNullable } from './unions.ts'

type Advice = Omit<Incompatibility, 'path'>

/** Reports each conflict once, at its shortest path. */
export function listIncompatibilities(root: Pair, newSchema: NewSchema): Incompatibility[] {
  const found: Incompatibility[] = []
  const pending = new Map([[root, { path: rootPath(root[newSchema]), isBranch: false }]])
  for (const [pair, { path, isBranch }] of pending) {
    for (const conflict of pair.conflicts) {
      const advice =
        newSchema === 'reader' ? adviseReader(pair, conflict, isBranch) : adviseWriter(pair, conflict, isBranch)
      found.push({ path: 'field' in conflict ? `${path}.${conflict.field.name}` : path, ...advice })
      if (found.length === MAX_INCOMPATIBILITIES) return found
    }
    for (const [index, part] of (isChoice(pair) ? pair.parts.slice(0, 1) : pair.parts).entries()) {
      if (part.isReadable || pending.has(part)) continue
      pending.set(part, { path: shortenPath(path + pathStep(pair, index)), isBranch: pair.writer.kind === 'union' })
    }
  }
  return found
}

export function pathStep({ reader, writer, record, parts }: Pair, index: number): string {
  if (record) return `.${record.fields[index]!.name}`
  if (writer.kind !== 'union') return 'element' in reader ? '[]' : ''
  const branch = parts[index]!.writer
  const isOnlyBranch = parts.length === (isNullable(writer) ? 2 : 1)
  return 'name' in branch && !isOnlyBranch ? `(${shortName(branch.name)})` : ''
}

/** Advises on a new schema that cannot read old data. `isBranch` means that the writer's type is part of a union. */
export function adviseReader({ reader, writer }: Pair, conflict: Conflict, isBranch: boolean): Advice {
  switch (conflict.kind) {
    case 'type': {
      const from = describeType(writer)
      const to = describeType(reader)
      const problem = isBranch
        ? `old data may contain ${from}, which ${to} cannot read`
        : `the type changed from ${from} to ${to}`
      if (!isBranch && reader.kind !== 'union') return { problem, remedy: `keep ${from}, or use a union of both types` }
      const renamed = 'name' in writer ? `, or add "${writer.name}" to the "aliases" of its replacement` : ''
      return { problem, remedy: `keep ${from} as a branch of the union${renamed}` }
    }
    case 'name':
      return {
        problem: `the ${reader.kind} was renamed from ${typeName(writer)} to ${typeName(reader)}`,
        remedy: `keep the old name, or add "${aliasFor(typeName(writer), typeName(reader))}" to its "aliases"`
      }
    case 'size':
      return adviseOnSize(conflict.writer, conflict.reader)
    case 'symbols':
      return {
        problem: `the enum no longer has ${listSome(conflict.missing)}`,
        remedy: 'keep all symbols, or give the enum a "default"'
      }
    case 'default':
      return {
        problem: `the field was added ${describeDefault(conflict.field)}`,
        remedy: 'give it a "default" of its type or, if it was renamed, add the old name to its "aliases"'
      }
    case 'aliases':
      return {
        problem: 'the name and the aliases match several old fields',
        remedy: 'remove aliases until only one field matches'
      }
  }
}

/** Advises on a new schema whose data an old schema cannot read. */
function adviseWriter({ reader, writer }: Pair, conflict: Conflict, isBranch: boolean): Advice {
  switch (conflict.kind) {
    case 'type': {
      const undo = isBranch ? `remove ${describeType(writer)} from the union` : `keep ${describeType(reader)}`
      return {
        problem: `new data may contain ${describeType(writer)}, which the old ${describeType(reader)} cannot read`,
        remedy: `${undo}, and add a new field for the new type`
      }
    }
    case 'name':
      return {
        problem: `the old schema expects ${describeType(reader)}, not ${typeName(writer)}`,
        remedy: 'keep the old name'
      }
    case 'size':
      return adviseOnSize(conflict.reader, conflict.writer)
    case 'symbols':
      return {
        problem: `the old enum has neither ${listSome(conflict.missing)} nor a default`,
        remedy: 'remove the new symbols, or first register a version in which the enum has a "default"'
      }
    case 'default':
      return {
        problem: `the field was removed, but the old schema has it ${describeDefault(conflict.field)}`,
        remedy: 'keep the field, or first register a version in which it has a "default"'
      }
    case 'aliases':
      return {
        problem: 'several new fields match the name and the aliases of this old field',
        remedy: 'give the added field a name that is not one of those aliases'
      }
  }
}

function adviseOnSize(from: number, to: number): Advice {
  return {
    problem: `the size changed from ${from} to ${to} bytes`,
    remedy: `keep the size of ${from}, and add a new field for the new size`
  }
}

function describeDefault(field: Field): string {
  return field.default === undefined ? 'without a default' : 'with an invalid default'
}

/** An alias without a dot would take the namespace of the new name. */
function aliasFor(oldName: string, newName: string): string {
  return newName.includes('.') && !oldName.includes('.') ? `.${oldName}` : oldName
}
