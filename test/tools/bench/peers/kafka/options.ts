// Parses the options of `make bench-kafka` that select benchmarks and set their duration.

import { parseCount } from '../../environment.ts'

/** True if the run only checks that the benchmarks work. It has no warm-up, and its results are not published. */
export const IS_SMOKE = process.env['SMOKE'] === '1'

/** True if the run stores its results for `make docs`. */
export const IS_STORED = process.env['STORE'] === '1'

/** Returns a duration, or one second in a smoke run. */
export function shortened(seconds: number): number {
  return IS_SMOKE ? 1 : seconds
}

/** Returns a count, or a small part of it in a smoke run. */
export function reduced(count: number): number {
  return IS_SMOKE ? Math.ceil(count / 20) : count
}

/**
 * Returns the number of rounds for each selected benchmark, in the order of `all`. `only` is a comma-separated list
 * of `NAME` or `NAME:ROUNDS`. A name that ends in `*` is a prefix. If several entries match, the last one applies.
 */
export function selectBenchmarks(
  all: ReadonlyMap<string, { readonly isOptional?: boolean }>,
  only: string,
  rounds: number
): Map<string, number> {
  const names = [...all.keys()]
  const selected = new Map<string, number>()
  for (const entry of only.split(',')) {
    const [pattern = '', count] = entry.trim().split(':')
    const matches = names.filter((name) =>
      pattern.endsWith('*')
        ? name.startsWith(pattern.slice(0, -1)) && all.get(name)!.isOptional !== true
        : name === pattern
    )
    if (matches.length === 0) {
      throw new Error(`unknown benchmark "${pattern}", expected one of ${names.join(', ')}`)
    }
    const ownRounds = count === undefined ? rounds : parseCount(`the rounds of ${pattern}`, count)
    for (const name of matches) selected.set(name, ownRounds)
  }
  return new Map(names.filter((name) => selected.has(name)).map((name) => [name, selected.get(name)!]))
}
