// `make mutants`: plants one mutant after the other, runs seeds against it, and prints a table. ONLY=3,14 selects some,
// FORMAT=json prints JSON, SEEDS=n replaces the budget of each.

import { mkdirSync, writeFileSync } from 'node:fs'

import { median } from '../support/numbers.ts'
import { runMutant, type MutantResult } from './run-mutant.ts'
import { MUTANTS } from './mutants.ts'
import { plant } from './plant.ts'

const RESULTS = 'test/mutants/RESULTS.md'
const only = process.env['ONLY']?.split(',').map(Number)
const chosen = MUTANTS.filter(({ id }) => only === undefined || only.includes(id))
const json = process.env['FORMAT'] === 'json'

async function all(): Promise<readonly MutantResult[]> {
  const results: MutantResult[] = []
  for (const mutant of chosen) {
    const result = await runMutant(mutant, plant(mutant), Number(process.env['SEEDS'] ?? mutant.budget))
    results.push(result)
    process.stderr.write(`${results.length}/${chosen.length} ${line(result)}\n`)
  }
  return results
}

function line({ mutant, killedAfter, seeds, checker, seconds }: MutantResult): string {
  const end = killedAfter === undefined ? `SURVIVED ${seeds} seeds` : `killed by seed ${killedAfter} (${checker})`
  return `mutant ${mutant.id}, ${mutant.title}: ${end}, ${seconds.toFixed(1)} s`
}

function table(results: readonly MutantResult[]): string {
  const rows = results.map(({ mutant, killedAfter, seeds, checker, message }) => {
    const { id, title, breaks, tool, budget } = mutant
    const end = killedAfter === undefined ? `survived ${seeds}` : String(killedAfter)
    const why = killedAfter === undefined ? (mutant.equivalent ?? '') : firstWords(message)
    return `| ${id} | ${title} | ${breaks} | ${tool} | ${end} | ${budget} | ${checker} | ${why} |`
  })
  return [
    '| # | Mutant | Breaks | Tool | Seeds to kill | Budget | Killer | How it showed |',
    '|---|---|---|---|---|---|---|---|',
    ...rows
  ].join('\n')
}

function firstWords(message: string): string {
  const text = message.split('\n')[0]!.replaceAll('|', '/')
  return text.length > 110 ? `${text.slice(0, 110)}…` : text
}

const results = await all()
const killed = results.filter(({ killedAfter }) => killedAfter !== undefined)
const closing =
  `${killed.length} of ${results.length} killed, median ` +
  `${median(killed.map(({ killedAfter }) => killedAfter!))} seeds`
if (json) {
  console.log(
    JSON.stringify(results.map(({ mutant: { id, title, budget }, ...rest }) => ({ id, title, budget, ...rest })))
  )
} else console.log(`${table(results)}\n\n${closing}`)
if (only === undefined && process.env['SEEDS'] === undefined) {
  mkdirSync('test/mutants', { recursive: true })
  writeFileSync(
    RESULTS,
    '# Mutants\n\n' +
      'Written by `make mutants`: bugs planted one at a time, and the number of seeds until a checker reported each.' +
      '\n\n' +
      `${table(results)}\n\n${closing}\n`
  )
}
const survivors = results.filter(
  ({ mutant, killedAfter }) => killedAfter === undefined && mutant.equivalent === undefined
)
process.exitCode = survivors.length === 0 ? 0 : 1
