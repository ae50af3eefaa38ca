// Calls the library's codec, for a whole record if possible, and otherwise for one field at a time.
//
// The library spends time and memory on each declared field of each message, so two bytes of a payload can stand for
// thousands of unset fields. To avoid that, a heavy record's messages are read as `Empty`, which keeps their content as
// unknown fields. Each of those is then read with a descriptor that declares nothing else.

import { Buffer } from 'node:buffer'

import { create, type DescMessage, fromBinary, mergeFromBinary, toBinary, type UnknownField } from '@bufbuild/protobuf'
import { EmptySchema } from '@bufbuild/protobuf/wkt'

import { getOrCreate } from '../../base/maps.ts'
import { getSlot, type Layout, setSlot, type Slot, slotsIn, type WireMessage } from './layout.ts'

/** Up to this sum of its messages' weights, a record's unset fields occupy at most about 50 MB. */
const MAX_WHOLE_WEIGHT = 32_000_000

/** The callers have already limited the nesting. */
const SKIP_UNKNOWN = { readUnknownFields: false, recursionLimit: Infinity }
const KEEP_UNKNOWN = { readUnknownFields: true, recursionLimit: Infinity }

/** If the record is heavy, each of its messages is deferred, and needs `readDeferred`. */
export function readMessage(layout: Layout, bytes: Uint8Array, weight: number): WireMessage {
  return weight > MAX_WHOLE_WEIGHT ? defer(bytes) : fromBinary(layout.wire, bytes, SKIP_UNKNOWN)
}

export function isDeferred(message: WireMessage): boolean {
  return message.$typeName === EmptySchema.typeName
}

/** Empties `deferred`, so that a large record is not in memory twice. */
export function readDeferred(layout: Layout, deferred: WireMessage): WireMessage {
  const message = sparseMessage(layout)
  for (const field of deferred.$unknown?.splice(0) ?? []) {
    const slot = layout.slots.get(field.no)
    if (!slot) continue
    if (slot.isRepeated && !Object.hasOwn(message, slot.property)) setSlot(message, slot, [])
    mergeFromBinary(descriptorOf(slot), message, withTag(field), KEEP_UNKNOWN)
  }
  return message
}

export function writeMessage(layout: Layout, message: WireMessage, weight: number): Uint8Array {
  return weight > MAX_WHOLE_WEIGHT ? writeFields(layout, message) : toBinary(layout.wire, message)
}

const prototypes = new WeakMap<Layout, WireMessage>()

/** The messages of a type share their unset lists and oneofs, so replace those instead of changing them. */
export function sparseMessage(layout: Layout): WireMessage {
  return Object.create(getOrCreate(prototypes, layout, () => create(layout.wire))) as WireMessage
}

function writeFields(layout: Layout, message: WireMessage): Uint8Array {
  const fields = slotsIn(layout, message).map((slot) => {
    const { child } = slot
    if (child) {
      const write = (item: unknown): WireMessage => defer(writeFields(child, item as WireMessage))
      const value = getSlot(message, slot)
      setSlot(message, slot, Array.isArray(value) ? value.map(write) : write(value))
    }
    const bytes = toBinary(descriptorOf(slot), message)
    // Otherwise each level of nesting would keep a copy of its content.
    setSlot(message, slot, undefined)
    return bytes
  })
  return Buffer.concat(fields)
}

export function defer(bytes: Uint8Array): WireMessage {
  return fromBinary(EmptySchema, bytes, KEEP_UNKNOWN)
}

const descriptors = new WeakMap<Slot, DescMessage>()

function descriptorOf(slot: Slot): DescMessage {
  return getOrCreate(descriptors, slot, () => {
    const field = { ...slot.wire, message: slot.child && EmptySchema } as Slot['wire']
    return { ...field.parent, fields: [field], members: [] }
  })
}

/** Widens the view of the payload, because copying would multiply a record's size by its depth. */
function withTag({ data, no }: UnknownField): Uint8Array {
  const buffer = new Uint8Array(data.buffer)
  let start = data.byteOffset
  // A varint may be padded with zeros.
  while (start > 0 && (buffer[start - 1]! & 0x7f) === 0) start--
  for (let tag = no * 8; tag > 0; tag >>>= 7) start--
  return buffer.subarray(start, data.byteOffset + data.length)
}
