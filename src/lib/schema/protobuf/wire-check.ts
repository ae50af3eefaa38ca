// Checks what `fromBinary` does not: wire types, the ends of nested values, and the number of values. Without this, it
// would read a corrupt payload, or one of another type, as plausible values.

import { isUtf8 } from 'node:buffer'

import { ScalarType } from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'

import { InvalidValueError } from '../errors.ts'
import { acceptsWireType, type Layout, type Slot } from './layout.ts'
import type { Traversal } from './traversal.ts'

/** A byte array occupies about 200 bytes of heap, so it counts as this many additional values. */
const BYTE_ARRAY_OVERHEAD = 2

export class WireCheck {
  hasUnknownFields = false
  /** The sum of the messages' weights. */
  weight = 0
  /** How often fields are skipped to find the ends of groups, if the messages are deferred. */
  skips = 0
  #groupDepth = 0
  readonly #bytes: Uint8Array
  readonly #reader: BinaryReader
  readonly #traversal: Traversal

  constructor(bytes: Uint8Array, traversal: Traversal) {
    this.#bytes = bytes
    this.#reader = new BinaryReader(bytes)
    this.#traversal = traversal
  }

  /** Checks the fields up to `end`, or up to the end tag of `group`. An unknown group has no layout. */
  checkMessage(layout: Layout | undefined, end: number, group?: number, isMapEntry = false): void {
    if (layout) this.weight += layout.weight
    let lengths: Map<Slot, number> | undefined
    const needsEndTag = group !== undefined
    const outerDepth = this.#groupDepth
    if (layout) this.#groupDepth = needsEndTag ? outerDepth + 1 : 0
    const stop = needsEndTag ? Infinity : end
    while (this.#reader.pos < stop) {
      const [number, wireType] = this.#reader.tag()
      this.#checkEnd(end)
      if (wireType === WireType.EndGroup && number === group) break
      this.skips += this.#groupDepth
      const slot = layout?.slots.get(number)
      if (!slot) this.#unknown(number, wireType, end)
      else if (isMapEntry) this.#item(slot, wireType, end)
      else {
        this.#traversal.enter(slot.field.name)
        if (slot.isRepeated) {
          lengths ??= new Map()
          lengths.set(slot, this.#items(slot, wireType, end, lengths.get(slot) ?? 0))
        } else this.#item(slot, wireType, end)
        this.#traversal.leave()
      }
    }
    this.#groupDepth = outerDepth
  }

  /** Returns the list's new length. */
  #items(slot: Slot, wireType: WireType, end: number, length: number): number {
    if (wireType !== slot.wireType && acceptsWireType(slot, wireType)) {
      const packedEnd = this.#readEnd(end)
      let index = length
      while (this.#reader.pos < packedEnd) index = this.#items(slot, slot.wireType, packedEnd, index)
      return index
    }
    this.#traversal.enter(length)
    this.#item(slot, wireType, end)
    this.#traversal.leave()
    return length + 1
  }

  #item({ child, field, wireType }: Slot, found: WireType, end: number): void {
    this.#traversal.count(!child && field.scalar === ScalarType.BYTES ? 1 + BYTE_ARRAY_OVERHEAD : 1)
    if (found !== wireType) throw new InvalidValueError(`expected wire type ${wireType}, found ${found}`)
    if (wireType === WireType.StartGroup) this.checkMessage(child, end, field.number)
    else if (child) this.checkMessage(child, this.#readEnd(end), undefined, field.fieldKind === 'map')
    else if (field.scalar === ScalarType.STRING) this.#string(this.#readEnd(end))
    else this.#skip(wireType, end)
  }

  #string(end: number): void {
    let position = this.#reader.pos
    // A native call costs more than scanning a short ASCII string.
    if (end - position < 64) while (position < end && this.#bytes[position]! < 0x80) position++
    if (position < end && !isUtf8(this.#bytes.subarray(position, end)))
      throw new InvalidValueError('the string is not valid UTF-8')
    this.#reader.pos = end
  }

  #unknown(number: number, wireType: WireType, end: number): void {
    this.hasUnknownFields = true
    this.#traversal.count()
    if (wireType === WireType.EndGroup) throw new InvalidValueError(`unexpected end of group ${number}`)
    if (wireType === WireType.StartGroup) {
      this.#traversal.enter(`${number}`)
      this.checkMessage(undefined, end, number)
      this.#traversal.leave()
    } else this.#skip(wireType, end)
  }

  #skip(wireType: WireType, end: number): void {
    if (wireType === WireType.Varint) this.#reader.uint32()
    else if (wireType === WireType.LengthDelimited) this.#reader.pos = this.#readEnd(end)
    else this.#reader.pos += wireType === WireType.Bit32 ? 4 : 8
    this.#checkEnd(end)
  }

  /** Reads a length, which the library would truncate to 32 bits, and returns where the value ends. */
  #readEnd(end: number): number {
    const reader = this.#reader
    const length = (this.#bytes[reader.pos] ?? 0) < 0x80 ? reader.uint32() : reader.uint64()
    this.#checkEnd(end)
    if (Number(length) > end - reader.pos)
      throw new InvalidValueError(`the value claims ${length} bytes, but only ${end - reader.pos} remain`)
    return reader.pos + Number(length)
  }

  #checkEnd(end: number): void {
    if (this.#reader.pos > end) throw new RangeError(`read past position ${end}`)
  }
}
