// The statements of all pages, except the benchmark results.

import { expect } from 'chai'

import { pages, read } from '../pages.ts'
import { statementsOf } from './statements.ts'

const ALL = pages()
  .filter((page) => page !== 'docs/reference/figures.md')
  .flatMap((page) => statementsOf(page, read(page)))

export const INTERNALS = ALL.filter(({ page }) => page.startsWith('docs/internals/'))
/** The README, the guides and the references. */
export const MANUAL = ALL.filter(({ page }) => !page.startsWith('docs/internals/'))

/** Expects that the manual matches `pattern` at least once, and that each first group is one of `allowed`. */
export function expectOnly(pattern: RegExp, allowed: readonly string[]): void {
  const found = MANUAL.flatMap(({ page, text }) => [...text.matchAll(pattern)].map((match) => ({ page, match })))
  expect(found, `no page matches ${pattern}: update the pattern, or delete this test`).to.not.have.length(0)
  const wrong = found
    .filter(({ match }) => !allowed.includes(match[1]!))
    .map(({ match, page }) => `${page}: ${match[0]}`)
  expectNone(wrong, `correct the page, because the code has ${allowed.join(', ')}`)
}

/** Fails with every problem in full, which a diff would truncate. */
export function expectNone(problems: readonly string[], advice: string): void {
  if (problems.length > 0) expect.fail(`${advice}:\n${problems.join('\n')}`)
}
