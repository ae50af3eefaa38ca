// One result of `make bench` with its references, and the table of all results.

import { table } from '../../src/cli/output/table.ts'

export interface Line {
  readonly figure: string
  /** Undefined when it could not be measured; `note` says why. */
  readonly value: number | undefined
  readonly unit: string
  /** Our goal: an upper or a lower limit. */
  readonly aim?: { readonly most: number } | { readonly least: number }
  /** What the machine itself can do, in the same unit, taken in the same run. */
  readonly limit?: number | undefined
  /** CPU time used by other programs during the measurement, percent of all cores. */
  readonly otherLoad?: number
  readonly note?: string
}

export interface RowLine extends Line {
  readonly row: string
}

/** Undefined when there is nothing to meet, or nothing measured. */
export function isMet({ value, aim }: Line): boolean | undefined {
  if (value === undefined || aim === undefined) return undefined
  return 'most' in aim ? value <= aim.most : value >= aim.least
}

const OTHER_LOAD_NOTED = 5

export function linesText(lines: readonly RowLine[]): string {
  return table(
    ['row', 'figure', 'measured', 'unit', 'aim', 'met', 'machine', 'note'],
    lines.map((line) => [
      line.row,
      line.figure,
      numberText(line.value),
      line.unit,
      aimText(line),
      metText(line),
      numberText(line.limit),
      noteText(line)
    ])
  )
}

function numberText(value: number | undefined): string {
  if (value === undefined || Number.isNaN(value)) return ''
  const digits = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2
  return value.toLocaleString('en-US', { maximumFractionDigits: digits })
}

function aimText({ aim }: Line): string {
  if (aim === undefined) return ''
  return 'most' in aim ? `≤ ${numberText(aim.most)}` : `≥ ${numberText(aim.least)}`
}

function metText(line: Line): string {
  const met = isMet(line)
  return met === undefined ? '' : met ? 'yes' : 'NO'
}

function noteText({ note, otherLoad }: Line): string {
  const load = otherLoad !== undefined && otherLoad >= OTHER_LOAD_NOTED ? `others took ${Math.round(otherLoad)} %` : ''
  return [note ?? '', load].filter((text) => text !== '').join('; ')
}
