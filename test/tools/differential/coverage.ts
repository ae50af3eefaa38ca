// Counts the responses on which both brokers agreed, by API, version and error code.

import { APIS } from '../../unit/src/lib/kafka/apis.ts'
import { errorText } from './print.ts'
import { isStruct, requestOf, type Exchange, type StepOutcome } from './script.ts'

export interface CoverageCell {
  readonly api: string
  readonly version: number
  readonly error: string
}

/**
 * Returns one cell of the coverage table for each distinct error code in each response. The code NONE is counted only
 * if the response has no errors.
 */
export function cellsOf(exchanges: readonly Exchange[]): CoverageCell[] {
  const steps = exchanges.map(({ step }) => step)
  return exchanges.flatMap(({ step, outcome }) => {
    const request = requestOf(step, steps)
    if (request === undefined || outcome === null) return []
    return errorsOf(outcome).map((error) => ({ api: request.api, version: request.version, error }))
  })
}

function errorsOf(outcome: NonNullable<StepOutcome>): string[] {
  if (typeof outcome === 'string') return [outcome]
  const codes = new Set(codesIn(outcome, ''))
  codes.delete(0)
  return (codes.size === 0 ? [0] : [...codes]).map(errorText)
}

function codesIn(value: unknown, field: string): number[] {
  if (Array.isArray(value)) return value.flatMap((one) => codesIn(one, field))
  if (isStruct(value)) return Object.entries(value).flatMap(([name, one]) => codesIn(one, name))
  return /errorCode$/i.test(field) ? [value as number] : []
}

export class Coverage {
  /** The number of responses, keyed by API, then by error, and then by version. */
  readonly counts: Record<string, Record<string, Record<number, number>>> = {}

  add(exchanges: readonly Exchange[]): void {
    for (const { api, version, error } of cellsOf(exchanges)) {
      const byVersion = ((this.counts[api] ??= {})[error] ??= {})
      byVersion[version] = (byVersion[version] ?? 0) + 1
    }
  }

  get cells(): number {
    return Object.values(this.counts)
      .flatMap((byError) => Object.values(byError))
      .reduce((sum, byVersion) => sum + Object.keys(byVersion).length, 0)
  }

  /** The advertised API versions for which no response was compared, such as `Fetch v4`. */
  get missing(): string[] {
    return APIS.flatMap(({ name, first, last }) =>
      range(first, last).flatMap((version) =>
        Object.values(this.counts[name] ?? {}).some((byVersion) => version in byVersion) ? [] : [`${name} v${version}`]
      )
    )
  }

  /** Formats a table for each API, with a column for each version and a row for each error code. */
  toString(): string {
    const row = (title: string, cells: readonly (string | number)[]) =>
      title.padEnd(42) + cells.map((cell) => String(cell).padStart(5)).join('')
    return APIS.flatMap(({ name, first, last }) => {
      const versions = range(first, last)
      return [
        row(
          name,
          versions.map((version) => `v${version}`)
        ),
        ...Object.entries(this.counts[name] ?? {})
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([error, byVersion]) =>
            row(
              `  ${error}`,
              versions.map((version) => byVersion[version] ?? '.')
            )
          )
      ]
    }).join('\n')
  }
}

function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}
