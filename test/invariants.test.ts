// Tests that every invariant in docs/internals names the assertions, checkers and tests that enforce it, and that they
// exist. docs/internals/contributing.md describes the notation.

import { expect } from 'chai'
import { existsSync, readdirSync, readFileSync } from 'node:fs'

import { repoPath } from './support/paths.ts'

const CHECKERS_PAGE = 'test/tools/sim/INVARIANTS.md'

const read = (path: string) => (existsSync(repoPath(path)) ? readFileSync(repoPath(path), 'utf8') : '')

/** Returns each table as its rows of cells, beginning with the header. */
function tablesOf(text: string): string[][][] {
  const cellsOf = (line: string) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim())
  return (text.match(/(^\|.*\n?)+/gm) ?? []).map((table) => table.trim().split('\n').toSpliced(1, 1).map(cellsOf))
}

function hasChecker(id: string, checker: string): boolean {
  const rows = tablesOf(read(CHECKERS_PAGE)).flat()
  return rows.some((row) => row[0]!.split(', ').includes(id) && row.at(-1)!.includes(checker))
}

/** A call is one line, or continues on the more deeply indented lines after its opening parenthesis. */
function hasAssertion(source: string, message: string): boolean {
  const calls = source.match(/^( *)(?:\S.*)?\bassert\((?:\n(?:\1 +.*\n)+|.*)/gm) ?? []
  return calls.some((call) => call.includes(message))
}

function exists(reference: string): boolean {
  const [, id, checker] = /^([A-Z]\d+) \((`[a-z-]+`)\)$/.exec(reference) ?? []
  if (id !== undefined) return hasChecker(id, checker!)
  const [, file = '', verb, text = ''] = /^`(\S+\.ts)` (asserts|tests) "(.+)"$/.exec(reference) ?? []
  if (verb === 'asserts') return hasAssertion(read(file), text)
  return file.endsWith('.test.ts') && read(file).includes(text)
}

function problemsOf(page: string): string[] {
  const sections = page.split(/^(?=#+ )/m).filter((section) => /^#+ Invariants\n/.test(section))
  const isTabular = (section: string) =>
    !/^(\d+\.|-) /m.test(section) && tablesOf(section).some(([header]) => header!.includes('Invariant'))
  const problems = sections.every(isTabular) ? [] : ['the invariants are not in a table']
  for (const [header, ...rows] of tablesOf(page)) {
    if (!header!.includes('Invariant')) continue
    const column = header!.indexOf('Checked by')
    for (const row of rows) {
      const references = (row[column] ?? '').split('<br>')
      problems.push(...references.filter((one) => !exists(one)).map((one) => `${row[0]}: cannot find [${one}]`))
    }
  }
  return problems
}

describe('the invariants in docs/internals', () => {
  for (const name of readdirSync(repoPath('docs/internals'))) {
    const page = read(`docs/internals/${name}`)
    if (!page.includes('Invariant')) continue
    it(`of ${name} name assertions, checkers and tests that exist`, () => {
      expect(problemsOf(page)).to.deep.equal([])
    })
  }

  it('are reported if they name nothing, or something that does not exist', () => {
    const wrong = [
      '',
      'O999 (`bucket`)',
      'O1 (`swarm`)',
      '`broker/no-such-file.ts` asserts "must"',
      '`broker/features/bucket/garbage.ts` asserts "Deletes the objects"',
      '`broker/features/bucket/garbage.ts` tests "must be a probe"',
      '`test/tidy.test.ts` tests "no such title"'
    ]
    for (const reference of wrong) {
      const page = `| | Invariant | Checked by |\n|:--|:--|:--|\n| 1 | Text | O1 (\`bucket\`)<br>${reference} |\n`
      expect(problemsOf(page)).to.deep.equal([`1: cannot find [${reference}]`])
    }
    expect(problemsOf('| | Invariant |\n|:--|:--|\n| 1 | Text |\n')).to.have.length(1)
    expect(problemsOf('## Invariants\n\n1. Text\n')).to.deep.equal(['the invariants are not in a table'])
  })
})
