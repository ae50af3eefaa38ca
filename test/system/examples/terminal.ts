// The terminal of a user who types the manual's commands. It keeps the directory and the variables between them.

import { expect } from 'chai'

import { shellWord } from '../../../src/lib/base/shell-word.ts'
import { until } from '../../support/ledger.ts'
import { isRunning, killChild, startChild } from '../interop/child-processes.ts'
import { run } from '../interop/external-program.ts'

const COMMAND_MS = 400_000
const OUTPUT_MS = 60_000

export class Terminal {
  /** A script that restores the variables and the directory. */
  #state: string

  constructor(directory: string) {
    this.#state = `cd ${shellWord(directory)}`
  }

  /** Runs commands, one per line, expects all to succeed, and resolves with their stdout. */
  async run(commands: string): Promise<string> {
    // `set -e` would ignore a failure on the left of `&&`.
    const lines = commands.trim().replaceAll(/$/gm, ' || exit')
    const script = `${this.#state}\n${lines}\nprintf '\\0'; export -p; printf 'cd %q' "$PWD"`
    const { code, out, err } = await run('bash', ['-c', script], { timeoutMs: COMMAND_MS })
    expect(code, `${commands}\n${out}${err}`).to.equal(0)
    const [printed, state] = out.split('\0')
    this.#state = state!
    return printed!
  }

  /** Starts a program, which is killed when the result is disposed. */
  start(command: string) {
    const child = startChild('bash', ['-c', `${this.#state}\n${command} 2>&1`])
    let output = ''
    child.stdout!.setEncoding('utf8').on('data', (text: string) => (output += text))
    const waitFor = (what: string, isMet: () => boolean) =>
      until(() => Promise.resolve(isMet() ? undefined : `${command} did not ${what}:\n${output}`), OUTPUT_MS)
    return {
      prints: (pattern: RegExp) => waitFor(`print ${pattern}`, () => pattern.test(output)),
      fails: () => waitFor('fail', () => !isRunning(child) && child.exitCode !== 0),
      [Symbol.dispose]: () => killChild(child)
    }
  }
}
