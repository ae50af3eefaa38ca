// Follows the advice of a finding as an operator would: copies each command from the output, fills in its upper-case
// placeholders, runs it, and confirms any prompt.

import { expect } from 'chai'

import { commandsFor } from '../../../../src/cli/command-list.ts'
import type { ProcessIo } from '../../../../src/cli/command-run.ts'
import type { Finding, FindingCode } from '../../../../src/client/types.ts'
import { run, type CommandResult } from '../../../unit/src/cli/fake-process.ts'

const WAIT_MS = 60_000

/**
 * Selects a printed command, as `[SOURCE: ]WORDS[ … TEXT]`. The command begins with WORDS and contains TEXT. For each
 * recommendation in the source code, exactly one step names its file as SOURCE.
 */
type Step = string

export interface Remedy {
  readonly state: string
  /** The command that reports the finding. */
  readonly ask: string
  /** Without a code, the commands come from the whole text output. */
  readonly code?: FindingCode
  /** What the finding must say. */
  readonly says?: RegExp
  /** Commands that must succeed. */
  readonly inspect?: readonly Step[]
  /** Commands that must succeed, and that together must clear the finding. */
  readonly fix?: readonly Step[]
  readonly values?: Readonly<Record<string, string>>
}

export interface Operator {
  readonly io: Pick<ProcessIo, 'connect' | 'nowMs' | 'sleep'>
  /** Further placeholders, whose values are known only in the staged state. */
  readonly values?: Readonly<Record<string, string>>
  /** The global options of the recommended commands. */
  readonly options?: readonly string[]
  /** The part of the advice that is not a command. It follows the commands. */
  readonly finish?: ((output: string) => unknown) | undefined
}

export function stepsOf({ fix = [], inspect = [] }: Remedy): readonly Step[] {
  return [...inspect, ...fix]
}

/** `all` has every remedy, because other rows follow the alternatives that a finding offers. */
export async function follow(remedy: Remedy, all: readonly Remedy[], operator: Operator): Promise<void> {
  const values = { ...remedy.values, ...operator.values }
  const weir = async (line: string, options: readonly string[] = []) => {
    const args = [
      ...options,
      ...wordsOf(line).map((word) => word.replaceAll(/[A-Z_]+/g, (name) => values[name] ?? name))
    ]
    return run(await commandsFor(args), args, { answer: 'y', io: operator.io })
  }
  const waitFor = async (isReported: boolean) => {
    const deadlineMs = operator.io.nowMs() + WAIT_MS
    for (let pauseMs = 100; ; pauseMs *= 1.5) {
      const result = await weir(remedy.ask, remedy.code === undefined ? [] : ['--format', 'json'])
      const advice = adviceIn(result, remedy)
      if ((advice !== undefined) === isReported) return advice ?? ''
      if (operator.io.nowMs() > deadlineMs)
        expect.fail(`${isReported ? 'not' : 'still'} reported: ${advice ?? result.out}`)
      await operator.io.sleep(pauseMs)
    }
  }
  const advice = await waitFor(true)
  const printed = Array.from(advice.matchAll(/`weir ([^`]+)`/g), ([, line]) => line!)
  let output = ''
  for (const step of stepsOf(remedy)) {
    const line = printed.find((one) => selects(step, one)) ?? expect.fail(`no "${step}" in: ${advice}`)
    const { code, err, out } = await weir(line, operator.options)
    // A diagnosis that finds an error says so in its exit code.
    const isVerdict = /^(doctor|explain|cluster health)/.test(line) && err === '' && out !== ''
    if (code !== 0 && !isVerdict) expect.fail(`\`weir ${line}\` exited with ${code}: ${err}`)
    output = out
  }
  const known = all.filter(({ ask, code }) => code === remedy.code && ask === remedy.ask).flatMap(stepsOf)
  const untried = printed.filter((line) => !known.some((step) => selects(step, line)))
  expect(untried, 'commands that no row runs').to.deep.equal([])
  await operator.finish?.(output)
  if (remedy.fix !== undefined) await waitFor(false)
}

function adviceIn({ err, json, out }: CommandResult, { code, says = /./ }: Remedy): string | undefined {
  if (code === undefined) return says.exec(out)?.[0]
  const { findings, problems, warnings = [] } = json() as Partial<Record<string, Finding[]>>
  return [...(findings ?? problems ?? expect.fail(err)), ...warnings]
    .filter((finding) => finding.code === code)
    .map(({ message, nextStep = '' }) => `${message} ${nextStep}`)
    .find((text) => says.test(text))
}

function selects(step: Step, line: string): boolean {
  const [words, text = ''] = step.replace(/^\S+: /, '').split(' … ')
  return line.startsWith(words!) && line.includes(text)
}

/** Splits a command line as a shell does. */
function wordsOf(line: string): string[] {
  return Array.from(line.matchAll(/(?:'[^']*'|\S)+/g), ([word]) => word.replaceAll(/'([^']*)'/g, '$1'))
}
