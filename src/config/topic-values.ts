// Kafka accepts more spellings of a value than `parseValue` does: spaces around it, `+5`, `True`, `1.0E-4`, integers of
// 64 bits. They are rewritten before they are stored, so that clients and earlier releases only see plain values.

import { ADMIN_KEYS } from './admin-keys.ts'
import { lookup, parseValue, type Key } from './keys.ts'

const JAVA_LONG = /^[+-]?0*(\d{1,19})$/
/** The digits of 2^63. */
const LONG_END = '9223372036854775808'
const JAVA_DOUBLE = /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[fd]?$/i
/** Longer texts are not numbers. */
const NUMBER_CHARS_MAX = 100

/** The value to store for a topic setting. Returns `text` itself when it is already plain, or invalid. */
export function plainTopicValue(name: string, text: string): string {
  const key = lookup(ADMIN_KEYS.topic, name)
  if (key === undefined || parseValue(name, key, text).ok) return text
  const plain = respell(key, text.trim())
  return parseValue(name, key, plain).ok ? plain : text
}

function respell(key: Key, text: string): string {
  if (key.type === 'bool' || (key.type === 'fixed' && key.shape === 'bool')) return text.toLowerCase()
  if (key.type === 'enum' && key.list === true) return [...new Set(text.split(',').map((item) => item.trim()))].join()
  if (text.length > NUMBER_CHARS_MAX) return text
  return key.type === 'int' ? plainInteger(text) : key.type === 'double' ? plainDecimal(text) : text
}

/** Integers beyond ±(2^53−1) become that limit: as a time or a size, neither is ever reached. */
function plainInteger(text: string): string {
  const digits = JAVA_LONG.exec(text)?.[1]?.padStart(LONG_END.length, '0')
  if (digits === undefined || digits > LONG_END || (digits === LONG_END && !text.startsWith('-'))) return text
  return String(Math.min(Math.max(Number(text), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER))
}

function plainDecimal(text: string): string {
  const digits = JAVA_DOUBLE.exec(text)?.[1]
  // Adding 0 turns -0 into 0.
  return digits === undefined ? text
    : (Number(digits) + 0).toLocaleString('en-US', { useGrouping: false, maximumFractionDigits: 20 })
}
