// Parses the value of `sasl.jaas.config`: `MODULE FLAG name="value" …;`. Errors never quote it.

import { UsageError } from '../parse.ts'

const HEAD = /^[\w.$]+\s+(?:required|requisite|sufficient|optional)/i
const OPTION = /\s*([\w.$-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;="'“”‘’]+)(?=[\s;]|$))/gsy
/** The escape sequences of Java's StreamTokenizer, with which Kafka reads the value. */
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

/** Returns the options of the login module. */
export function parseJaasOptions(text: string): ReadonlyMap<string, string> {
  const body = text.replace(HEAD, '')
  if (body === text || !/^\s*;?$/.test(body.replaceAll(OPTION, ''))) {
    throw new UsageError(
      'malformed login module',
      'expected MODULE required username="…" password="…"; with a backslash at the end of each continued line'
    )
  }
  return new Map(
    Array.from(body.matchAll(OPTION), ([, name, double, single, bare]) => [name!, bare ?? unescape(double ?? single!)])
  )
}

function unescape(text: string): string {
  return text.replaceAll(/\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs, (_, octal: string | undefined, other: string) =>
    octal === undefined ? (ESCAPES[other] ?? other) : String.fromCharCode(parseInt(octal, 8))
  )
}
