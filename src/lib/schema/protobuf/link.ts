// Loads a schema and its imports, and replaces every name in them with the full name of its declaration.

import type { FieldDescriptorProto, FileDescriptorProto } from '@bufbuild/protobuf/wkt'

import { InvalidSchemaError, quote } from '../errors.ts'
import { MAX_SCHEMA_DEPTH, MAX_SCHEMA_LENGTH } from '../limits.ts'
import type { ResolvedReference } from '../types.ts'
import { findBuiltInImport, readBuiltInImport } from './built-in-imports.ts'
import { replacePlaceholders } from './map-entries.ts'
import { applyStandardOptions } from './options.ts'
import { isDescriptor, readDescriptor } from './read-descriptor.ts'
import { readText } from './read-text.ts'
import { Scope } from './scope.ts'
import {
  defaultJsonName,
  type Element,
  hasDefault,
  messagesOf,
  type SourceFile,
  type TextOption,
  Type,
  within
} from './source-file.ts'
import { checkEnum, checkField, checkMessage, normalizeDefault } from './validate.ts'

export interface LinkedFile extends SourceFile {
  /** Every element of the file, with the scope in which its names are looked up. */
  readonly scopes: Map<Element, Scope>
  /** The files whose declarations this one may use. */
  readonly visible: Set<FileDescriptorProto>
}

/** Bounds the time to compile a schema. */
const MAX_DECLARATIONS = 50_000

