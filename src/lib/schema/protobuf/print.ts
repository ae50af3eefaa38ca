// Prints a compiled schema as .proto text. The text is the schema's identity in the registry: after a change to it,
// clients would no longer find the schemas that they registered.

import {
  type DescriptorProto,
  Edition,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  type ServiceDescriptorProto,
  SymbolVisibility
} from '@bufbuild/protobuf/wkt'

import type { CompiledSchema } from './compile.ts'
import { printString } from './literals.ts'
import { entriesWithPlaceholders, placeholderName } from './map-entries.ts'
import { printOptions } from './options.ts'
import { SCALARS, scalarTypeOf } from './scalars.ts'
import { checkName, type Scope } from './scope.ts'
import {
  type Container,
  defaultJsonName,
  type Element,
  hasDefault,
  isMapEntry,
  Label,
  mapEntryName,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  messagesOf,
  oneofIndexOf,
  Type
} from './source-file.ts'

/** A line, or lines that are indented by one more level. */
type Lines = (string | Lines)[]

interface Statement {
  readonly lines: Lines
  /** A blank line separates statements of different kinds. */
  readonly kind: string
  /** The position among its siblings of the message that the statement declares, as maps and groups also do. */
  readonly position?: number | undefined
}

const MODIFIERS = new Map([
  [SymbolVisibility.VISIBILITY_EXPORT, 'export '],
  [SymbolVisibility.VISIBILITY_LOCAL, 'local ']
])

/** Normalization also sorts imports, fields, enum values and reservations. Messages always keep their order. */
export function print(schema: CompiledSchema, { normalize }: { normalize: boolean }): string {
  return render(new Printer(schema, normalize).printFile(), '')
}

class Printer {
  readonly #schema: CompiledSchema
  readonly #normalize: boolean
  readonly #syntax: string

  constructor(schema: CompiledSchema, normalize: boolean) {
    this.#schema = schema
    this.#normalize = normalize
    this.#syntax = schema.source.proto.syntax || 'proto2'
  }

  printFile(): Lines {
    const { proto } = this.#schema.source
    const header = [
      this.#syntax === 'editions'
        ? `edition = "${Edition[proto.edition].replace('EDITION_', '')}";`
        : `syntax = "${this.#syntax}";`
    ]
    if (proto.package !== '') header.push(`package ${proto.package};`)
    const modifiers = new Map([
      ...proto.weakDependency.map((index) => [proto.dependency[index], 'weak '] as const),
      ...proto.publicDependency.map((index) => [proto.dependency[index], 'public '] as const)
    ])
    const imports = [
      ...this.#sorted(proto.dependency, String).map(
        (path) => `import ${modifiers.get(path) ?? ''}${printString(path)};`
      ),
      ...this.#sorted(proto.optionDependency, String).map((path) => `import option ${printString(path)};`)
    ]
    return sections(
      header,
      [...new Set(imports)],
      this.#optionLines(proto),
      this.#members(proto),
      proto.service.flatMap((service) => this.#service(service))
    )
  }

