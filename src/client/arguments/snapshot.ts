// Copies the arguments of a deferred call. Unlike `structuredClone`, it keeps callbacks, signals and prototypes.

import { isInstance } from '../../lib/base/realms.ts'

export function snapshot<T>(value: T, copies = new Map<unknown, unknown>()): T {
  if (copies.has(value)) return copies.get(value) as T
  if (isInstance(value, Uint8Array)) return Uint8Array.prototype.slice.call(value) as T
  if (isInstance(value, Set)) return new Set(value) as T
  if (!Array.isArray(value) && !isData(value)) return value
  const copy = (Array.isArray(value) ? [] : Object.create(Object.getPrototypeOf(value) as object | null)) as T
  copies.set(value, copy)
  const fields = Object.getOwnPropertyDescriptors(value as object)
  for (const field of Object.values(fields)) if ('value' in field) field.value = snapshot<unknown>(field.value, copies)
  if (!Array.isArray(value)) {
    // A callback such as `onProgress` may update its object or use private fields.
    for (const key of keysOf(value as object)) {
      const method: unknown = Reflect.get(value as object, key)
      if (typeof method === 'function' && key !== 'constructor')
        fields[key] = { ...fields[key], value: (method as () => unknown).bind(value) }
    }
  }
  return Object.defineProperties(copy, fields)
}

/** Returns the own and inherited keys, except those of `Object.prototype`. */
function keysOf(value: object | null): readonly string[] {
  if (value === null || Object.hasOwn(value, 'isPrototypeOf')) return []
  return [...Object.getOwnPropertyNames(value), ...keysOf(Object.getPrototypeOf(value) as object | null)]
}

/** False for iterables, signals and objects with getters, which may depend on state that a copy would lack. */
function isData(value: unknown): boolean {
  if (Object.prototype.toString.call(value) !== '[object Object]') return false
  if (Symbol.iterator in (value as object) || 'addEventListener' in (value as object)) return false
  const fields = Object.entries(Object.getOwnPropertyDescriptors(value))
  const parent: unknown = Object.getPrototypeOf(value)
  return fields.every(([key, field]) => 'value' in field || key === '__proto__') && (parent === null || isData(parent))
}
