// Reads the declarations of .proto text into a descriptor whose names are not resolved yet.
//
// The parser of protobufjs loses what a registry must keep: it rounds 64-bit defaults, corrupts Unicode escapes, and
// forgets `import public`. A file and the descriptor that protoc generates from it would then be different schemas.

import { create } from '@bufbuild/protobuf'
import * as wkt from '@bufbuild/protobuf/wkt'

import { quote } from '../errors.ts'
import { escapeBytes } from './literals.ts'
import { readOptionValue } from './option-value.ts'
import { SCALARS } from './scalars.ts'
import { Scanner, type TokenCount } from './scanner.ts'
import {
  type Container,
  type Element,
  Label,
  mapEntryName,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  messagesOf,
  type SourceFile,
  type TextOption,
  Type
} from './source-file.ts'

const SCALAR_TYPES = new Map<string, Type>(Object.entries(SCALARS).map(([type, { name }]) => [name, Number(type)]))
const EDITIONS = new Map([
  ['2023', wkt.Edition.EDITION_2023],
  ['2024', wkt.Edition.EDITION_2024]
])

export function readText(text: string, count: TokenCount): SourceFile {
  return new TextReader(new Scanner(text, count)).readFile()
}

class TextReader {
  readonly #scanner: Scanner
  readonly #file = create(wkt.FileDescriptorProtoSchema)
  readonly #textOptions = new Map<Element, TextOption[]>()
  readonly #declaredEntries = new Set<wkt.DescriptorProto>()
  #depth = 0

  constructor(scanner: Scanner) {
    this.#scanner = scanner
  }

