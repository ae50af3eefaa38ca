// Defines one result of `make bench` with its target, and formats the table of all results.

import { table } from '../../../src/cli/output/table.ts'

export interface Measurement {
  readonly figure: string
  /** The measured value, or undefined if it could not be measured. In that case `note` gives the reason. */
  readonly value: number | undefined
  readonly unit: string
  /** The target, as an upper or a lower bound. */
  readonly aim?: { readonly most: number } | { readonly least: number }
  /** The best value that the hardware allows. It has the same unit as the result and is measured in the same run. */
  readonly limit?: number | undefined
  /** The CPU that other programs used during the measurement, as a percentage of all cores. */
  readonly otherLoad?: number
  readonly note?: string
  /** The name under which the value is stored for publication. It is unique within its benchmark. */
  readonly key?: string
  /** The number of rounds or trials behind the value. Default: 1. */
  readonly rounds?: number
  /** A sentence that is published with the benchmark's values. */
  readonly remark?: string
}

export interface RowMeasurement extends Measurement {
  readonly row: string
}

/** Returns whether the result meets its target, or undefined if it has no target or no value. */
export function isMet({ value, aim }: Measurement): boolean | undefined {
  if (value === undefined || aim === undefined) return undefined
  return 'most' in aim ? value <= aim.most : value >= aim.least
}

const OTHER_LOAD_NOTED = 5

export function formatMeasurements(lines: readonly RowMeasurement[]): string {
  return table(
    ['row', 'metric', 'measured', 'unit', 'target', 'met', 'hardware limit', 'note'],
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

function aimText({ aim }: Measurement): string {
  if (aim === undefined) return ''
  return 'most' in aim ? `≤ ${numberText(aim.most)}` : `≥ ${numberText(aim.least)}`
}

function metText(line: Measurement): string {
  const met = isMet(line)
  return met === undefined ? '' : met ? 'yes' : 'NO'
}

function noteText({ note, otherLoad }: Measurement): string {
  const load =
    otherLoad !== undefined && otherLoad >= OTHER_LOAD_NOTED
      ? `other processes used ${Math.round(otherLoad)} % CPU`
      : ''
  return [note ?? '', load].filter((text) => text !== '').join('; ')
}
