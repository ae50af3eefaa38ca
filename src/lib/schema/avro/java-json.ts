// Spells numbers and escapes as Java's Avro library does, so that a schema has the same text in every registry.

import { type JsonNode, printJson } from '../json-text.ts'
import { Decimal } from '../value.ts'

export function isIntegerNode(node: JsonNode | undefined): boolean {
  return node instanceof Decimal && /^-?\d+$/.test(node.text)
}

/** Spells a double as `1.0`, `1.0E7` or `"NaN"`. */
export function doubleNode(value: number): JsonNode {
  if (!Number.isFinite(value)) return String(value)
  const size = Math.abs(value)
  const isPlain = size === 0 || (size >= 1e-3 && size < 1e7)
  const [digits = '', exponent] = (isPlain ? printJson(value) : value.toExponential()).split('e')
  return new Decimal(`${digits}${digits.includes('.') ? '' : '.0'}${isPlain ? '' : `E${Number(exponent)}`}`)
}

export function printJavaJson(node: JsonNode): string {
  return printJson(respell(node)).replace(/\\(?:u(\w{4})|.)/g, (match, hex?: string) =>
    hex === undefined ? match : `\\u${hex.toUpperCase()}`
  )
}

function respell(node: JsonNode): JsonNode {
  if (Array.isArray(node)) return node.map(respell)
  if (node instanceof Map) return new Map([...node].map(([key, value]) => [key, respell(value)]))
  if (!(node instanceof Decimal)) return node
  return isIntegerNode(node) ? Decimal.fromUnscaled(node.unscaled, 0) : doubleNode(node.toNumber())
}
