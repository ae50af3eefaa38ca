// Decodes a message with the library, and converts the result to the values that all formats share.

import { type DescMessage, type Registry, ScalarType } from '@bufbuild/protobuf'

import { shortestFloat } from '../binary-numbers.ts'
import { InvalidValueError } from '../errors.ts'
import { type SchemaObject, type SchemaValue, setField } from '../value.ts'
import { defer, isDeferred, readDeferred, readMessage } from './codec.ts'
import { isImplicit, isRequired, keyOf, valuesOf } from './fields.ts'
import { getSlot, type Layout, layoutOf, type Slot, slotsIn, type WireMessage } from './layout.ts'
import { scalarOf, type ScalarValue } from './scalars.ts'
import { Traversal } from './traversal.ts'
import { conversionOf } from './well-known.ts'
import { WireCheck } from './wire-check.ts'

export interface DecodedMessage {
  readonly value: SchemaValue
  /** Whether fields that the schema does not declare were skipped. */
  readonly hasUnknownFields: boolean
}

/** All messages that one decoder reads count toward the same limit. */
export class Decoder {
  readonly #registry: Registry | undefined
  readonly #traversal = new Traversal()
  #hasUnknownFields = false

  /** `registry` supplies extensions. */
  constructor(registry?: Registry) {
    this.#registry = registry
  }

  decode(type: DescMessage, bytes: Uint8Array): DecodedMessage {
    this.#hasUnknownFields = false
    const value = this.#traversal.run(type.name, () => {
      const layout = layoutOf(type, this.#registry)
      return this.#message(layout, this.#read(layout, bytes))
    })
    return { value, hasUnknownFields: this.#hasUnknownFields }
  }

  #read(layout: Layout, bytes: Uint8Array): WireMessage {
    const check = new WireCheck(bytes, this.#traversal)
    check.checkMessage(layout, bytes.length)
    this.#hasUnknownFields ||= check.hasUnknownFields
    const message = readMessage(layout, bytes, check.weight)
    if (isDeferred(message)) this.#traversal.count(check.skips)
    return message
  }

  #message(layout: Layout, read: WireMessage): SchemaValue {
    const message = isDeferred(read) ? readDeferred(layout, read) : read
    const object: SchemaObject = {}
    for (const slot of message === read ? layout.slots.values() : slotsIn(layout, message, layout.alwaysPresent)) {
      const { field } = slot
      const item = getSlot(message, slot)
      if (slot.isRepeated ? (item as unknown[]).length === 0 : item === undefined) {
        if (isRequired(field)) throw new InvalidValueError(`the required field ${field.name} is missing`)
        if (!isImplicit(field) || field.kind === 'extension') continue
        this.#traversal.count()
      }
      this.#traversal.enter(field.name)
      setField(object, this.#traversal.countName(keyOf(field)), this.#field(slot, item))
      this.#traversal.leave()
    }
    const conversion = conversionOf(layout.type)
    return conversion ? conversion.toValue(object) : object
  }

  #field(slot: Slot, item: unknown): SchemaValue {
    if (!slot.isRepeated) return this.#single(slot, item)
    return slot.field.fieldKind === 'map'
      ? this.#map(slot.child!, item as WireMessage[])
      : this.#list(slot, item as unknown[])
  }

  /** Converts in place, so that a large record is not in memory twice. */
  #list(slot: Slot, items: unknown[]): SchemaValue {
    // An empty list may be shared.
    if (items.length === 0) return []
    for (let index = 0; index < items.length; index++) {
      this.#traversal.enter(index)
      items[index] = this.#single(slot, items[index])
      this.#traversal.leave()
    }
    return items as SchemaValue[]
  }

  #map(layout: Layout, entries: readonly WireMessage[]): SchemaValue {
    const map: SchemaObject = {}
    const keySlot = layout.slots.get(1)!
    const valueSlot = layout.slots.get(2)!
    for (const [index, read] of entries.entries()) {
      const entry = isDeferred(read) ? readDeferred(layout, read) : read
      this.#traversal.enter(index)
      const key = this.#single(keySlot, getSlot(entry, keySlot)) as ScalarValue
      setField(map, String(key), this.#single(valueSlot, getSlot(entry, valueSlot)))
      this.#traversal.leave()
    }
    return map
  }

  /** An absent item is zero or empty. */
  #single({ child, field }: Slot, item: unknown): SchemaValue {
    if (child) return this.#message(child, (item as WireMessage | undefined) ?? defer(new Uint8Array()))
    // The caller may reuse the payload's buffer.
    if (typeof item === 'object') return new Uint8Array(item as Uint8Array)
    const value = (item ?? scalarOf(field).zero) as ScalarValue
    if (field.scalar === ScalarType.FLOAT) return shortestFloat(value as number)
    const name = field.enum && valuesOf(field.enum).names.get(value as number)
    return name === undefined ? value : this.#traversal.countName(name)
  }
}
