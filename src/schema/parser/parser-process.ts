// A schema parser that runs in a child process. The child receives one request at a time, so a schema that exhausts
// its time or memory fails only its own request.

import { startChildProgram, type ChildEvents, type ChildProgram } from '../../os/child-program.ts'
import { systemTimers } from '../../os/system.ts'
import type { Timer, Timers } from '../../ports.ts'
import { InvalidSchemaError } from '../errors.ts'
import type { Incompatibility, SchemaSource } from '../types.ts'
import type { ChildMessage, ParentMessage, ParserRequest } from './messages.ts'
import {
  ParserUnavailableError,
  type SchemaCheck,
  type SchemaParser,
  type SchemaParserLimits,
  type SchemaSummary
} from './port.ts'

export const MAX_QUEUED_REQUESTS = 1000
export const MAX_QUEUED_CHARACTERS = 32 * 1024 * 1024
/** Limits both the wait in the queue and the wait for the child to start. */
export const WAIT_TIMEOUT_MS = 30_000
export const IDLE_TIMEOUT_MS = 300_000
/** The child reports its own timeout. It is killed if that report is this late. */
export const KILL_GRACE_MS = 2000
/** The ways in which V8 terminates a process that is out of memory. */
const OUT_OF_MEMORY_EXITS = new Set(['SIGABRT', 'SIGTRAP', 'exit code 134'])

export type StartParser = (heapMb: number, events: ChildEvents<ChildMessage>) => ChildProgram<ParentMessage>

interface Job {
  readonly request: ParserRequest
  readonly characters: number
  readonly queueTimer: Timer
  readonly resolve: (result: unknown) => void
  readonly reject: (error: Error) => void
}

interface Child {
  readonly program: ChildProgram<ParentMessage>
  readonly heapMb: number
  /** True until the child has completed a request. */
  isFresh: boolean
}

export const startParser: StartParser = (heapMb, events) =>
  startChildProgram(new URL('./main.js', import.meta.url), [`--max-old-space-size=${heapMb}`], events)

export function openSchemaParser(limits: () => SchemaParserLimits): SchemaParser {
  return new ParserProcess(limits, systemTimers(), startParser)
}

export class ParserProcess implements SchemaParser {
  readonly #limits: () => SchemaParserLimits
  readonly #timers: Timers
  readonly #start: StartParser
  readonly #queue = new Set<Job>()
  #queuedCharacters = 0
  #running: { readonly job: Job; readonly timeoutMs: number; hasStarted: boolean } | undefined
  #child: Child | undefined
  /** The deadline of the running request, or else the idle timeout. */
  #timer: Timer | undefined
  #isClosed = false

  constructor(limits: () => SchemaParserLimits, timers: Timers, start: StartParser) {
    this.#limits = limits
    this.#timers = timers
    this.#start = start
  }

  parse(schema: SchemaSource): Promise<SchemaSummary> {
    return this.#request({ kind: 'parse', schema }) as Promise<SchemaSummary>
  }

  check(check: SchemaCheck): Promise<readonly Incompatibility[]> {
    return this.#request({ kind: 'check', ...check }) as Promise<readonly Incompatibility[]>
  }

  serialize(schema: SchemaSource): Promise<string> {
    return this.#request({ kind: 'serialize', schema }) as Promise<string>
  }

