// Formats text tables. Each column is as wide as its widest cell, and numeric columns are right-aligned.

import { createRequire } from 'node:module'
import type stringWidth from 'string-width'

import { printable } from '../../lib/base/printable.ts'

const PRINTABLE_ASCII = /^[ -~]*$/
let measureWidth: typeof stringWidth | undefined

export type Cell = string | number | boolean | null | undefined

/** Formats a table with a header row and a trailing newline. Control characters in cells are escaped. */
export function table(headers: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const texts = rows.map((row) => headers.map((_, column) => textOf(row[column])))
  const widths = headers.map((head, column) =>
    texts.reduce((widest, row) => Math.max(widest, width(row[column]!)), width(head))
  )
  const numeric = headers.map(
    (_, column) => rows.length > 0 && rows.every((row) => typeof row[column] === 'number' || isEmptyCell(row[column]))
  )
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, column) => {
        const fill = ' '.repeat(widths[column]! - width(cell))
        return numeric[column] === true ? fill + cell : cell + fill
      })
      .join('  ')
      .trimEnd()
  return [line(headers.map((head) => head.toUpperCase())), ...texts.map(line), ''].join('\n')
}

/** Formats name-value pairs, one per line, with the values aligned. */
export function keyValueTable(pairs: readonly (readonly [string, Cell])[]): string {
  const widest = Math.max(0, ...pairs.map(([name]) => width(name)))
  return pairs.map(([name, value]) => `${name}${' '.repeat(widest - width(name))}  ${textOf(value)}\n`).join('')
}

function isEmptyCell(cell: Cell): boolean {
  return cell === undefined || cell === null || cell === ''
}

function textOf(cell: Cell): string {
  return isEmptyCell(cell) ? '-' : printable(String(cell))
}

/** Returns the width of `text` in terminal columns. The library is loaded only for non-ASCII text, which is rare. */
function width(text: string): number {
  if (PRINTABLE_ASCII.test(text)) return text.length
  measureWidth ??= createRequire(import.meta.url)('string-width') as typeof stringWidth
  return measureWidth(text)
}
