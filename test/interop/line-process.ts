// A program that answers each line of its input with one line, and ends with its input.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

import { killChild, isRunning, startChild } from './child-processes.ts'

const END_MS = 5_000
const STDERR_TAIL = 2_000

export class LineProcess {
  readonly #child: ChildProcess
  readonly #answers: AsyncIterator<string, undefined>
  #stderrTail = ''

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = startChild(command, args, { env })
    this.#child.on('error', (error) => {
      this.#stderrTail += error.message
    })
    this.#child.stdin!.on('error', () => {
      /* reported by the missing answer */
    })
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#stderrTail = `${this.#stderrTail}${text}`.slice(-STDERR_TAIL)
    })
    this.#answers = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]()
  }

  /** The answer to a line. A program that gives none in time is killed. */
  async ask(line: string, timeoutMs: number): Promise<string> {
    this.#child.stdin!.write(`${line}\n`)
    const timer = setTimeout(() => {
      this.#stderrTail += `\nno answer to ${line.slice(0, 200)} in ${timeoutMs} ms: killed`
      this.kill()
    }, timeoutMs)
    const next: IteratorResult<string, undefined> = await this.#answers.next()
    clearTimeout(timer)
    if (next.done === true) throw new Error(`the program ended:\n${this.#stderrTail}`)
    return next.value
  }

  /** Ends it at once, with all that it started. */
  kill(): void {
    killChild(this.#child)
  }

  /** Ends it by closing its input. */
  async close(): Promise<void> {
    if (!isRunning(this.#child)) return
    const ended = once(this.#child, 'close')
    this.#child.stdin!.end()
    const timer = setTimeout(() => {
      this.kill()
    }, END_MS)
    await ended
    clearTimeout(timer)
  }
}
