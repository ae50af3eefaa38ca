// Declares the tests of a guide whose every command must be run. The suite fails if a section has no test, or if a test
// leaves out a command of its sections, whether that is in a code block or in the text.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { OperatedCluster, type ClusterShape, type Replacements } from './operated-cluster.ts'
import { read } from './pages.ts'

const COMMANDS = /^ *```\w*\n(?<block>.*?)^ *```$|`(?<inline>weir\s[^`]+)`/gms

interface StepOptions {
  readonly replace?: Replacements
  /** Stands in for an operator who answers the confirmation prompt. */
  readonly confirms?: boolean
}

/** Runs the only command of the guide that matches `pattern`, expects it to succeed, and resolves with its stdout. */
export type Step = (pattern: RegExp, options?: StepOptions) => Promise<string>
type Procedure = (cluster: OperatedCluster, step: Step) => Promise<void>

function commandsIn(text: string): string[] {
  return [...text.matchAll(COMMANDS)]
    .filter(([match]) => !/^ *```(json|text)/.test(match))
    .flatMap(({ groups }) => groups!['inline'] ?? groups!['block']!.replaceAll('\\\n', '').trim().split('\n'))
    .map((command) => command.replace(/ # .*/, '').replaceAll(/\s+/g, ' ').trim())
}

/**
 * Returns a function that declares the test of some sections. `descriptive` lists the headings of the sections that
 * have no procedure. Must be called inside a `describe`.
 */
export function testGuide(page: string, descriptive: readonly string[]) {
  const newDir = scratch('guide')
  const texts = read(page).split(/^#+ /m).slice(1)
  const sections = new Map(texts.map((text) => [text.split('\n')[0]!, commandsIn(text)]))
  const commandsOf = (headings: readonly string[]) => headings.flatMap((heading) => sections.get(heading) ?? [])
  const tested = new Set<string>()
  let cluster: OperatedCluster | undefined
  afterEach(async () => {
    await cluster?.close()
    cluster = undefined
  })

  it('has a test for every procedure', () => {
    expect([...tested, ...descriptive]).to.have.members([...sections.keys()])
    expect(commandsOf(descriptive)).to.deep.equal([])
  })

  return (headings: readonly string[], shape: ClusterShape, procedure: Procedure): void => {
    for (const heading of headings) tested.add(heading)
    it(`works as written: ${headings.join('; ')}`, async () => {
      const started = await OperatedCluster.start(newDir(), shape)
      cluster = started
      const notRun = new Set(commandsOf(headings))
      await procedure(started, (pattern, { confirms = false, replace } = {}) => {
        const matches = [...new Set([...sections.values()].flat())].filter((command) => pattern.test(command))
        expect(matches, `the commands that match ${pattern}`).to.have.length(1)
        notRun.delete(matches[0]!)
        return started.succeed(`${matches[0]}${confirms ? ' --yes' : ''}`, replace)
      })
      expect([...notRun], 'the commands that the test did not run').to.deep.equal([])
    })
  }
}