  warm(): void {
    if (this.#isClosed || this.#child !== undefined) return
    this.#send({ kind: 'warm' })
    this.#runNext()
  }

  close(): void {
    this.#isClosed = true
    const error = new ParserUnavailableError('the schema parser is closed')
    for (const job of this.#queue) this.#dequeue(job).reject(error)
    this.#abort(error)
  }

  #request(request: ParserRequest): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw new ParserUnavailableError('the schema parser is closed')
      const characters = lengthOf(request.schema) + (request.kind === 'check' ? lengthOf(request.previous) : 0)
      if (this.#queue.size >= MAX_QUEUED_REQUESTS || this.#queuedCharacters >= MAX_QUEUED_CHARACTERS) {
        throw overloaded(`its queue has reached ${MAX_QUEUED_REQUESTS} requests or ${MAX_QUEUED_CHARACTERS} characters`)
      }
      const queueTimer = this.#timers.after(WAIT_TIMEOUT_MS, () => {
        this.#dequeue(job).reject(overloaded(`the request was queued for ${WAIT_TIMEOUT_MS} ms`))
      })
      const job: Job = { request, characters, queueTimer, resolve, reject }
      this.#queue.add(job)
      this.#queuedCharacters += characters
      if (this.#running === undefined) this.#runNext()
    })
  }

  #dequeue(job: Job): Job {
    this.#queue.delete(job)
    this.#queuedCharacters -= job.characters
    this.#timers.cancel(job.queueTimer)
    return job
  }

  #runNext(): void {
    this.#running = undefined
    const [job] = this.#queue
    if (job !== undefined) this.#run(this.#dequeue(job))
    else if (this.#child !== undefined) this.#setTimer(IDLE_TIMEOUT_MS, () => this.#stopChild())
  }

  #run(job: Job): void {
    const { timeoutMs, heapMb } = this.#limits()
    if (this.#child?.heapMb !== heapMb) this.#stopChild()
    this.#running = { job, timeoutMs, hasStarted: false }
    this.#setTimer(WAIT_TIMEOUT_MS, () => {
      this.#abort(new ParserUnavailableError(`the schema parser did not start within ${WAIT_TIMEOUT_MS} ms`))
    })
    this.#send({ kind: 'run', request: job.request, timeoutMs })
  }

  #send(message: ParentMessage): void {
    try {
      this.#child ??= this.#startChild()
      this.#child.program.send(message)
    } catch (error) {
      // `fork` throws some errors, such as ENOMEM, synchronously.
      this.#abort(new ParserUnavailableError(`failed to start the schema parser: ${String(error)}`))
    }
  }

  #startChild(): Child {
    const { heapMb } = this.#limits()
    const program = this.#start(heapMb, {
      message: (message) => {
        if (this.#child?.program === program) this.#onMessage(this.#child, message)
      },
      exit: (reason, output) => {
        if (this.#child?.program === program) this.#onExit(this.#child, reason, output)
      }
    })
    return { program, heapMb, isFresh: true }
  }

  #onMessage(child: Child, message: ChildMessage): void {
    const running = this.#running
    if (running === undefined) return
    const timeOut = () => this.#abort(overLimit(`${running.timeoutMs} ms`, 'schema.registry.parse.timeout.ms'))
    if (message.kind === 'started') {
      running.hasStarted = true
      this.#setTimer(running.timeoutMs + KILL_GRACE_MS, timeOut)
    } else if (message.kind === 'timeout') {
      timeOut()
    } else if (message.kind === 'internal-error') {
      this.#abort(new Error(`unexpected error in the schema parser: ${message.message}`))
    } else {
      if (message.kind === 'done') running.job.resolve(message.result)
      else running.job.reject(new InvalidSchemaError(message.message))
      child.isFresh = false
      this.#runNext()
    }
  }

  #onExit(child: Child, reason: string, output: string): void {
    const running = this.#running
    if (running !== undefined && !child.isFresh) {
      // Earlier requests may have filled the heap, so only a failure in a new process is blamed on the schema.
      this.#stopChild()
      this.#run(running.job)
    } else if (running?.hasStarted === true && OUT_OF_MEMORY_EXITS.has(reason)) {
      this.#abort(overLimit(`${child.heapMb} MiB of memory`, 'schema.registry.parse.heap.mb'))
    } else {
      this.#abort(new ParserUnavailableError(`the schema parser exited unexpectedly (${reason})`, { cause: output }))
    }
  }

  /** Fails the running request, if there is one, and continues in a new process. */
  #abort(error: Error): void {
    this.#stopChild()
    this.#running?.job.reject(error)
    this.#runNext()
  }

  #stopChild(): void {
    if (this.#timer !== undefined) this.#timers.cancel(this.#timer)
    this.#child?.program.kill()
    this.#child = undefined
  }

  #setTimer(delayMs: number, fire: () => void): void {
    if (this.#timer !== undefined) this.#timers.cancel(this.#timer)
    this.#timer = this.#timers.after(delayMs, fire)
  }
}

function lengthOf(source: SchemaSource): number {
  return source.references.reduce((sum, { schema }) => sum + schema.length, source.schema.length)
}

function overloaded(reason: string): Error {
  return new ParserUnavailableError(`the schema parser is overloaded: ${reason}`)
}

function overLimit(limit: string, setting: string): Error {
  return new InvalidSchemaError(`processing the schema needs more than ${limit}; simplify it, or raise ${setting}`)
}
