// Decodes and encodes large messages in slices, so that the caller can yield to the event loop between slices.

import { SLICE_BYTES, SLICE_ELEMENTS, valueToWrite, type KafkaCodec, type DecodeState } from './message-codec.ts'
import type { PartsWriter } from './parts-writer.ts'

/** A computation that yields after each slice of its work. */
export type Sliced<T> = Generator<void, T, void>

class SliceCounter {
  #elements = 0
  #startBytes = 0

  /**
   * Called after each element of a message, with the byte position at which the element ends. Returns true if enough
   * elements or bytes have been processed that the caller should yield.
   */
  completesSlice(bytes: number): boolean {
    if (++this.#elements < SLICE_ELEMENTS && bytes - this.#startBytes < SLICE_BYTES) return false
    this.#elements = 0
    this.#startBytes = bytes
    return true
  }
}

/** Like `codec.read`, but yields after each slice. */
export function* readSliced(codec: KafkaCodec, from: DecodeState, counter = new SliceCounter()): Sliced<unknown> {
  const { list, struct } = codec
  if (struct !== undefined) {
    const value = { ...struct.blank }
    for (const { name, codec: member } of struct.members) {
      value[name] = hasParts(member) ? yield* readSliced(member, from, counter) : member.read(from)
    }
    struct.readTags(from, value)
    return value
  }
  if (list === undefined) return codec.read(from)
  const count = list.readCount(from)
  if (count < 0) return null
  const { element } = list
  const values: unknown[] = []
  while (values.length < count && from.reader.fault === undefined) {
    values.push(hasParts(element) ? yield* readSliced(element, from, counter) : element.read(from))
    if (counter.completesSlice(from.stringBytes)) yield
  }
  return values
}

/** Like `codec.write`, but yields after each slice. */
export function* writeSliced(
  codec: KafkaCodec,
  to: PartsWriter,
  value: unknown,
  counter = new SliceCounter()
): Sliced<void> {
  const { list, struct } = codec
  if (struct !== undefined) {
    const fields = value as Readonly<Record<string, unknown>>
    for (const member of struct.members) {
      if (hasParts(member.codec)) yield* writeSliced(member.codec, to, valueToWrite(member, fields), counter)
      else member.codec.write(to, valueToWrite(member, fields))
    }
    return struct.writeTags(to, fields)
  }
  if (list === undefined || value === null) return codec.write(to, value)
  const values = value as readonly unknown[]
  list.length.write(to, values.length)
  for (const one of values) {
    if (hasParts(list.element)) yield* writeSliced(list.element, to, one, counter)
    else list.element.write(to, one)
    if (counter.completesSlice(to.small.length)) yield
  }
}

function hasParts({ list, struct }: KafkaCodec): boolean {
  return list !== undefined || struct !== undefined
}
