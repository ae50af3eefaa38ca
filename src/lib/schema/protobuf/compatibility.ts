// Finds the changes that keep one schema from reading the data of another. Fields are matched by number, and messages
// by their name within the package.

import type { DescField, DescFile, DescMessage, DescOneof } from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'
import { Edition } from '@bufbuild/protobuf/wkt'

import type { NewSchema } from '../format.ts'
import { MAX_INCOMPATIBILITIES } from '../limits.ts'
import type { Incompatibility } from '../types.ts'
import { fieldsOf, isGroup, isRequired } from './fields.ts'
import { scalarOf, SCALARS } from './scalars.ts'
import { Type } from './source-file.ts'

const USE_BACKWARD = 'or use the BACKWARD compatibility level and upgrade consumers first'

export function findIncompatibilities(reader: DescFile, writer: DescFile, newSchema: NewSchema): Incompatibility[] {
  const found: Incompatibility[] = []
  for (const incompatibility of new Comparison(newSchema).files(reader, writer)) {
    if (found.push(incompatibility) === MAX_INCOMPATIBILITIES) break
  }
  return found
}

class Comparison {
  readonly #isReaderNew: boolean
  /** The messages to compare. The map grows while it is iterated, so that cycles and long chains need no recursion. */
  readonly #pairs = new Map<string, [reader: DescMessage, writer: DescMessage]>()

  constructor(newSchema: NewSchema) {
    this.#isReaderNew = newSchema === 'reader'
  }

  *files(reader: DescFile, writer: DescFile): Generator<Incompatibility> {
    const [before, after] = this.#oldAndNew(reader.proto.package, writer.proto.package)
    if (before !== after) {
      yield {
        path: 'package',
        problem: `the package changed from "${before}" to "${after}"`,
        remedy: 'keep the package, or register the schema under a new subject'
      }
    }
    const readable = messagesByName(reader)
    const messages = messagesByName(writer)
    const groups = new Set(
      [...messages.values()].flatMap(({ fields }) =>
        fields.filter(({ proto }) => proto.type === Type.GROUP).map(({ message }) => message)
      )
    )
    for (const [path, written] of messages) {
      const read = readable.get(path)
      if (read) this.#addPair(read, written)
      else if (groups.has(written) || (written.parent && !readable.has(localName(written.parent)))) continue
      else if (this.#isReaderNew)
        yield {
          path,
          problem: 'the message was removed',
          remedy: 'keep the message, and mark it with option deprecated = true'
        }
      else
        yield {
          path,
          problem: 'the message was added, and the old schema cannot read it',
          remedy: `declare it in an imported file, ${USE_BACKWARD}`
        }
    }
    for (const [read, written] of this.#pairs.values()) {
      yield* this.#requiredFields(read, written)
      yield* this.#fieldTypes(read, written)
      yield* this.#oneofs(read, written)
    }
  }

  #oldAndNew<T>(reader: T, writer: T): [T, T] {
    return this.#isReaderNew ? [writer, reader] : [reader, writer]
  }

