// Runs a worker in a process of its own, for handlers that block the event loop, crash, or print.

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'

const SDK = new URL('../../../../../src/client/index.js', import.meta.url).href

export interface WorkerProgram {
  readonly bootstrap: readonly string[]
  /** The name of both the topic and the group. */
  readonly queue: string
  readonly concurrency: number
  /** The body of an async handler. It may use `weir`, `job`, `value`, `sleep(ms)`, `block(ms)` and `crash()`. */
  readonly handler: string
}

/** Like a supervisor, it restarts the process whenever it exits. */
export class WorkerProcess implements AsyncDisposable {
  stderr = ''
  #stdout = ''
  #child: ChildProcess
  #isStopped = false

  constructor({ bootstrap, concurrency, handler, queue }: WorkerProgram) {
    this.#child = this.#start(`
      import { writeSync } from 'node:fs'
      import { setTimeout as sleep } from 'node:timers/promises'
      import { connect } from '${SDK}'
      const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
      const crash = () => process.exit(1)
      process.stdin.on('end', crash).resume()
      const weir = await connect(${JSON.stringify({ bootstrap })})
      weir.worker(${JSON.stringify({ group: queue, topics: [queue], concurrency, closeTimeoutMs: 200 })}, async (job) => {
        const value = Buffer.from(job.value).toString()
        writeSync(1, value + '\\n')
        ${handler}
      })`)
  }

  /** The values of the jobs whose handlers have started. */
  get started(): readonly string[] {
    return this.#stdout.split('\n').slice(0, -1)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    this.#child.kill('SIGKILL')
    await once(this.#child, 'close')
  }

  #start(source: string): ChildProcess {
    const child = spawn(process.execPath, ['--input-type=module', '--eval', source], { env: {} })
    child.stdout.on('data', (chunk) => (this.#stdout += String(chunk)))
    child.stderr.on('data', (chunk) => (this.stderr += String(chunk)))
    return child.on('close', () => {
      if (!this.#isStopped) this.#child = this.#start(source)
    })
  }
}
