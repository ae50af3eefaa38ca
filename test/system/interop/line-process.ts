// Wraps a child process that responds to each input line with one output line, and exits when its input is closed.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

import { killChild, isRunning, startChild } from './child-processes.ts'

const EXIT_TIMEOUT_MS = 5_000
const STDERR_TAIL = 2_000

export class LineProcess {
  readonly #child: ChildProcess
  readonly #responses: AsyncIterator<string, undefined>
  #stderrTail = ''

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = startChild(command, args, { env })
    this.#child.on('error', (error) => {
      this.#stderrTail += error.message
    })
    this.#child.stdin!.on('error', () => {
      /* `request` reports the failure when no response arrives. */
    })
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#stderrTail = `${this.#stderrTail}${text}`.slice(-STDERR_TAIL)
    })
    this.#responses = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]()
  }

  /** Sends a line and returns the response. If no response arrives within `timeoutMs`, kills the process and throws. */
  async request(line: string, timeoutMs: number): Promise<string> {
    this.#child.stdin!.write(`${line}\n`)
    const timer = setTimeout(() => {
      this.#stderrTail += `\nkilled after ${timeoutMs} ms without a response to ${line.slice(0, 200)}`
      this.kill()
    }, timeoutMs)
    const next: IteratorResult<string, undefined> = await this.#responses.next()
    clearTimeout(timer)
    if (next.done === true) throw new Error(`the program exited:\n${this.#stderrTail}`)
    return next.value
  }

  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.kill(name)
  }

  /** Kills the process and all of its descendants. */
  kill(): void {
    killChild(this.#child)
  }

  /** Closes the process's input and waits for it to exit. Kills it after a timeout. */
  async close(): Promise<void> {
    if (!isRunning(this.#child)) return
    const result = once(this.#child, 'close')
    this.#child.stdin!.end()
    const timer = setTimeout(() => {
      this.kill()
    }, EXIT_TIMEOUT_MS)
    await result
    clearTimeout(timer)
  }
}