const STRING_OR_EXTENSION = /"[^"\\]*(?:\\.[^"\\]*)*"|\[([\w.]+)\]:/g

type Predicate = (found: Scope) => boolean
const isMessage: Predicate = ({ element }) => element?.$typeName === 'google.protobuf.DescriptorProto'
const isType: Predicate = (found) =>
  isMessage(found) || found.element?.$typeName === 'google.protobuf.EnumDescriptorProto'
const isExtension: Predicate = ({ element }) =>
  element !== undefined && 'extendee' in element && element.extendee !== ''

export class Linker {
  /** The linked files by path, each after its imports. */
  readonly files = new Map<string, LinkedFile>()
  readonly #references: ReadonlyMap<string, string>
  readonly #root = new Scope()
  readonly #importChain: string[] = []
  readonly #size = { tokens: 0, characters: 0, declarations: 0 }

  constructor(references: readonly ResolvedReference[]) {
    this.#references = new Map(references.map(({ name, schema }) => [name, schema]))
  }

  linkSchema(text: string): LinkedFile {
    const source = this.#read(text)
    for (const path of this.#references.keys()) this.#import(path)
    // A schema has no path of its own. Clients know it under the name that Confluent's registry gives it.
    let path = 'default'
    const imported = new Set([source, ...this.files.values()].flatMap(({ proto }) => proto.dependency))
    while (this.files.has(path) || imported.has(path)) path += '_'
    return this.#link(path, source)
  }

  #read(text: string): SourceFile {
    this.#countCharacters(text)
    if (text.trim() === '') throw new InvalidSchemaError('the schema is empty')
    const source = isDescriptor(text) ? readDescriptor(text) : readText(text, this.#size)
    this.#size.declarations += countDeclarations(source.proto)
    if (this.#size.declarations > MAX_DECLARATIONS) {
      throw new InvalidSchemaError(
        `with its imports, the schema has at least ${this.#size.declarations} declarations (a map counts as 4), and the limit is ${MAX_DECLARATIONS}`
      )
    }
    return source
  }

  #countCharacters(text: string): void {
    this.#size.characters += text.length
    if (this.#size.characters > MAX_SCHEMA_LENGTH) {
      throw new InvalidSchemaError(
        `with its imports and full type names, the schema exceeds the limit of ${MAX_SCHEMA_LENGTH} characters`
      )
    }
  }

  /** An import without a reference is an error only if a type is missing: many imports only define options. */
  #import(path: string): void {
    if (this.files.has(path)) return
    const chain = this.#importChain
    if (chain.includes(path)) throw new InvalidSchemaError(`the imports form a cycle through ${quote(path)}`)
    if (chain.push(path) > MAX_SCHEMA_DEPTH)
      throw new InvalidSchemaError(`imports exceed the limit of ${MAX_SCHEMA_DEPTH} levels`)
    const text = this.#references.get(path)
    const source =
      text === undefined ? readBuiltInImport(path) : within(`reference ${quote(path)}`, () => this.#read(text))
    if (source) this.#link(path, source)
    else if (/^\/|\.\.|[:\\]/.test(path)) {
      throw new InvalidSchemaError(
        `the import ${quote(path)} is not a reference, and files and URLs are never read: register it and add a reference`
      )
    }
    chain.pop()
  }

  #link(path: string, source: SourceFile): LinkedFile {
    const { proto } = source
    const file: LinkedFile = { ...source, scopes: new Map(), visible: new Set([proto]) }
    proto.name = path
    for (const imported of [...proto.dependency, ...proto.optionDependency]) {
      this.#import(imported)
      this.#makeVisible(file, imported)
    }
    const packages = proto.package === '' ? [] : proto.package.split('.')
    declare(
      file,
      proto,
      packages.reduce((scope, name) => scope.declare(name), this.#root)
    )
    for (const [element, scope] of file.scopes)
      within(scope.fullName || 'the file', () => this.#linkElement(file, element, scope))
    this.files.set(path, file)
    return file
  }

  #makeVisible(file: LinkedFile, path: string): void {
    const imported = this.files.get(path)?.proto
    if (!imported || file.visible.has(imported)) return
    file.visible.add(imported)
    for (const index of imported.publicDependency) this.#makeVisible(file, imported.dependency[index] ?? path)
  }

  #linkElement(file: LinkedFile, element: Element, scope: Scope): void {
    if (element.$typeName === 'google.protobuf.DescriptorProto') checkMessage(element)
    else if (element.$typeName === 'google.protobuf.EnumDescriptorProto') checkEnum(element)
    else if (element.$typeName === 'google.protobuf.FieldDescriptorProto') this.#linkField(file, element, scope)
    else if (element.$typeName === 'google.protobuf.MethodDescriptorProto') {
      element.inputType = `.${this.#findType(file, scope, element.inputType, isMessage).fullName}`
      element.outputType = `.${this.#findType(file, scope, element.outputType, isMessage).fullName}`
    }
    const options = file.textOptions.get(element)?.map((option) => this.#linkOption(file, option, scope))
    if (options) file.textOptions.set(element, options)
  }

  #linkOption(file: LinkedFile, { path, value }: TextOption, scope: Scope): TextOption {
    const qualify = (name: string): string => this.#find(file, scope, name, isExtension)?.fullName ?? name
    return {
      path: path.map((part) => (part.startsWith('(') ? `(${qualify(part.slice(1, -1))})` : part)),
      value: value.replace(STRING_OR_EXTENSION, (match, name?: string) => (name ? `[${qualify(name)}]:` : match))
    }
  }

  #linkField(file: LinkedFile, field: FieldDescriptorProto, scope: Scope): void {
    const type = field.typeName === '' ? undefined : this.#findType(file, scope, field.typeName, isType)
    if (type) {
      field.typeName = `.${type.fullName}`
      if (!isMessage(type)) field.type = Type.ENUM
      else if (field.type !== Type.GROUP || file.proto.syntax === 'editions') field.type = Type.MESSAGE
    }
    if (field.extendee !== '') field.extendee = `.${this.#findType(file, scope, field.extendee, isMessage).fullName}`
    checkField(field, scope, type)
    if (hasDefault(field)) field.defaultValue = normalizeDefault(field, type)
    field.jsonName ||= defaultJsonName(field.name)
  }

  #findType(file: LinkedFile, scope: Scope, name: string, accepts: Predicate): Scope {
    const found = this.#find(file, scope, name, accepts)
    if (found) return found
    const missing = file.proto.dependency
      .filter((path) => !this.files.has(path))
      .slice(0, 5)
      .map(quote)
    const remedy =
      missing.length > 0 ? `add a reference for the import ${missing.join(' or ')}` : 'declare or import it'
    throw new InvalidSchemaError(`unknown type ${quote(name)}: ${remedy}`)
  }

  /** Adds the import if the file uses a built-in or referenced name without one, which Confluent's registry allows. */
  #find(file: LinkedFile, scope: Scope, name: string, accepts: Predicate): Scope | undefined {
    const isVisible: Predicate = (found) => found.file !== undefined && file.visible.has(found.file)
    const found =
      scope.find(name, (each) => accepts(each) && isVisible(each)) ??
      scope.find(name, accepts) ??
      this.#findBuiltIn(name, accepts)
    if (!found?.file) return undefined
    this.#countCharacters(found.fullName)
    if (!isVisible(found)) {
      file.proto.dependency.push(found.file.name)
      this.#makeVisible(file, found.file.name)
    }
    return found
  }

  #findBuiltIn(name: string, accepts: Predicate): Scope | undefined {
    const path = findBuiltInImport(name.replace(/^\./, ''))
    if (path !== undefined) this.#import(path)
    return this.#root.find(name, accepts)
  }
}

/** Declares everything inside an element. */
function declare(file: LinkedFile, element: Element, scope: Scope): void {
  file.scopes.set(element, scope)
  within(scope.fullName || 'the file', () => applyStandardOptions(file, element))
  if (element.$typeName === 'google.protobuf.DescriptorProto') replacePlaceholders(element, file)
  for (const child of childrenOf(element))
    declare(file, child, 'name' in child ? scope.declare(child.name, child, file.proto) : scope)
}

function countDeclarations(element: Element): number {
  return childrenOf(element).reduce((count, child) => count + 1 + countDeclarations(child), 0)
}

function childrenOf(element: Element): Element[] {
  if ('value' in element) return element.value
  if ('method' in element) return element.method
  if (!('enumType' in element)) return []
  const members =
    'service' in element ? element.service : [...element.field, ...element.oneofDecl, ...element.extensionRange]
  return [...members, ...messagesOf(element), ...element.enumType, ...element.extension]
}
