// Reads the standard JSON of `google.protobuf.Any`, which names the type of its content in `@type`.

import { createRegistry, type DescMessage, type Registry } from '@bufbuild/protobuf'
import { hasCustomJsonRepresentation } from '@bufbuild/protobuf/wkt'

import { InvalidValueError, quote } from '../errors.ts'
import { isObject } from '../value.ts'
import { WELL_KNOWN_DESCRIPTORS } from './built-in-imports.ts'

interface AnyContent {
  readonly url: string
  readonly type: DescMessage
  readonly value: unknown
}

let wellKnownTypes: Registry | undefined

/** Returns undefined for another type, and for an `Any` that is given as its two fields. */
export function readAny(holder: DescMessage, json: unknown, registry: Registry): AnyContent | undefined {
  if (holder.typeName !== 'google.protobuf.Any' || !isObject(json)) return undefined
  const { '@type': url, ...fields } = json
  if (typeof url !== 'string') return undefined
  const name = url.slice(url.lastIndexOf('/') + 1)
  const type =
    registry.getMessage(name) ?? (wellKnownTypes ??= createRegistry(...WELL_KNOWN_DESCRIPTORS)).getMessage(name)
  if (!type)
    throw new InvalidValueError(`the schema has no message ${quote(name)}; import it, or give type_url and value`)
  // Some libraries write an Empty with a `value`.
  const isWrapped = hasCustomJsonRepresentation(type) || (name === 'google.protobuf.Empty' && 'value' in fields)
  if (!isWrapped) return { url, type, value: fields }
  const unknown = Object.keys(fields).find((key) => key !== 'value')
  if (unknown !== undefined) throw new InvalidValueError(`unknown field ${quote(unknown)}`)
  if (fields['value'] === undefined) throw new InvalidValueError(`the value of the ${name} is missing`)
  return { url, type, value: fields['value'] }
}