  #addPair(reader: DescMessage, writer: DescMessage): void {
    this.#pairs.set(`${reader.typeName} ${writer.typeName}`, [reader, writer])
  }

  *#requiredFields(reader: DescMessage, writer: DescMessage): Generator<Incompatibility> {
    for (const field of fieldsOf(reader).required) {
      const written = counterpart(field, writer)
      if (!written || !isRequired(written)) yield aboutRequired(field, written, this.#isReaderNew)
    }
    for (const field of fieldsOf(writer).required) {
      const read = counterpart(field, reader)
      // The reader could do without the label. Only the changes that Confluent's registry rejects are reported.
      const isRejected = read ? !isRequired(read) && isNumeric(field) && hasLabel(read) : !isGroup(field)
      if (isRejected && hasLabel(field)) yield aboutRequired(field, read, !this.#isReaderNew)
    }
  }

  *#fieldTypes(reader: DescMessage, writer: DescMessage): Generator<Incompatibility> {
    for (const written of writer.fields) {
      const read = counterpart(written, reader)
      if (!read) continue
      if (!canRead(read, written)) {
        const [before, after] = this.#oldAndNew(read, written)
        yield about(
          after,
          `changed from ${describeType(before)} to ${describeType(after)}`,
          `keep it as ${describeType(before)}, and add a field with a new number for the new type`
        )
      } else if (read.message && written.message) this.#addPair(read.message, written.message)
    }
  }

  *#oneofs(reader: DescMessage, writer: DescMessage): Generator<Incompatibility> {
    const writerOneofs = new Map(writer.oneofs.map((oneof) => [oneof.name, oneof]))
    for (const oneof of reader.oneofs) {
      yield* this.#exclusiveFields(oneof, writer)
      for (const field of writerOneofs.get(oneof.name)?.fields ?? []) {
        if (counterpart(field, reader)?.oneof === oneof) continue
        yield this.#isReaderNew
          ? about(
              field,
              `was removed from oneof ${oneof.name}`,
              'keep it in the oneof, and mark it with [deprecated = true]'
            )
          : about(
              field,
              `was added to oneof ${oneof.name}, which the old schema would read as unset`,
              `declare it outside the oneof, ${USE_BACKWARD}`
            )
      }
    }
  }

  /** A reader keeps one field of a oneof, so the writer must not be able to set two of them. */
  *#exclusiveFields(oneof: DescOneof, writer: DescMessage): Generator<Incompatibility> {
    const written = oneof.fields.flatMap((field) => counterpart(field, writer) ?? [])
    const anchor =
      written.find((field) => field.oneof?.name === oneof.name) ?? written.find((field) => field.oneof) ?? written[0]
    if (!anchor) return
    for (const field of written.filter((each) => (each.oneof ?? each) !== (anchor.oneof ?? anchor))) {
      yield this.#isReaderNew
        ? about(
            field,
            `moved into oneof ${oneof.name} with ${anchor.name}, but old records can have both`,
            'leave it where it was, and add a field with a new number to the oneof'
          )
        : about(
            field,
            `no longer shares oneof ${oneof.name} with ${anchor.name}, but the old schema reads only one of them`,
            'keep both in the oneof'
          )
    }
  }
}

/** The fields' messages, if any, must be compatible too. */
function canRead(read: DescField, written: DescField): boolean {
  // Confluent's registry does not compare these fields, so only the encoding matters.
  const ignoresNames = read.oneof?.name !== written.oneof?.name || written.proto.type === Type.GROUP
  if (ignoresNames && encodingOf(written) === 'message' && read.proto.type === Type.BYTES) return true
  if (encodingOf(read) !== encodingOf(written)) return false
  if (read.message && written.message) return ignoresNames || localName(read.message) === localName(written.message)
  if (!isNumeric(read) || (read.fieldKind === 'list') === (written.fieldKind === 'list')) return true
  // A list can read a single number, but Confluent's registry rejects replacing one label with another.
  return read.fieldKind === 'list' && !hasLabel(written)
}

function encodingOf(field: DescField): string {
  const item = isGroup(field) ? 'group' : field.message ? 'message' : scalarOf(field).family
  return field.fieldKind === 'map' ? `map ${SCALARS[field.mapKey].family} ${item}` : item
}

function isNumeric(field: DescField): boolean {
  return !field.message && scalarOf(field).family !== 'bytes'
}

/** Whether the declaration starts with `optional`, `required` or `repeated`. */
function hasLabel({ fieldKind, oneof, parent, proto }: DescField): boolean {
  return fieldKind === 'list' || proto.proto3Optional || (parent.file.edition === Edition.EDITION_PROTO2 && !oneof)
}

function aboutRequired(field: DescField, other: DescField | undefined, isNew: boolean): Incompatibility {
  return isNew
    ? about(field, other ? 'became required' : 'was added as a required field', 'make it optional')
    : about(field, other ? 'is no longer required' : 'is required and was removed', 'keep it as a required field')
}

function describeType(field: DescField): string {
  const item = (isGroup(field) ? 'group ' : '') + ((field.message ?? field.enum)?.typeName ?? scalarOf(field).name)
  if (field.fieldKind === 'map') return `map<${SCALARS[field.mapKey].name}, ${item}>`
  return field.fieldKind === 'list' ? `repeated ${item}` : item
}

function about(field: DescField, change: string, remedy: string): Incompatibility {
  return { path: `${localName(field.parent)}.${field.name}`, problem: `field ${field.number} ${change}`, remedy }
}

function counterpart(field: DescField, message: DescMessage): DescField | undefined {
  return fieldsOf(message).byNumber.get(field.number)
}

function localName({ typeName, file }: DescMessage): string {
  return file.proto.package === '' ? typeName : typeName.slice(file.proto.package.length + 1)
}

function messagesByName(file: DescFile): Map<string, DescMessage> {
  return new Map(
    [...nestedTypes(file)].filter((type) => type.kind === 'message').map((type) => [localName(type), type])
  )
}
