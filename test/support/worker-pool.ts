// A pool of worker processes, each running one task at a time. The size is JOBS, or the number of cores by default.

import { execFileSync, fork, type ChildProcess } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'

/** Without this flag, which Node.js 20 lacks, every 64 MiB of new buffers triggers a full garbage collection. */
const EXTERNAL_MEMORY_FLAG = '--external-memory-accounted-in-global-limit'
const V8_FLAGS = [
  // Disabling V8's helper threads raised the measured throughput per core by a third.
  '--single-threaded',
  '--stack-trace-limit=0',
  // Start with a large heap so that V8 does not have to grow it, and keep the bytecode of rarely used functions.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=256',
  '--no-flush-bytecode',
  ...(execFileSync(process.execPath, ['--v8-options']).includes(EXTERNAL_MEMORY_FLAG)
    ? [EXTERNAL_MEMORY_FLAG, '--heap-growing-percent=150']
    : []),
  ...(process.env['V8_FLAGS']?.match(/\S+/g) ?? [])
]
const STDERR_TAIL_CHARS = 2_000

interface CompletedTask<Result> {
  readonly result: Result
  readonly cpuMs: number
}
/** The result of a task whose worker crashed or timed out. */
export interface LostTask {
  readonly lost: 'hang' | 'crash'
  readonly why: string
}
export type TaskOutcome<Result> = CompletedTask<Result> | LostTask

interface Worker {
  readonly process: ChildProcess
  stderrTail: string
}

export class WorkerPool<Task, Result> {
  readonly size: number
  readonly #program: string
  readonly #limitMs: number
  readonly #workers = new Set<Worker>()
  readonly #idle: Worker[] = []
  readonly #waiting: ((worker: Worker) => void)[] = []

  /**
   * `program` must call `serve`. A task that runs for more than `limitMs` of real time is killed and reported as hung.
   */
  constructor(program: URL, limitMs: number, size = Number(process.env['JOBS'] ?? availableParallelism())) {
    this.size = size
    this.#program = fileURLToPath(program)
    this.#limitMs = limitMs
    for (let count = 0; count < size; count++) this.#idle.push(this.#startWorker())
  }

  /** Runs one task on the next free worker. */
  async do(task: Task): Promise<TaskOutcome<Result>> {
    const worker =
      this.#idle.pop() ??
      (await new Promise<Worker>((resolve) => {
        this.#waiting.push(resolve)
      }))
    const outcome = await runOnWorker<Result>(worker, task, this.#limitMs)
    if ('lost' in outcome) this.#killWorker(worker)
    const next = 'lost' in outcome ? this.#startWorker() : worker
    const first = this.#waiting.shift()
    if (first === undefined) this.#idle.push(next)
    else first(next)
    return outcome
  }

  /** Runs the tasks that `next` returns on all workers, until it returns undefined. */
  async all(
    next: () => Task | undefined,
    onOutcome: (task: Task, outcome: TaskOutcome<Result>) => void
  ): Promise<void> {
    await Promise.all(
      Array.from({ length: this.size }, async () => {
        for (let task = next(); task !== undefined; task = next()) onOutcome(task, await this.do(task))
      })
    )
  }

  /** Kills the workers, even in the middle of a task. */
  close(): void {
    for (const worker of this.#workers) this.#killWorker(worker)
  }

  #startWorker(): Worker {
    const child = fork(this.#program, [], { execArgv: V8_FLAGS, stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
    const worker = { process: child, stderrTail: '' }
    child.stderr?.on('data', (bytes: Buffer) => {
      worker.stderrTail = (worker.stderrTail + bytes.toString()).slice(-STDERR_TAIL_CHARS)
    })
    this.#workers.add(worker)
    return worker
  }

  #killWorker(worker: Worker): void {
    this.#workers.delete(worker)
    worker.process.kill('SIGKILL')
  }
}

function runOnWorker<Result>(worker: Worker, task: unknown, limitMs: number): Promise<TaskOutcome<Result>> {
  const { process: child } = worker
  return new Promise((resolve) => {
    const settle = (outcome: TaskOutcome<Result>) => {
      clearTimeout(timer)
      child.removeAllListeners()
      resolve(outcome)
    }
    const timer = setTimeout(() => {
      settle({ lost: 'hang', why: `no result within ${limitMs / 1000} s` })
    }, limitMs)
    child.once('message', (message) => {
      settle(message as CompletedTask<Result>)
    })
    child.once('exit', (code, signal) => {
      settle({ lost: 'crash', why: `the process exited with ${signal ?? code}: ${worker.stderrTail}` })
    })
    child.send(task as object, (error) => {
      if (error !== null) settle({ lost: 'crash', why: error.message })
    })
  })
}

/** Runs in a worker process, and responds to each task with the result of `work`. */
export function serve(work: (task: never) => Promise<unknown>): void {
  const outcome = async (task: never) => {
    const before = process.cpuUsage()
    const result = await work(task)
    const { user, system } = process.cpuUsage(before)
    process.send!({ result, cpuMs: (user + system) / 1000 } satisfies CompletedTask<unknown>)
  }
  // If `work` rejects, the process exits and the pool reports the task as lost.
  process.on('message', (message) => {
    void outcome(message as never)
  })
}
