// Compiles the format of `consume --print`, such as `%k %v`, to a function that prints a record.

import type { ConsumedRecord } from '../../client/types.ts'
import type { OutputBuffer } from './output-buffer.ts'
import { quoted, expandEscapes, UsageError } from '../parse.ts'

/** Prints a record. Keys, values and headers are printed unmodified, and null is printed as `nullText`. */
export type PrintRecord = (record: ConsumedRecord, out: OutputBuffer, nullText: Uint8Array) => void

const COMMA = Buffer.from(',')
const EQUALS = Buffer.from('=')
const PERCENT = Buffer.from('%')

const PARTS: Readonly<Record<string, PrintRecord>> = {
  t: ({ topic }, out) => {
    out.text(topic)
  },
  p: ({ partition }, out) => {
    out.integer(partition)
  },
  o: ({ offset }, out) => {
    out.integer(offset)
  },
  T: ({ timestamp }, out) => {
    out.integer(timestamp)
  },
  k: ({ key }, out, nullText) => {
    out.bytes(key ?? nullText)
  },
  v: ({ value }, out, nullText) => {
    out.bytes(value ?? nullText)
  },
  h: ({ headers }, out, nullText) => {
    for (const [index, { key, value }] of headers.entries()) {
      if (index > 0) out.bytes(COMMA)
      out.text(key)
      out.bytes(EQUALS)
      out.bytes(value ?? nullText)
    }
  },
  '%': (_, out) => {
    out.bytes(PERCENT)
  }
}

/** Compiles a format string. Throws UsageError for an unknown `%` specifier. */
export function parsePrintFormat(format: string): PrintRecord {
  const parts: PrintRecord[] = []
  for (const [, letter, plain] of expandEscapes(format).matchAll(/%(.?)|([^%]+)/gsu)) {
    if (plain !== undefined) {
      const bytes = Buffer.from(plain)
      parts.push((_, out) => {
        out.bytes(bytes)
      })
    } else if (letter !== undefined && Object.hasOwn(PARTS, letter)) parts.push(PARTS[letter]!)
    else
      throw new UsageError(
        `unknown format specifier ${quoted(`%${letter ?? ''}`)}`,
        'expected %t %p %o %T %k %v %h or %%'
      )
  }
  return (record, out, nullText) => {
    for (const part of parts) part(record, out, nullText)
  }
}
