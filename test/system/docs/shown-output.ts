// Compares the output that a guide shows with what its commands print. A guide shows output in a `text` block after an
// `sh` block, and may omit lines.

import { expect } from 'chai'

import type { OperatedCluster, Replacements } from './operated-cluster.ts'
import { read } from './pages.ts'
import { blocksUnder } from './procedure.ts'

/** Times, random ids, durations, sizes and versions. */
const VARIABLE = /\d{4}-\d\d-\d\dT[\d:.]+Z|\b[0-9a-f]{12,}\b|\b[\d.]+ (ms|s|B|KiB)\b|\b\d+\.\d+\.\d+(?![.\d])\b/g

export interface FollowOptions {
  readonly replace?: Replacements
  /** Ignores all numbers, for output with ports, or with counts that depend on the placement of replicas. */
  readonly ignoresNumbers?: boolean
  /** For a section that shows a failing check. */
  readonly allowsFailure?: boolean
}

/** Returns the headings of the sections of `page` that show the output of commands. */
export function sectionsWithOutput(page: string): readonly string[] {
  return read(page)
    .split(/^#{2,} /m)
    .filter((section) => /^ *```sh$.*^ *```text$/ms.test(section))
    .map((section) => section.split('\n')[0]!)
}

/** Returns the first line of `shown` that `printed` lacks, or has only before the preceding line. */
export function findUnprintedLine(shown: string, printed: string, ignoresNumbers = false): string | undefined {
  const normalize = (line: string) => {
    const text = line.replaceAll(VARIABLE, '#').replaceAll(/\s+/g, ' ').trim()
    return ignoresNumbers ? text.replaceAll(/\d+/g, '#') : text
  }
  const lines = printed.split('\n').map(normalize)
  let next = 0
  for (const line of shown.split('\n').filter((text) => text.trim() !== '')) {
    next = lines.indexOf(normalize(line), next) + 1
    if (next === 0) return line
  }
  return undefined
}

/** Runs `script` as an operator would, and resolves with its stdout and stderr. */
export async function runScript(
  cluster: OperatedCluster,
  script: string,
  options: FollowOptions = {}
): Promise<string> {
  const setup = options.allowsFailure === true ? '' : 'set -eo pipefail'
  return cluster.succeed(`exec 2>&1; ${setup}\n${script}\ntrue`, options.replace)
}

export function expectShown(shown: string, printed: string, { ignoresNumbers }: FollowOptions = {}): void {
  expect(findUnprintedLine(shown, printed, ignoresNumbers), `a line that is missing in:\n${printed}`).to.equal(
    undefined
  )
}

/** Runs the `sh` blocks of a section, expects the output that it shows, and resolves with the whole output. */
export async function followSection(
  cluster: OperatedCluster,
  page: string,
  heading: string,
  options: FollowOptions = {}
): Promise<string> {
  const printed = await runScript(cluster, blocksUnder(page, heading, 'sh').join(''), options)
  expectShown(blocksUnder(page, heading, 'text').join(''), printed, options)
  return printed
}