  readFile(): SourceFile {
    const scanner = this.#scanner
    const file = this.#file
    if (scanner.isAt('syntax', 'edition')) this.#readSyntax()
    while (!scanner.isAt('')) {
      if (scanner.accept(';') || this.#acceptOption(file) || this.#acceptDeclaration(file)) continue
      if (scanner.accept('import')) this.#readImport()
      else if (scanner.accept('service')) this.#readService()
      else if (file.package === '' && scanner.accept('package')) {
        file.package = scanner.readDottedName()
        scanner.expect(';')
      } else throw scanner.unexpected('a Protobuf declaration, such as "message"')
    }
    return { proto: file, textOptions: this.#textOptions, declaredEntries: this.#declaredEntries }
  }

  #readSyntax(): void {
    const scanner = this.#scanner
    const keyword = scanner.next()
    scanner.expect('=')
    const name = scanner.readString()
    const supported = keyword === 'syntax' ? ['proto2', 'proto3'] : [...EDITIONS.keys()]
    if (!supported.includes(name))
      throw scanner.error(`unsupported ${keyword} ${quote(name)}: use ${supported.join(' or ')}`)
    const edition = EDITIONS.get(name)
    if (edition !== undefined) Object.assign(this.#file, { syntax: 'editions', edition })
    else if (name === 'proto3') this.#file.syntax = name
    scanner.expect(';')
  }

  #readImport(): void {
    const scanner = this.#scanner
    const file = this.#file
    const paths =
      file.edition >= wkt.Edition.EDITION_2024 && scanner.accept('option') ? file.optionDependency : file.dependency
    if (paths === file.dependency && scanner.isAt('public', 'weak')) {
      const positions = scanner.next() === 'public' ? file.publicDependency : file.weakDependency
      positions.push(paths.length)
    }
    paths.push(scanner.readString())
    scanner.expect(';')
  }

  /** Reads statements in braces. Options among them belong to `owner`. */
  #readBlock(owner: Element | undefined, readStatement: () => void): void {
    const scanner = this.#scanner
    scanner.expect('{')
    scanner.checkDepth(++this.#depth)
    while (!scanner.accept('}')) {
      if (scanner.isAt('')) throw scanner.unexpected('"}"')
      if (!scanner.accept(';') && !(owner && this.#acceptOption(owner))) readStatement()
    }
    this.#depth--
  }

  #acceptDeclaration(parent: Container): boolean {
    const scanner = this.#scanner
    const { VISIBILITY_EXPORT, VISIBILITY_LOCAL } = wkt.SymbolVisibility
    const hasModifier =
      this.#file.edition >= wkt.Edition.EDITION_2024 &&
      scanner.isAt('export', 'local') &&
      scanner.isFollowedBy('message', 'enum')
    const modifier = hasModifier
      ? { visibility: scanner.next() === 'export' ? VISIBILITY_EXPORT : VISIBILITY_LOCAL }
      : {}
    if (scanner.accept('message'))
      messagesOf(parent).push(Object.assign(this.#readMessage(scanner.readName()), modifier))
    else if (scanner.accept('enum')) parent.enumType.push(Object.assign(this.#readEnum(), modifier))
    else if (scanner.accept('extend')) {
      const extendee = scanner.readDottedName()
      this.#readBlock(undefined, () => parent.extension.push(this.#readField(parent, { extendee })))
    } else return false
    return true
  }

  #readMessage(name: string): wkt.DescriptorProto {
    const scanner = this.#scanner
    const message = create(wkt.DescriptorProtoSchema, { name })
    this.#readBlock(message, () => {
      if (this.#acceptDeclaration(message)) return
      if (scanner.accept('oneof')) this.#readOneof(message)
      else if (scanner.accept('extensions')) this.#readExtensionRanges(message)
      else if (scanner.accept('reserved')) {
        for (const [start, last] of this.#readReserved(message.reservedName, MAX_FIELD_NUMBER)) {
          message.reservedRange.push(create(wkt.DescriptorProto_ReservedRangeSchema, { start, end: last + 1 }))
        }
      } else if (scanner.isAt('map') && scanner.isFollowedBy('<')) this.#readMap(message)
      else message.field.push(this.#readField(message, {}))
    })
    // protoc rejects this option, but Confluent's Java serializer and registry write maps this way.
    if (this.#textOptions.get(message)?.some(({ path }) => path[0] === 'map_entry')) this.#declaredEntries.add(message)
    addSyntheticOneofs(message)
    return message
  }

  #readOneof(message: wkt.DescriptorProto): void {
    const oneof = create(wkt.OneofDescriptorProtoSchema, { name: this.#scanner.readName() })
    const oneofIndex = message.oneofDecl.push(oneof) - 1
    const fieldsBefore = message.field.length
    this.#readBlock(oneof, () => message.field.push(this.#readField(message, { oneofIndex })))
    if (message.field.length === fieldsBefore) throw this.#scanner.error(`oneof ${quote(oneof.name)} has no fields`)
  }

  #readField(parent: Container, owner: { oneofIndex?: number; extendee?: string }): wkt.FieldDescriptorProto {
    const scanner = this.#scanner
    const { syntax } = this.#file
    const field = create(wkt.FieldDescriptorProtoSchema, { ...owner, label: Label.OPTIONAL })
    if (scanner.isAt('optional', 'required', 'repeated')) {
      if (owner.oneofIndex !== undefined) throw scanner.error('a field of a oneof cannot have a label')
      const label = scanner.next()
      if (label === 'repeated') field.label = Label.REPEATED
      else if (label === 'optional' && syntax === 'proto3') field.proto3Optional = true
      else if (syntax !== '') throw scanner.error(`"${label}" is not allowed in ${syntax}`)
      else if (label === 'required') field.label = Label.REQUIRED
    } else if (syntax === '' && owner.oneofIndex === undefined) {
      throw scanner.error(
        'a proto2 field must be optional, required or repeated: add a label, or start the file with syntax = "proto3";'
      )
    }
    if (syntax === '' && scanner.accept('group')) {
      this.#readNameAndNumber(field)
      messagesOf(parent).push(this.#readMessage(field.name))
      return Object.assign(field, { type: Type.GROUP, typeName: field.name, name: field.name.toLowerCase() })
    }
    this.#readNameAndNumber(Object.assign(field, this.#readType()))
    scanner.expect(';')
    return field
  }

  #readType(): { type: Type } | { typeName: string } {
    const typeName = this.#scanner.readDottedName()
    const type = SCALAR_TYPES.get(typeName)
    return type === undefined ? { typeName } : { type }
  }

  #readNameAndNumber(element: wkt.FieldDescriptorProto | wkt.EnumValueDescriptorProto): void {
    element.name = this.#scanner.readName()
    this.#scanner.expect('=')
    element.number = this.#scanner.readInteger()
    this.#readInlineOptions(element)
  }

  #readMap(message: wkt.DescriptorProto): void {
    const scanner = this.#scanner
    scanner.expect('map')
    scanner.expect('<')
    const key = { name: 'key', number: 1, label: Label.OPTIONAL, ...this.#readType() }
    scanner.expect(',')
    const value = { name: 'value', number: 2, label: Label.OPTIONAL, ...this.#readType() }
    scanner.expect('>')
    const field = create(wkt.FieldDescriptorProtoSchema, { label: Label.REPEATED })
    this.#readNameAndNumber(field)
    scanner.expect(';')
    field.typeName = mapEntryName(field.name)
    const entry = create(wkt.DescriptorProtoSchema, {
      name: field.typeName,
      field: [key, value],
      options: { mapEntry: true }
    })
    const features = this.#textOptions.get(field)?.filter(({ path }) => path[0] === 'features')
    if (features) for (const part of entry.field) this.#textOptions.set(part, features)
    message.field.push(field)
    message.nestedType.push(entry)
  }

  #readRanges(max: number): [start: number, last: number][] {
    const scanner = this.#scanner
    const ranges: [number, number][] = []
    do {
      const start = scanner.readInteger()
      if (scanner.accept('to')) ranges.push([start, scanner.accept('max') ? max : scanner.readInteger()])
      else ranges.push([start, start])
    } while (scanner.accept(','))
    return ranges
  }

  /** Adds reserved names to `names`, or returns reserved ranges. */
  #readReserved(names: string[], max: number): [start: number, last: number][] {
    const scanner = this.#scanner
    const ranges = scanner.isAtString() || scanner.isAtName() ? [] : this.#readRanges(max)
    if (ranges.length === 0) {
      do names.push(this.#file.syntax === 'editions' ? scanner.readName() : scanner.readString())
      while (scanner.accept(','))
    }
    scanner.expect(';')
    return ranges
  }

  #readExtensionRanges(message: wkt.DescriptorProto): void {
    const ranges = this.#readRanges(MAX_FIELD_NUMBER)
    // The options apply to every range. Reading them again counts each copy against the limits.
    const rewind = this.#scanner.mark()
    for (const [start, last] of ranges) {
      const range = create(wkt.DescriptorProto_ExtensionRangeSchema, { start, end: last + 1 })
      rewind()
      this.#readInlineOptions(range)
      message.extensionRange.push(range)
    }
    this.#scanner.expect(';')
  }

  #readEnum(): wkt.EnumDescriptorProto {
    const scanner = this.#scanner
    const type = create(wkt.EnumDescriptorProtoSchema, { name: scanner.readName() })
    this.#readBlock(type, () => {
      if (scanner.accept('reserved')) {
        for (const [start, end] of this.#readReserved(type.reservedName, MAX_ENUM_NUMBER)) {
          type.reservedRange.push(create(wkt.EnumDescriptorProto_EnumReservedRangeSchema, { start, end }))
        }
        return
      }
      const value = create(wkt.EnumValueDescriptorProtoSchema)
      this.#readNameAndNumber(value)
      scanner.expect(';')
      type.value.push(value)
    })
    return type
  }

  #readService(): void {
    const scanner = this.#scanner
    const service = create(wkt.ServiceDescriptorProtoSchema, { name: scanner.readName() })
    this.#readBlock(service, () => {
      scanner.expect('rpc')
      const method = create(wkt.MethodDescriptorProtoSchema, { name: scanner.readName() })
      scanner.expect('(')
      if (scanner.accept('stream')) method.clientStreaming = true
      method.inputType = scanner.readDottedName()
      for (const token of [')', 'returns', '(']) scanner.expect(token)
      if (scanner.accept('stream')) method.serverStreaming = true
      method.outputType = scanner.readDottedName()
      scanner.expect(')')
      if (!scanner.accept(';')) this.#readBlock(method, () => scanner.expect('option'))
      service.method.push(method)
    })
    this.#file.service.push(service)
  }

  #acceptOption(owner: Element): boolean {
    if (!this.#scanner.accept('option')) return false
    this.#readOption(owner)
    this.#scanner.expect(';')
    return true
  }

  #readInlineOptions(owner: Element): void {
    if (!this.#scanner.accept('[')) return
    do this.#readOption(owner)
    while (this.#scanner.accept(','))
    this.#scanner.expect(']')
  }

  #readOption(owner: Element): void {
    const scanner = this.#scanner
    const path: string[] = []
    do {
      const isCustom = scanner.accept('(')
      scanner.checkDepth(path.push(isCustom ? `(${scanner.readDottedName()})` : scanner.readName()))
      if (isCustom) scanner.expect(')')
    } while (scanner.accept('.'))
    scanner.expect('=')
    const isField = owner.$typeName === 'google.protobuf.FieldDescriptorProto'
    if (isField && path.join() === 'json_name') owner.jsonName = scanner.readString()
    else if (isField && path.join() === 'default') {
      if (owner.type === Type.BYTES) owner.defaultValue = escapeBytes(scanner.readBytes())
      else owner.defaultValue = owner.type === Type.STRING ? scanner.readString() : scanner.readConstant()
    } else {
      const options = this.#textOptions.get(owner) ?? []
      options.push({ path, value: readOptionValue(scanner) })
      this.#textOptions.set(owner, options)
    }
  }
}

/** Gives each `optional` field of proto3 the oneof that marks its presence, named as protoc names it. */
function addSyntheticOneofs(message: wkt.DescriptorProto): void {
  const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name))
  for (const field of message.field.filter(({ proto3Optional }) => proto3Optional)) {
    let name = field.name.replace(/^_?/, '_')
    while (names.has(name)) name = `X${name}`
    names.add(name)
    field.oneofIndex = message.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name })) - 1
  }
}
