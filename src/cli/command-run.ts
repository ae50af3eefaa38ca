// What all commands share: output as text or JSON, the connection, the deadline, confirmations, and exit codes.

import { InvalidArgumentError, type Command } from 'commander'

import { weirError, WeirError, type ErrorName } from '../base/error-code.ts'
import { printable, printableLines } from '../base/printable.ts'
import type { ConnectOptions, Weir } from '../client/types.ts'
import { readClientFile, type ClientFile } from '../os/client-file.ts'
import { DiskError, NetworkError } from '../ports.ts'
import { UsageError } from './parse.ts'

export const EXIT = {
  done: 0,
  /** The cluster refused. */
  refused: 1,
  usage: 2,
  /** No answer before the deadline, or no connection. */
  late: 3,
  /** A drill, a verification or a health check found a problem. */
  red: 4
} as const
export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

/** What a command needs of its process. Tests pass their own. */
export interface ProcessIo {
  /** Writes to stdout; resolves once it is written. Bytes are for the payloads of records only. */
  readonly out: (text: string | Uint8Array) => Promise<void>
  readonly isOutTerminal: boolean
  /** Writes to stderr at once. */
  readonly note: (text: string) => void
  /** Whether a person can be asked: stdin and stderr are terminals. */
  readonly canAsk: boolean
  /** Whether stderr is a terminal, so that a progress bar makes sense. */
  readonly bars: boolean
  /** The answer to a question, without its newline. */
  readonly ask: (question: string) => Promise<string>
  readonly input: AsyncIterable<Uint8Array>
  /** Where `input` begins when it is a file, which can be read twice. */
  readonly inputFile: () => { readonly fd: number; readonly start: number } | undefined
  /** Loads the modules that `connect` needs, which takes seconds on a busy machine. */
  readonly loadSdk: () => Promise<unknown>
  readonly connect: (options: ConnectOptions) => Promise<Weir>
  /** The cluster that `weir context use` has chosen; undefined = none. */
  readonly context: () => ClientFile | undefined
  /** Why nobody can be reached at any of these addresses; undefined when somebody can, or may yet. */
  readonly whyUnreachable: (addresses: readonly string[]) => Promise<string | undefined>
  /**
   * Calls `stop` once at SIGINT, SIGTERM or SIGHUP; a second signal ends the process. With `withParent` also when the
   * parent process ends, if it announced that it keeps the other end of stdin open. Returns a function that undoes
   * this.
   */
  readonly onInterrupt: (stop: (signal: string) => void, withParent?: 'withParent') => () => void
  readonly nowMs: () => number
  readonly sleep: (ms: number) => Promise<void>
}

export type Format = 'text' | 'json'

interface Globals {
  readonly bootstrap: readonly string[]
  /** Path of a client file. */
  readonly client?: string
  readonly timeout: number
  readonly format: Format
}

/** What the user has given, and not the program by default. */
interface Given {
  readonly timeout: boolean
  readonly bootstrap: boolean
}

interface ConnectionOptions extends Pick<ConnectOptions, 'lazy'> {
  /** Keeps trying when nothing listens yet, as with --timeout. */
  readonly mayBeStarting?: boolean
}

/**
 * All output of all commands passes through here, so none of it can control a terminal. Only the payloads of records
 * stay as they are, when they go to a pipe or a file.
 */
function withEscaping(io: ProcessIo): ProcessIo {
  return {
    ...io,
    out: (text) =>
      io.out(
        typeof text === 'string'
          ? printableLines(text)
          : io.isOutTerminal
            ? printableLines(Buffer.from(text).toString())
            : text
      ),
    note: (text) => {
      io.note(printableLines(text))
    },
    ask: (question) => io.ask(printableLines(question))
  }
}

export class CommandLine {
  readonly io: ProcessIo
  /** Exit code of the command that ran. Undefined before, and for a node, which keeps running. */
  exitCode: ExitCode | undefined

  constructor(io: ProcessIo) {
    this.io = withEscaping(io)
  }

  /**
   * Makes the action of a command from `execute`, which gets the run, then the arguments and options of the command. It
   * resolves with the exit code (default: done); an error becomes an exit code, too.
   */
  action(
    execute: (run: CommandRun, ...args: never[]) => Promise<ExitCode | void>
  ): (...args: unknown[]) => Promise<void> {
    return async (...args) => {
      const command = args.at(-1) as Command
      const sourceOf = (name: string) => command.getOptionValueSourceWithGlobals(name)
      const run = new CommandRun(this.io, command.optsWithGlobals<Globals>(), {
        timeout: sourceOf('timeout') === 'cli',
        bootstrap: sourceOf('bootstrap') !== 'default'
      })
      try {
        this.exitCode = (await execute(run, ...(args.slice(0, -1) as never[]))) ?? EXIT.done
      } catch (error) {
        this.exitCode = await run.fail(error)
      } finally {
        await run.close()
      }
    }
  }
}

/** One run of one command. */
export class CommandRun {
  readonly io: ProcessIo
  readonly format: Format
  readonly timeoutMs: number
  readonly #globals: Globals
  readonly #given: Given
  #weir: Promise<Weir> | undefined

  constructor(io: ProcessIo, globals: Globals, given: Given) {
    this.io = io
    this.#globals = globals
    this.#given = given
    this.format = globals.format
    this.timeoutMs = globals.timeout
  }

  /**
   * Where the cluster is, and how to prove who asks: as the options say, else the context in use. Throws WeirError
   * INVALID_CONFIG when a file cannot be used.
   */
  get access(): ClientFile {
    const isGiven = this.#given.bootstrap || this.#globals.client !== undefined
    return (isGiven ? undefined : this.io.context()) ?? this.given
  }

