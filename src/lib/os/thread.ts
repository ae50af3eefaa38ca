// Runs functions on a worker thread, so that long-running work does not block the event loop. Both threads load the
// same module, which contains the functions and their caller. The main thread uses `WorkerClient`, and the worker uses
// `serveThread`.

import { platform } from 'node:os'
import { parentPort, Worker, workerData, type MessagePort } from 'node:worker_threads'

import { isError } from '../base/realms.ts'
import { DiskError } from '../ports.ts'
import { lowerPriority } from './priority.ts'

export type ThreadFunctions<Name extends string> = Readonly<
  Record<Name, (request: never, signal: AbortSignal, onProgress: () => void) => Promise<unknown>>
>

interface WorkerRequest {
  readonly id: number
  readonly name: string
  readonly request: unknown
}
interface WorkerAbort {
  readonly id: number
  readonly abort: true
}
interface WorkerReply {
  readonly id: number
  readonly value?: unknown
  readonly failure?: SerializedError
}
interface WorkerProgress {
  readonly id: number
  readonly progress: true
}
/** The serializable form of an error. An Error loses its class and custom fields when it is posted between threads. */
interface SerializedError {
  readonly message: string
  readonly stack: string
  readonly disk?: { code: string; path: string }
}
interface PendingWorkerCall {
  readonly resolve: (value: unknown) => void
  readonly reject: (reason: unknown) => void
  readonly onProgress: (() => void) | undefined
}

/** The result of a function whose `buffer` moves to the caller's thread instead of being copied. */
export class Moved {
  readonly value: unknown
  readonly buffer: ArrayBuffer

  constructor(value: unknown, buffer: ArrayBuffer) {
    this.value = value
    this.buffer = buffer
  }
}

export class WorkerClient {
  readonly #worker: Worker
  readonly #waiting = new Map<number, PendingWorkerCall>()
  #lastId = 0
  #exitError: Error | undefined

  /** `module` is the `import.meta.url` of the module that calls `serveThread`. For `lookups`, see host-lookup.ts. */
  constructor(module: string, lookups?: MessagePort) {
    // A worker inherits the options of `node`. Drop them if they include `--input-type` (used with `--eval`), because
    // that option prevents the worker from loading a file.
    const hasInputType = process.execArgv.some((option) => option.startsWith('--input-type'))
    this.#worker = new Worker(new URL(module), {
      workerData: { serves: module, weirLookups: lookups },
      transferList: lookups === undefined ? [] : [lookups],
      ...(hasInputType && { execArgv: [] })
    })
    this.#worker.on('message', (reply: WorkerReply | WorkerProgress) => {
      if ('progress' in reply) this.#waiting.get(reply.id)?.onProgress?.()
      else this.#settle(reply)
    })
    this.#worker.on('error', (error) => {
      this.#fail(error)
    })
    this.#worker.on('exit', () => {
      this.#fail(new Error(`the worker thread of ${module} has exited`))
    })
    // Call `unref` last, because adding a message listener would undo it.
    this.#worker.unref()
  }

  /** True if the worker has exited, in which case all calls fail. */
  get hasExited(): boolean {
    return this.#exitError !== undefined
  }

  /**
   * Runs a function on the worker thread with a copy of `request`. Rejects with the error that the function throws, or
   * with `signal.reason` if the call is aborted. The buffer `moved` is not copied, and becomes empty in this thread.
   */
  async call(
    name: string,
    request: unknown,
    signal?: AbortSignal,
    moved?: ArrayBuffer,
    onProgress?: () => void
  ): Promise<unknown> {
    signal?.throwIfAborted()
    if (this.#exitError !== undefined) throw this.#exitError
    const id = ++this.#lastId
    const abort = () => {
      this.#worker.postMessage({ id, abort: true } satisfies WorkerAbort)
    }
    signal?.addEventListener('abort', abort, { once: true })
    try {
      return await new Promise((resolve, reject) => {
        this.#waiting.set(id, { resolve, reject, onProgress })
        this.#worker.postMessage({ id, name, request } satisfies WorkerRequest, moved && [moved])
      })
    } catch (error) {
      signal?.throwIfAborted()
      throw error
    } finally {
      signal?.removeEventListener('abort', abort)
    }
  }

  /** Terminates the worker immediately. Calls in progress reject. */
  terminate(): void {
    void this.#worker.terminate()
  }

  #settle({ failure, id, value }: WorkerReply): void {
    const waiting = this.#waiting.get(id)
    this.#waiting.delete(id)
    if (failure === undefined) waiting?.resolve(value)
    else waiting?.reject(deserializeError(failure))
  }

  #fail(reason: Error): void {
    this.#exitError ??= reason
    for (const { reject } of this.#waiting.values()) reject(reason)
    this.#waiting.clear()
  }
}

/** Serves the calls of a `WorkerClient` if the current thread is its worker. Does nothing in any other thread. */
export function serveThread<Name extends string>(module: string, functions: () => ThreadFunctions<Name>): void {
  const port = parentPort
  if (port === null || (workerData as { serves?: unknown } | null)?.serves !== module) return
  const served = functions()
  const running = new Map<number, AbortController>()
  port.on('message', (message: WorkerRequest | WorkerAbort) => {
    if ('abort' in message) {
      running.get(message.id)?.abort()
      return
    }
    const { id, name, request } = message
    const aborter = new AbortController()
    running.set(id, aborter)
    const onProgress = () => port.postMessage({ id, progress: true } satisfies WorkerProgress)
    served[name as Name](request as never, aborter.signal, onProgress)
      .then(
        (value) => {
          if (value instanceof Moved) port.postMessage({ id, value: value.value } satisfies WorkerReply, [value.buffer])
          else port.postMessage({ id, value } satisfies WorkerReply)
        },
        (error: unknown) => {
          port.postMessage({ id, failure: serializeError(error) } satisfies WorkerReply)
        }
      )
      .finally(() => {
        running.delete(id)
      })
  })
}

/**
 * Lowers the priority of the calling thread, so that other threads on the same core get more CPU time. Applies only on
 * Linux, because elsewhere priority is per process.
 */
export function lowerThreadPriority(): void {
  if (platform() === 'linux') lowerPriority(0)
}

function serializeError(error: unknown): SerializedError {
  if (!isError(error)) return { message: String(error), stack: '' }
  const { message, stack = '' } = error
  return error instanceof DiskError
    ? { message, stack, disk: { code: error.code, path: error.path } }
    : { message, stack }
}

function deserializeError({ disk, message, stack }: SerializedError): Error {
  const error = disk === undefined ? new Error(message) : new DiskError(disk.code, disk.path, message)
  error.stack = stack
  return error
}