  #sorted<T>(items: readonly T[], keyOf: (item: T) => number | string): readonly T[] {
    return this.#normalize ? items.toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))) : items
  }

  #members(container: Container): Lines {
    const messages = messagesOf(container)
    const fields = 'field' in container ? this.#sorted(container.field, ({ number }) => number) : []
    const placeholders = entriesWithPlaceholders(this.#normalize ? [] : messages, this.#schema.source)
    const positions = new Map<DescriptorProto | undefined, number>(messages.map((message, index) => [message, index]))

    const statementOf = (kind: string, members: readonly FieldDescriptorProto[], lines: Lines): Statement => {
      const type = members.map((field) => this.#inlineType(field)).find(Boolean)
      if (!type || !isMapEntry(type)) return { kind, lines, position: positions.get(type) }
      // protoc must put the real entries after the placeholders and the other messages.
      return { kind, lines, position: placeholders.size > 0 ? messages.length : undefined }
    }
    const printFields = (members: readonly FieldDescriptorProto[]): Lines =>
      arrange(members.map((field) => statementOf('field', [field], this.#field(field))))

    const statements: Statement[] = []
    const byOneof = groupBy(fields, oneofIndexOf)
    for (const field of byOneof.get(undefined) ?? []) statements.push(statementOf('field', [field], this.#field(field)))
    for (const [index, members] of byOneof) {
      const oneof = index !== undefined && 'oneofDecl' in container && container.oneofDecl[index]
      if (oneof)
        statements.push(
          statementOf('oneof', members, block(`oneof ${oneof.name}`, this.#optionLines(oneof), printFields(members)))
        )
    }
    const inlineTypes = new Map([...fields, ...container.extension].map((field) => [this.#inlineType(field), field]))
    for (const [position, message] of messages.entries()) {
      const header = `${MODIFIERS.get(message.visibility) ?? ''}message ${message.name}`
      const field = inlineTypes.get(message)
      if (!field) statements.push({ kind: 'type', position, lines: this.#message(header, message) })
      else if (placeholders.has(message)) {
        statements.push({
          kind: 'type',
          position,
          lines: block(`message ${placeholderName(mapEntryName(field.name))}`)
        })
      }
    }
    for (const type of container.enumType) statements.push({ kind: 'type', lines: this.#enum(type) })
    const extensions = this.#sorted(
      this.#sorted(container.extension, ({ number }) => number),
      ({ extendee }) => extendee
    )
    // A group has a block of its own, which can move to the group's position.
    for (const members of groupBy(extensions, (field) =>
      field.type === Type.GROUP ? field : field.extendee
    ).values()) {
      statements.push(statementOf('extend', members, block(`extend ${members[0]?.extendee}`, printFields(members))))
    }
    return arrange(statements)
  }

  /** Returns the message that the declaration of a map or a group implies. */
  #inlineType(field: FieldDescriptorProto): DescriptorProto | undefined {
    if (field.type !== Type.GROUP && field.type !== Type.MESSAGE) return undefined
    const type = this.#scopeOf(field).find(field.typeName, () => true)?.element as DescriptorProto
    return field.type === Type.GROUP || isMapEntry(type) ? type : undefined
  }

  #message(header: string, message: DescriptorProto): Lines {
    const reserved = message.reservedRange.map(({ start, end }) => ({ start, end: end - 1 }))
    const extensions = this.#sorted(message.extensionRange, ({ start }) => start).map(
      (range) =>
        `extensions ${printRange(range.start, range.end - 1, MAX_FIELD_NUMBER)}${brackets(this.#options(range))};`
    )
    return block(
      header,
      this.#reserved(reserved, message.reservedName, MAX_FIELD_NUMBER),
      this.#optionLines(message),
      this.#members(message),
      extensions
    )
  }

  #field(field: FieldDescriptorProto): Lines {
    const options = this.#options(field)
    if (field.jsonName !== defaultJsonName(field.name)) options.unshift(`json_name = ${printString(field.jsonName)}`)
    if (hasDefault(field)) options.unshift(`default = ${printDefault(field)}`)
    const suffix = `= ${field.number}${brackets(options)}`
    const type = this.#inlineType(field)
    if (!type) return [`${this.#label(field)}${printType(field)} ${field.name} ${suffix};`]
    if (isMapEntry(type)) return [`map<${type.field.map(printType).join(', ')}> ${field.name} ${suffix};`]
    return this.#message(`${this.#label(field)}group ${type.name} ${suffix}`, type)
  }

  #label(field: FieldDescriptorProto): string {
    if (field.label === Label.REPEATED) return 'repeated '
    if (field.label === Label.REQUIRED) return 'required '
    return field.proto3Optional || (this.#syntax === 'proto2' && oneofIndexOf(field) === undefined) ? 'optional ' : ''
  }

  #enum(type: EnumDescriptorProto): Lines {
    // The first value is the default.
    const values = this.#sorted(type.value, (value) => (value === type.value[0] ? -Infinity : value.number))
    return block(
      `${MODIFIERS.get(type.visibility) ?? ''}enum ${type.name}`,
      this.#reserved(type.reservedRange, type.reservedName, MAX_ENUM_NUMBER),
      this.#optionLines(type),
      values.map((value) => `${value.name} = ${value.number}${brackets(this.#options(value))};`)
    )
  }

  /** The ranges include their ends. */
  #reserved(ranges: readonly { start: number; end: number }[], names: readonly string[], max: number): Lines {
    const merged: { start: number; end: number }[] = []
    for (const { start, end } of this.#sorted(ranges, (range) => range.start)) {
      const previous = merged.at(-1)
      if (this.#normalize && previous && start <= previous.end + 1) previous.end = Math.max(previous.end, end)
      else merged.push({ start, end })
    }
    const isQuoted = this.#syntax !== 'editions'
    if (!isQuoted) names.forEach(checkName)
    return [
      merged.map(({ start, end }) => printRange(start, end, max)),
      this.#sorted(names, String).map((name) => (isQuoted ? printString(name) : name))
    ]
      .filter((items) => items.length > 0)
      .map((items) => `reserved ${items.join(', ')};`)
  }

  #service(service: ServiceDescriptorProto): Lines {
    const methods = service.method.flatMap((method) => {
      const input = `${method.clientStreaming ? 'stream ' : ''}${method.inputType}`
      const output = `${method.serverStreaming ? 'stream ' : ''}${method.outputType}`
      const header = `rpc ${method.name} (${input}) returns (${output})`
      const options = this.#optionLines(method)
      return options.length > 0 ? block(header, options) : [`${header};`]
    })
    return block(`service ${service.name}`, this.#optionLines(service), methods)
  }

  #scopeOf(element: Element): Scope {
    return this.#schema.source.scopes.get(element) as Scope
  }

  #options(element: Element): string[] {
    return printOptions(this.#schema.source, element, this.#scopeOf(element), this.#schema.registry)
  }

  #optionLines(element: Element): string[] {
    return this.#options(element).map((option) => `option ${option};`)
  }
}

/** Joins statements in their order, except that a message moves up if one with a later position would precede it. */
function arrange(statements: readonly Statement[]): Lines {
  const pending = statements
    .filter(({ position }) => position !== undefined)
    .sort((a, b) => (a.position ?? 0) - (b.position ?? 0))
    .toReversed()
  const arranged = new Set<Statement>()
  for (const statement of statements) {
    if (statement.position === undefined) arranged.add(statement)
    while (!arranged.has(statement)) arranged.add(pending.pop() as Statement)
  }
  return [...arranged].flatMap(({ kind, lines }, index, all) =>
    index > 0 && all[index - 1]?.kind !== kind ? ['', ...lines] : lines
  )
}

function groupBy<T, Key>(items: readonly T[], keyOf: (item: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>()
  for (const item of items) {
    const group = groups.get(keyOf(item))
    if (group) group.push(item)
    else groups.set(keyOf(item), [item])
  }
  return groups
}

function printType(field: FieldDescriptorProto): string {
  return field.typeName || SCALARS[scalarTypeOf(field)].name
}

function printDefault({ type, defaultValue }: FieldDescriptorProto): string {
  if (type === Type.STRING) return printString(defaultValue)
  return type === Type.BYTES ? `"${defaultValue}"` : defaultValue
}

function printRange(start: number, last: number, max: number): string {
  return start === last ? `${start}` : `${start} to ${last >= max ? 'max' : last}`
}

function brackets(options: readonly string[]): string {
  return options.length > 0 ? ` [${options.join(', ')}]` : ''
}

function sections(...parts: Lines[]): Lines {
  return parts.filter((part) => part.length > 0).flatMap((part, index) => (index > 0 ? ['', ...part] : part))
}

function block(header: string, ...parts: Lines[]): Lines {
  const body = sections(...parts)
  return body.length > 0 ? [`${header} {`, body, '}'] : [`${header} {}`]
}

function render(lines: Lines, indent: string): string {
  let text = ''
  for (const line of lines)
    text += typeof line === 'string' ? `${line && indent}${line}\n` : render(line, `${indent}  `)
  return text
}
