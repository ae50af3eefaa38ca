// A schema parser that runs in a child process. The child receives one request at a time, so a schema that exhausts
// its time or memory fails only its own request. The owner that has recently used the least time goes first.

import { startChildProgram, type ChildEvents, type ChildProgram } from '../../os/child-program.ts'
import { systemClock, systemTimers } from '../../os/system.ts'
import type { Clock, Timer, Timers } from '../../ports.ts'
import { InvalidSchemaError } from '../errors.ts'
import type { Incompatibility, SchemaSource } from '../types.ts'
import type { ChildMessage, ParentMessage, ParserRequest } from './messages.ts'
import {
  ParserLimitError,
  ParserUnavailableError,
  type Requester,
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
const USAGE_HALF_LIFE_MS = 30_000
/** The ways in which V8 terminates a process that is out of memory. */
const OUT_OF_MEMORY_EXITS = new Set(['SIGABRT', 'SIGTRAP', 'exit code 134'])

export type StartParser = (heapMb: number, events: ChildEvents<ChildMessage>) => ChildProgram<ParentMessage>

interface Job {
  readonly request: ParserRequest
  readonly requester: Requester | undefined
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
  return new ParserProcess(limits, { clock: systemClock(), timers: systemTimers() }, startParser)
}

export class ParserProcess implements SchemaParser {
  readonly #limits: () => SchemaParserLimits
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #start: StartParser
  readonly #queue = new Set<Job>()
  #queuedCharacters = 0
  readonly #usedMs = new Map<string | undefined, number>()
  #halvedMs = 0
  #isPickScheduled = false
  #running: { readonly job: Job; readonly timeoutMs: number; startedMs: number | undefined } | undefined
  #child: Child | undefined
  /** The deadline of the running request, or else the idle timeout. */
  #timer: Timer | undefined
  #isClosed = false

  constructor(
    limits: () => SchemaParserLimits,
    { clock, timers }: { clock: Clock; timers: Timers },
    start: StartParser
  ) {
    this.#clock = clock
    this.#limits = limits
    this.#timers = timers
    this.#start = start
  }

  parse(schema: SchemaSource, requester?: Requester): Promise<SchemaSummary> {
    return this.#request({ kind: 'parse', schema }, requester) as Promise<SchemaSummary>
  }

  check(check: SchemaCheck, requester?: Requester): Promise<readonly Incompatibility[]> {
    return this.#request({ kind: 'check', ...check }, requester) as Promise<readonly Incompatibility[]>
  }

  serialize(schema: SchemaSource, requester?: Requester): Promise<string> {
    return this.#request({ kind: 'serialize', schema }, requester) as Promise<string>
  }

  warm(): void {
    if (this.#isClosed || this.#running !== undefined) return
    this.#send({ kind: 'warm' })
    this.#runNext()
  }

  close(): void {
    this.#isClosed = true
    const error = new ParserUnavailableError('the schema parser is closed')
    for (const job of this.#queue) this.#dequeue(job).reject(error)
    this.#abort(error)
  }

  #request(request: ParserRequest, requester: Requester | undefined): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw new ParserUnavailableError('the schema parser is closed')
      const characters = lengthOf(request.schema) + (request.kind === 'check' ? lengthOf(request.previous) : 0)
      this.#checkRoom(requester)
      const queueTimer = this.#timers.after(WAIT_TIMEOUT_MS, () => {
        this.#dequeue(job).reject(overloaded(`the request was queued for ${WAIT_TIMEOUT_MS} ms`))
      })
      const job: Job = { request, requester, characters, queueTimer, resolve, reject }
      this.#queue.add(job)
      this.#queuedCharacters += characters
      if (this.#running === undefined && !this.#isPickScheduled) this.#pick()
    })
  }

  /** An owner's requests count twice, so it leaves as much of the queue to the others as it takes. */
  #checkRoom(requester: Requester | undefined): void {
    const own =
      requester === undefined ? [] : [...this.#queue].filter((job) => job.requester?.owner === requester.owner)
    const characters = own.reduce((sum, job) => sum + job.characters, this.#queuedCharacters)
    if (this.#queue.size + own.length < MAX_QUEUED_REQUESTS && characters < MAX_QUEUED_CHARACTERS) return
    throw overloaded(
      `its queue holds ${MAX_QUEUED_REQUESTS} requests or ${MAX_QUEUED_CHARACTERS} characters, and half of that per user`
    )
  }

  #dequeue(job: Job): Job {
    this.#queue.delete(job)
    this.#queuedCharacters -= job.characters
    this.#timers.cancel(job.queueTimer)
    return job
  }

  #runNext(): void {
    const { job, startedMs } = this.#running ?? {}
    this.#running = undefined
    if (job !== undefined && startedMs !== undefined) this.#charge(job, startedMs)
    if (this.#child !== undefined) this.#setTimer(IDLE_TIMEOUT_MS, () => this.#stopChild())
    if (this.#queue.size === 0 || this.#isPickScheduled) return
    // A registration is a series of requests. Its next one must be queued first, or each would wait for a slow schema.
    this.#isPickScheduled = true
    this.#timers.soon(() => {
      this.#isPickScheduled = false
      this.#pick()
    })
  }

  #pick(): void {
    for (const job of [...this.#queue].sort((a, b) => this.#usageOf(a) - this.#usageOf(b))) {
      try {
        this.#dequeue(job).requester?.checkWanted()
      } catch (error) {
        job.reject(error as Error)
        continue
      }
      return this.#run(job)
    }
  }

  #usageOf({ requester }: Job): number {
    return this.#usedMs.get(requester?.owner) ?? 0
  }

  #charge(job: Job, startedMs: number): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#halvedMs >= USAGE_HALF_LIFE_MS) {
      const factor = 0.5 ** ((nowMs - this.#halvedMs) / USAGE_HALF_LIFE_MS)
      for (const [owner, usedMs] of this.#usedMs) {
        if (usedMs * factor < 1) this.#usedMs.delete(owner)
        else this.#usedMs.set(owner, usedMs * factor)
      }
      this.#halvedMs = nowMs
    }
    this.#usedMs.set(job.requester?.owner, this.#usageOf(job) + nowMs - startedMs)
  }

  #run(job: Job): void {
    const { timeoutMs, heapMb } = this.#limits()
    if (this.#child?.heapMb !== heapMb) this.#stopChild()
    this.#running = { job, timeoutMs, startedMs: undefined }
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
      running.startedMs = this.#clock.monotonicMs()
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
    } else if (running?.startedMs !== undefined && OUT_OF_MEMORY_EXITS.has(reason)) {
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
  return new ParserLimitError(`processing the schema needs more than ${limit}; simplify it, or raise ${setting}`)
}