  /** The same from the options alone. */
  get given(): ClientFile {
    const { bootstrap, client } = this.#globals
    if (client === undefined) return { bootstrap }
    const file = readClientFile(client)
    return this.#given.bootstrap ? { ...file, bootstrap } : file
  }

  get json(): boolean {
    return this.format === 'json'
  }

  /**
   * Connects once per run; `close` ends the connection. Rejects with WeirError when no node answers in time, and at
   * once when nothing listens there, unless --timeout was given.
   */
  connect(options: ConnectionOptions = {}): Promise<Weir> {
    this.#weir ??= this.#connect(options)
    return this.#weir
  }

  async #connect({ mayBeStarting = false, ...options }: ConnectionOptions): Promise<Weir> {
    const { access } = this
    // With --timeout it may not run yet.
    const why = this.#given.timeout || mayBeStarting ? undefined : await this.io.whyUnreachable(access.bootstrap)
    if (why !== undefined) {
      throw weirError(
        'NETWORK_EXCEPTION',
        why,
        '`weir up` starts a cluster on this machine, --bootstrap names ' +
          'another; --timeout 30s waits for one that still starts'
      )
    }
    // The timeout is for the cluster, so it starts after our own code is loaded.
    await this.io.loadSdk()
    return this.within(
      this.io.connect({ ...access, timeoutMs: this.timeoutMs, ...options }),
      () => `none of ${access.bootstrap.join(', ')} answered`
    )
  }

  async close(): Promise<void> {
    // A failed connection was reported by the caller of `connect`.
    const weir = await this.#weir?.catch(() => undefined)
    await weir?.close()
  }

  /** Settles as `promise` does, or rejects with REQUEST_TIMED_OUT after `--timeout`. `promise` is not cancelled. */
  within<T>(promise: Promise<T>, what: () => string): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(
          weirError(
            'REQUEST_TIMED_OUT',
            `${what()} within ${this.timeoutMs} ms`,
            'check --bootstrap, or allow more time with --timeout; a cluster with TLS needs --client'
          )
        )
      }, this.timeoutMs)
      promise.then(resolve, reject).finally(() => {
        clearTimeout(timer)
      })
    })
  }

  /** Prints the result: `document` with `--format json`, else `text`. */
  print(document: unknown, text: () => string): Promise<void> {
    return this.io.out(this.json ? `${JSON.stringify(document)}\n` : text())
  }

  /** Reports progress or a warning as one line on stderr, in both formats. */
  note(text: string): void {
    this.io.note(`${printable(text)}\n`)
  }

  /**
   * Asks before something that cannot be undone. Resolves with true to go on. Throws UsageError when there is no
   * terminal to ask at.
   */
  async confirm(what: string, yes: boolean | undefined): Promise<boolean> {
    if (yes === true) return true
    if (!this.io.canAsk) throw new UsageError(what, 'repeat with --yes when that is what you want')
    const answer = await this.io.ask(`${what}\nGo on? [y/N] `)
    if (/^y(es)?$/i.test(answer.trim())) return true
    this.note('nothing was done')
    return false
  }

  /** Reports an error in the chosen format and returns the exit code. Rethrows unexpected errors. */
  async fail(error: unknown, extra: Readonly<Record<string, unknown>> = {}): Promise<ExitCode> {
    const failure = failureOf(error)
    const text = failure.hint === undefined ? failure.message : `${failure.message}\n${failure.hint}`
    // Indented, a line from a name in the message cannot pass for another message.
    this.io.note(`error: ${text.replaceAll('\n', '\n  ')}\n`)
    if (this.json) await this.#printFailure({ error: errorDocument(failure), ...extra })
    return failure.exitCode
  }

  async #printFailure(document: unknown): Promise<void> {
    try {
      await this.io.out(`${JSON.stringify(document)}\n`)
    } catch (error) {
      // The failure may be that stdout takes nothing more, and stderr has said so.
      if (!(error instanceof WeirError)) throw error
    }
  }
}

interface Failure {
  readonly code: string
  readonly message: string
  readonly hint: string | undefined
  readonly exitCode: ExitCode
}

export function errorDocument({ code, message, hint }: Omit<Failure, 'exitCode'>): Readonly<Record<string, string>> {
  return hint === undefined ? { code, message } : { code, message, hint }
}

const LATE: ReadonlySet<string> = new Set<ErrorName>(['REQUEST_TIMED_OUT', 'NETWORK_EXCEPTION'])

/** Rethrows an unexpected error: it is a bug, and its stack should be seen. */
export function failureOf(error: unknown): Failure {
  if (error instanceof WeirError) {
    const exitCode = LATE.has(error.name) ? EXIT.late : EXIT.refused
    return { code: error.name, message: error.message, hint: error.hint, exitCode }
  }
  if (error instanceof UsageError) {
    return { code: 'USAGE', message: error.message, hint: error.hint, exitCode: EXIT.usage }
  }
  if (error instanceof NetworkError) {
    return { code: 'NETWORK_EXCEPTION', message: error.message, hint: undefined, exitCode: EXIT.late }
  }
  if (error instanceof DiskError) {
    return { code: 'KAFKA_STORAGE_ERROR', message: error.message, hint: undefined, exitCode: EXIT.refused }
  }
  throw error
}

/** Adapts a parser for commander, which adds the name of the option to a usage error. */
export function option<T>(parse: (text: string, before: T | undefined) => T): (text: string, before?: T) => T {
  return (text, before) => {
    try {
      return parse(text, before)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      throw new InvalidArgumentError(error.hint === undefined ? error.message : `${error.message} (${error.hint})`)
    }
  }
}
