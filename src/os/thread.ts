// Calls functions in a thread of their own, so that long work does not hold up the event loop. Caller and functions are
// in one module, which the thread loads again: `CalledThread` in the one, `serveThread` in the other.

import { constants, getPriority, platform, setPriority } from 'node:os'
import { parentPort, Worker, workerData } from 'node:worker_threads'

import { DiskError } from '../ports.ts'

export type ThreadFunctions<Name extends string> = Readonly<
  Record<Name, (request: never, signal: AbortSignal) => Promise<unknown>>
>

interface Call {
  readonly id: number
  readonly name: string
  readonly request: unknown
}
interface Abort {
  readonly id: number
  readonly abort: true
}
interface Reply {
  readonly id: number
  readonly value?: unknown
  readonly failure?: Failure
}
/** An Error loses its class and its own fields on the way between threads. */
interface Failure {
  readonly message: string
  readonly stack: string
  readonly disk?: { code: string; path: string }
}
interface Waiting {
  readonly resolve: (value: unknown) => void
  readonly reject: (reason: unknown) => void
}

export class CalledThread {
  readonly #worker: Worker
  readonly #waiting = new Map<number, Waiting>()
  #lastId = 0
  #end: Error | undefined

  /** `module`: import.meta.url of the module that calls `serveThread`. */
  constructor(module: string) {
    // A thread inherits the options of `node`, but cannot load a file under this one, which goes with `--eval`.
    const hasInputType = process.execArgv.some((option) => option.startsWith('--input-type'))
    this.#worker = new Worker(new URL(module), {
      workerData: { serves: module },
      ...(hasInputType && { execArgv: [] })
    })
    this.#worker.on('message', (reply: Reply) => {
      this.#settle(reply)
    })
    this.#worker.on('error', (error) => {
      this.#fail(error)
    })
    this.#worker.on('exit', () => {
      this.#fail(new Error(`the thread of ${module} has ended`))
    })
    // Last: a listener for messages would keep the process alive again.
    this.#worker.unref()
  }

  /** True when calls fail, since the thread has ended. */
  get hasEnded(): boolean {
    return this.#end !== undefined
  }

  /** Rejects as the function does, and with the reason of `signal` when that is aborted. `request` is copied. */
  async call(name: string, request: unknown, signal?: AbortSignal): Promise<unknown> {
    signal?.throwIfAborted()
    if (this.#end !== undefined) throw this.#end
    const id = ++this.#lastId
    const abort = () => {
      this.#worker.postMessage({ id, abort: true } satisfies Abort)
    }
    signal?.addEventListener('abort', abort, { once: true })
    try {
      return await new Promise((resolve, reject) => {
        this.#waiting.set(id, { resolve, reject })
        this.#worker.postMessage({ id, name, request } satisfies Call)
      })
    } catch (error) {
      signal?.throwIfAborted()
      throw error
    } finally {
      signal?.removeEventListener('abort', abort)
    }
  }

  /** Ends the thread at once. Calls under way reject. */
  end(): void {
    void this.#worker.terminate()
  }

  #settle({ failure, id, value }: Reply): void {
    const waiting = this.#waiting.get(id)
    this.#waiting.delete(id)
    if (failure === undefined) waiting?.resolve(value)
    else waiting?.reject(toError(failure))
  }

  #fail(reason: Error): void {
    this.#end ??= reason
    for (const { reject } of this.#waiting.values()) reject(reason)
    this.#waiting.clear()
  }
}

/** Serves the calls of a `CalledThread` when this is its thread; does nothing elsewhere. */
export function serveThread<Name extends string>(module: string, functions: () => ThreadFunctions<Name>): void {
  const port = parentPort
  if (port === null || (workerData as { serves?: unknown } | null)?.serves !== module) return
  const served = functions()
  const running = new Map<number, AbortController>()
  port.on('message', (message: Call | Abort) => {
    if ('abort' in message) {
      running.get(message.id)?.abort()
      return
    }
    const { id, name, request } = message
    const aborter = new AbortController()
    running.set(id, aborter)
    served[name as Name](request as never, aborter.signal)
      .then(
        (value) => {
          port.postMessage({ id, value } satisfies Reply)
        },
        (error: unknown) => {
          port.postMessage({ id, failure: toFailure(error) } satisfies Reply)
        }
      )
      .finally(() => {
        running.delete(id)
      })
  })
}

/**
 * Lets the other threads go first when they need the same core. Call it in the thread. Linux only: elsewhere a priority
 * is that of the whole process. A priority that is lower already stays, since only root may raise it.
 */
export function lowerThreadPriority(): void {
  const niceness = constants.priority.PRIORITY_BELOW_NORMAL
  if (platform() === 'linux' && getPriority(0) < niceness) setPriority(0, niceness)
}

function toFailure(error: unknown): Failure {
  if (!(error instanceof Error)) return { message: String(error), stack: '' }
  const { message, stack = '' } = error
  return error instanceof DiskError
    ? { message, stack, disk: { code: error.code, path: error.path } }
    : { message, stack }
}

function toError({ disk, message, stack }: Failure): Error {
  const error = disk === undefined ? new Error(message) : new DiskError(disk.code, disk.path, message)
  error.stack = stack
  return error
}
