// Runs a third-party application until the test stops it.

import type { ChildProcess } from 'node:child_process'

import { isRunning, killChild, startChild } from './child-processes.ts'
import { within } from './within.ts'

const STOP_TIMEOUT_MS = 20_000
const TAIL = 3_000

export class Application {
  readonly #child: ChildProcess
  readonly #closed: Promise<unknown>
  #output = ''

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = startChild(command, args, { env })
    this.#closed = new Promise((resolve) => {
      this.#child.once('close', resolve)
    })
    this.#child.once('error', (error) => {
      this.#output += error.message
    })
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output = `${this.#output}${text}`.slice(-TAIL)
      })
    }
  }

  static java(classpath: string, main: string, args: readonly string[]): Application {
    return new Application('java', [
      '-Xmx256m',
      '-XX:TieredStopAtLevel=1',
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
      '-cp',
      classpath,
      main,
      ...args
    ])
  }

  get isRunning(): boolean {
    return isRunning(this.#child)
  }

  /** The process status and the tail of its output, for use in failure messages. */
  get state(): string {
    return `${isRunning(this.#child) ? 'running' : 'exited'}: ${this.#output.trim()}`
  }

  /**
   * Resolves when the application's recent output contains `text`. Rejects if the application exits first, or on
   * timeout.
   */
  async waitForOutput(text: string, timeoutMs: number): Promise<void> {
    await within(timeoutMs, async () => {
      const hasExited = !isRunning(this.#child)
      if (hasExited) await this.#closed
      if (this.#output.includes(text)) return undefined
      const missing = `the application has not printed "${text}"; ${this.state}`
      if (hasExited) throw new Error(missing)
      return missing
    })
  }

  async kill(): Promise<void> {
    killChild(this.#child)
    await this.#closed
  }

  /** Sends SIGTERM, and kills the process if it does not exit in time. */
  async stop(): Promise<void> {
    if (isRunning(this.#child)) this.#child.kill('SIGTERM')
    const timer = setTimeout(() => {
      killChild(this.#child)
    }, STOP_TIMEOUT_MS)
    await this.#closed
    clearTimeout(timer)
  }
}
