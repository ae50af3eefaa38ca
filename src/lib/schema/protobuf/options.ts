// Converts options between .proto text and the option messages of a descriptor. Printing from the messages gives every
// spelling of an option, including its binary form, the same text.

import {
  clone,
  create,
  type DescExtension,
  type DescMessage,
  getExtension,
  isMessage,
  mergeFromBinary,
  type Message,
  type Registry,
  setExtension,
  toBinary
} from '@bufbuild/protobuf'
import { isReflectMessage, reflect, type ReflectMessage } from '@bufbuild/protobuf/reflect'
import { fromText, toText } from '@bufbuild/protobuf/txtpb'
import { base64Encode, BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import * as wkt from '@bufbuild/protobuf/wkt'

import { getOrCreate } from '../../base/maps.ts'
import { isError } from '../../base/realms.ts'
import { quote } from '../errors.ts'
import { readOptionFields } from './option-value.ts'
import { Scanner } from './scanner.ts'
import type { Scope } from './scope.ts'
import { type Element, type SourceFile, type TextOption, within } from './source-file.ts'

const OPTION_TYPES: Record<Element['$typeName'], DescMessage> = {
  'google.protobuf.FileDescriptorProto': wkt.FileOptionsSchema,
  'google.protobuf.DescriptorProto': wkt.MessageOptionsSchema,
  'google.protobuf.DescriptorProto.ExtensionRange': wkt.ExtensionRangeOptionsSchema,
  'google.protobuf.FieldDescriptorProto': wkt.FieldOptionsSchema,
  'google.protobuf.OneofDescriptorProto': wkt.OneofOptionsSchema,
  'google.protobuf.EnumDescriptorProto': wkt.EnumOptionsSchema,
  'google.protobuf.EnumValueDescriptorProto': wkt.EnumValueOptionsSchema,
  'google.protobuf.ServiceDescriptorProto': wkt.ServiceOptionsSchema,
  'google.protobuf.MethodDescriptorProto': wkt.MethodOptionsSchema
}

/** Applies the options of descriptor.proto. They can change the encoding, so an invalid one is an error. */
export function applyStandardOptions(file: SourceFile, element: Element): void {
  const remaining = file.textOptions.get(element)?.filter((option) => {
    const name = option.path.join('.')
    const isStandard = OPTION_TYPES[element.$typeName].fields.some((field) => field.name === option.path[0])
    const hasExtension = name.includes('(') || (name === 'features' && option.value.includes('['))
    if (!isStandard || hasExtension) return true
    within(`invalid option ${quote(name)}`, () => apply(element, option))
    return false
  })
  if (remaining) file.textOptions.set(element, remaining)
}

/** Applies the other options. One that matches no definition remains text, as in Confluent's registry. */
export function applyCustomOptions(file: SourceFile, registry: Registry): void {
  for (const [element, options] of file.textOptions) {
    const remaining = options.filter((option) => {
      try {
        apply(element, option, registry)
        return false
      } catch (error) {
        // The library reports a mismatch with a plain error.
        if (isError(error, TypeError)) throw error
        return true
      }
    })
    file.textOptions.set(element, remaining)
  }
}

function apply(element: Element, option: TextOption, registry?: Registry): void {
  const type = OPTION_TYPES[element.$typeName]
  const bytes = encodeOption(type, option, registry)
  const owner: { options?: Message | undefined } = element
  mergeFromBinary(type, (owner.options ??= create(type)), bytes)
}

function encodeOption(type: DescMessage, { path, value }: TextOption, registry: Registry | undefined): Uint8Array {
  const [first = '', ...rest] = path
  const extension = first.startsWith('(') ? registry?.getExtension(first.slice(1, -1)) : undefined
  const inner = extension?.extendee.typeName === type.typeName ? messageOf(extension) : undefined
  if (extension && inner && (rest.length > 0 || value.startsWith('{'))) {
    const bytes = encodeOption(inner, { path: rest, value }, registry)
    return new BinaryWriter().tag(extension.number, WireType.LengthDelimited).bytes(bytes).finish()
  }
  const text = path.reduceRight((body, part) => `{ ${part.replace('(', '[').replace(')', ']')}: ${body} }`, value)
  return toBinary(type, fromText(type, text.slice(1, -1), { registry }))
}

/**
 * Returns the type of an extension that holds one message, as `confluent.field_meta` does. Such values are converted
 * directly, because the library builds a new descriptor each time that it accesses an extension.
 */
function messageOf(extension: DescExtension | undefined): DescMessage | undefined {
  return extension?.fieldKind === 'message' && !extension.delimitedEncoding ? extension.message : undefined
}

/** Returns an element's options as `name = value`, sorted by name. */
export function printOptions(file: SourceFile, element: Element, scope: Scope, registry: Registry): string[] {
  const options = (file.textOptions.get(element) ?? []).map(({ path, value }) => ({ name: path.join('.'), value }))
  const addFields = (prefix: string, text: string): void => {
    for (const [field, values] of readOptionFields(new Scanner(text, { tokens: 0 }), '')) {
      const name =
        prefix +
        field.replace(/^\[(.*)\]$/, (_, fullName: string) => `(${scope.hides(fullName) ? '.' : ''}${fullName})`)
      for (const value of values) {
        if (name === 'features') addFields('features.', value.slice(1, -1))
        else options.push({ name, value })
      }
    }
  }
  const message = element.options
  if (message) {
    const type = OPTION_TYPES[element.$typeName]
    within(`invalid option of ${scope.fullName || 'the file'}`, () =>
      addFields('', toSortedText(type, message, registry))
    )
  }
  return options.sort((a, b) => compareText(a.name, b.name)).map(({ name, value }) => `${name} = ${value}`)
}

/** Many fields of a schema have the same options. */
const textsBySchema = new WeakMap<Registry, Map<string, string>>()

function toSortedText(type: DescMessage, options: Message, registry: Registry): string {
  const texts = getOrCreate(textsBySchema, registry, () => new Map<string, string>())
  return getOrCreate(texts, `${type.name} ${base64Encode(toBinary(type, options))}`, () => {
    const rest = clone(type, options)
    const values = new Map<DescExtension, ReflectMessage>()
    rest.$unknown = (options.$unknown ?? []).filter(({ no, wireType, data }) => {
      const extension = registry.getExtensionFor(type, no)
      const inner = messageOf(extension)
      if (!extension || !inner || wireType !== WireType.LengthDelimited) return true
      mergeFromBinary(
        inner,
        getOrCreate(values, extension, () => reflect(inner)).message,
        new BinaryReader(data).bytes()
      )
      return false
    })
    sortMapsInExtensions(type, rest, registry)
    let text = toText(type, rest, { registry })
    for (const [{ typeName }, value] of values) {
      sortMaps(value)
      text += `[${typeName}] { ${toText(value.desc, value.message, { registry })} }`
    }
    return text
  })
}

/** Serializers write the entries of a map, such as the `params` of `confluent.field_meta`, in any order. */
function sortMapsInExtensions(type: DescMessage, options: Message, registry: Registry): void {
  for (const number of new Set(options.$unknown?.map(({ no }) => no))) {
    const extension = registry.getExtensionFor(type, number)
    if (!extension?.message) continue
    const value = getExtension(options, extension)
    for (const item of [value].flat())
      if (isMessage(item, extension.message)) sortMaps(reflect(extension.message, item))
    setExtension(options, extension, value)
  }
}

function sortMaps(value: unknown): void {
  if (!isReflectMessage(value)) return
  for (const field of value.fields.filter((each) => value.isSet(each))) {
    if (field.fieldKind === 'message') sortMaps(value.get(field))
    else if (field.fieldKind === 'list') for (const item of value.get(field)) sortMaps(item)
    else if (field.fieldKind === 'map') {
      const map = value.get(field)
      const entries = [...map].sort(([a], [b]) => compareText(String(a), String(b)))
      map.clear()
      for (const [key, item] of entries) {
        sortMaps(item)
        map.set(key, item)
      }
    }
  }
}

function compareText(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}
