// Estimates the memory that a coordinator's plain data occupies on the JavaScript heap.

const OBJECT_BYTES = 32
const FIELD_BYTES = 8
/** A byte array has a buffer object and an allocation of its own. */
const BYTES_OVERHEAD = 200

/** Assumes two bytes per character, because one character outside Latin-1 causes that for the whole string. */
export function stringBytes(text: string): number {
  return text === '' ? 0 : 16 + 2 * text.length
}

/** Visits all of `value`, which may consist of primitives, byte arrays, arrays and plain objects. */
export function heapBytesOf(value: unknown): number {
  if (typeof value === 'string') return stringBytes(value)
  if (typeof value !== 'object' || value === null) return 0
  if (value instanceof Uint8Array) return BYTES_OVERHEAD + value.length
  let bytes = OBJECT_BYTES
  for (const field of Array.isArray(value) ? value : Object.values(value)) bytes += FIELD_BYTES + heapBytesOf(field)
  return bytes
}

const measured = new WeakMap<object, number>()

/** Like `heapBytesOf`, for an immutable value that is measured repeatedly. */
export function cachedHeapBytesOf(value: object): number {
  let bytes = measured.get(value)
  if (bytes === undefined) measured.set(value, (bytes = heapBytesOf(value)))
  return bytes
}
