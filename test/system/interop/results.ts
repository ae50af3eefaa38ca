// Collects test results and prints them as a table with one row per client.

import { table } from '../../../src/cli/output/table.ts'
import { SELECTED } from './clients.ts'

const MARKS = { passed: '+', failed: 'FAILED', pending: 'skipped', none: '' } as const

export class Results {
  readonly #cells = new Map<string, Map<string, string>>()

  /** If several tests share a cell, any failure marks it. */
  note(row: string, column: string, test: Mocha.Test | undefined): void {
    const cells = this.#cells.get(row) ?? new Map<string, string>()
    if (cells.get(column) === MARKS.failed) return
    this.#cells.set(row, cells.set(column, MARKS[test?.state ?? 'none']))
  }

  print(corner: string, columns: readonly string[], clients: readonly { readonly name: string }[] = SELECTED): void {
    const rows = clients.map(({ name }) => [name, ...columns.map((column) => this.#cells.get(name)?.get(column))])
    console.log(`\n${table([corner, ...columns], rows)}`)
  }
}
