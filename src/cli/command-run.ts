// Infrastructure shared by all commands: text or JSON output, the cluster connection, the timeout, confirmation prompts
// and exit codes.

import { InvalidArgumentError, type Command } from 'commander'

import { weirError, WeirError, type ErrorName } from '../lib/base/error-code.ts'
import { printable, printableLines } from '../lib/base/printable.ts'
import type { ConnectOptions, Weir } from '../client/types.ts'
import { argumentRedactor, redactText } from '../lib/base/secrets.ts'
import { readClientFile, type ClientFile } from '../lib/os/client-file.ts'
import { DiskError, NetworkError } from '../lib/ports.ts'
import { UsageError } from './parse.ts'
import { registryHint } from './schema/registry-hints.ts'

export const EXIT = {
  success: 0,
  /** The cluster rejected the request, or the operation failed. */
  failure: 1,
  usage: 2,
  /** The request timed out, or the cluster is unreachable. */
  unreachable: 3,
  /** A drill, a verification or a health check found a problem. */
  checkFailed: 4
} as const
export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

/** The process facilities that commands use. Tests provide a fake implementation. */
export interface ProcessIo {
  /**
   * Writes to stdout and resolves when the write completes. Pass a Uint8Array only for record payloads and backups.
   * If the reader closes the pipe, the process exits successfully, unless `mustBeRead` is passed.
   */
  readonly out: (text: string | Uint8Array, mustBeRead?: 'mustBeRead') => Promise<void>
  readonly isOutTerminal: boolean
  /** Writes to stderr without waiting for the write to complete. */
  readonly note: (text: string) => void
  /** True if stdin and stderr are both terminals, so the user can be prompted. */
  readonly canPrompt: boolean
  /** True if stderr is a terminal, so a progress bar can be shown. */
  readonly isErrTerminal: boolean
  /** Prompts the user and resolves with the reply, without the trailing newline. */
  readonly prompt: (question: string) => Promise<string>
  readonly input: AsyncIterable<Uint8Array>
  /** If stdin is a regular file, returns its descriptor and read position, so that the input can be read twice. */
  readonly inputFile: () => { readonly fd: number; readonly start: number } | undefined
  /** Loads the SDK modules that `connect` needs. Loading can take seconds on a busy machine. */
  readonly loadSdk: () => Promise<unknown>
  readonly connect: (options: ConnectOptions) => Promise<Weir>
  /** Returns the context selected with `weir context use`, or undefined if none is selected. */
  readonly context: () => ClientFile | undefined
  /** Resolves with an error message if all addresses are definitely unreachable, and with undefined otherwise. */
  readonly diagnoseUnreachable: (addresses: readonly string[]) => Promise<string | undefined>
  /**
   * Calls `stop` on the first SIGINT, SIGTERM or SIGHUP. A second signal terminates the process. If `withParent` is
   * passed and WEIR_PARENT_PIPE is set, `stop` is also called when the parent process exits. Returns a function that
   * removes the signal handlers.
   */
  readonly onInterrupt: (stop: (signal: string) => void, withParent?: 'withParent') => () => void
  readonly nowMs: () => number
  readonly sleep: (ms: number) => Promise<void>
}

type Redact = (text: string) => string

export type Format = 'text' | 'json'

interface GlobalOptions {
  readonly bootstrap: readonly string[]
  /** The path of a client configuration file. */
  readonly client?: string
  readonly timeout: number
  readonly format: Format
}

/** For each global option, true if the user set the option explicitly. */
interface ExplicitOptions {
  readonly timeout: boolean
  readonly bootstrap: boolean
}

interface ConnectionOptions extends Pick<ConnectOptions, 'lazy' | 'timeoutMs'> {
  /** If true, refused connections are retried until the timeout, because the cluster may still be starting. */
  readonly mayBeStarting?: boolean
}

/**
 * Wraps `io` so that control characters in all command output are escaped, which prevents terminal escape injection.
 * The only exception is record payloads written to a pipe or a file, which are left unchanged. `redact` removes the
 * secrets from stderr.
 */
function withEscaping(io: ProcessIo, redact: Redact): ProcessIo {
  return {
    ...io,
    out: (text, mustBeRead) =>
      io.out(
        typeof text === 'string'
          ? printableLines(text)
          : io.isOutTerminal
            ? printableLines(Buffer.from(text).toString())
            : text,
        mustBeRead
      ),
    note: (text) => {
      io.note(printableLines(redact(text)))
    },
    prompt: (question) => io.prompt(printableLines(question))
  }
}

export class CommandLine {
  readonly io: ProcessIo
  /** The exit code of the command. Undefined until the command finishes, and for commands that start a node. */
  exitCode: ExitCode | undefined
  #redact: Redact = redactText

  constructor(io: ProcessIo) {
    this.io = withEscaping(io, this.redact)
  }

  /** Removes secrets from a message. */
  readonly redact: Redact = (text) => this.#redact(text)

  /** From now on, `redact` also removes the secrets that these arguments contain. */
  hideSecretsOf(args: readonly string[]): void {
    this.#redact = argumentRedactor(args)
  }

  /**
   * Wraps `execute` as a commander action. `execute` receives a `CommandRun`, followed by the arguments and options of
   * the command, and may resolve with an exit code (default: 0). Expected errors are reported and mapped to exit codes.
   */
  action(
    execute: (run: CommandRun, ...args: never[]) => Promise<ExitCode | void>
  ): (...args: unknown[]) => Promise<void> {
    return async (...args) => {
      const command = args.at(-1) as Command
      const sourceOf = (name: string) => command.getOptionValueSourceWithGlobals(name)
      const explicit = { timeout: sourceOf('timeout') === 'cli', bootstrap: sourceOf('bootstrap') !== 'default' }
      const run = new CommandRun(this.io, command.optsWithGlobals<GlobalOptions>(), explicit, this.redact)
      try {
        this.exitCode = (await execute(run, ...(args.slice(0, -1) as never[]))) ?? EXIT.success
      } catch (error) {
        this.exitCode = await run.fail(error)
      } finally {
        await run.close()
      }
    }
  }
}

/** The state of a single command invocation: its global options, output format and cluster connection. */
export class CommandRun {
  readonly io: ProcessIo
  readonly format: Format
  readonly timeoutMs: number
  readonly #globals: GlobalOptions
  readonly #explicit: ExplicitOptions
  readonly #redact: Redact
  #weir: Promise<Weir> | undefined

  constructor(io: ProcessIo, globals: GlobalOptions, explicit: ExplicitOptions, redact: Redact) {
    this.#redact = redact
    this.io = io
    this.#globals = globals
    this.#explicit = explicit
    this.format = globals.format
    this.timeoutMs = globals.timeout
  }

  /**
   * The cluster addresses and credentials. They come from the current context, unless --bootstrap or --client is set.
   * Throws WeirError INVALID_CONFIG if a client file or context file cannot be used.
   */
  get access(): ClientFile {
    const isExplicit = this.#explicit.bootstrap || this.#globals.client !== undefined
    return (isExplicit ? undefined : this.io.context()) ?? this.accessFromOptions
  }

  /** The cluster addresses and credentials from the global options only, ignoring the current context. */
  get accessFromOptions(): ClientFile {
    const { bootstrap, client } = this.#globals
    if (client === undefined) return { bootstrap }
    const file = readClientFile(client)
    return this.#explicit.bootstrap ? { ...file, bootstrap } : file
  }

  get json(): boolean {
    return this.format === 'json'
  }

  /**
   * Connects to the cluster, reusing the connection until `close` is called. Rejects with WeirError if no node responds
   * within the timeout. Unless --timeout is set, rejects immediately if all connections are refused.
   */
  connect(options: ConnectionOptions = {}): Promise<Weir> {
    this.#weir ??= this.#connect(options)
    return this.#weir
  }

  async #connect({ mayBeStarting = false, ...options }: ConnectionOptions): Promise<Weir> {
    const { access } = this
    // An explicit --timeout means that the user is willing to wait for a cluster that is still starting.
    const unreachable =
      this.#explicit.timeout || mayBeStarting ? undefined : await this.io.diagnoseUnreachable(access.bootstrap)
    if (unreachable !== undefined) {
      throw weirError(
        'NETWORK_EXCEPTION',
        unreachable,
        'start a local cluster with `weir up`, or connect to another cluster with --bootstrap; ' +
          'use --timeout 30s to wait for a cluster that is starting'
      )
    }
    // Load the SDK before starting the timer, so that loading time does not count toward the timeout.
    await this.io.loadSdk()
    return this.withTimeout(
      this.io.connect({ ...access, timeoutMs: this.timeoutMs, ...options }),
      () => `no response from ${access.bootstrap.join(', ')}`
    )
  }

  async close(): Promise<void> {
    // Ignore any failure to connect, because the caller of `connect` reports it.
    const weir = await this.#weir?.catch(() => undefined)
    await weir?.close()
  }

  /** Returns `--timeout`, or `defaultMs` if the option was not given. */
  timeoutOr(defaultMs: number): number {
    return this.#explicit.timeout ? this.timeoutMs : defaultMs
  }

  /** Settles like `promise`, or rejects with REQUEST_TIMED_OUT after `--timeout`. `promise` is not canceled. */
  withTimeout<T>(promise: Promise<T>, what: () => string): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(
          weirError(
            'REQUEST_TIMED_OUT',
            `${what()} within ${this.timeoutMs} ms`,
            'check --bootstrap or increase --timeout; a cluster that uses TLS requires --client'
          )
        )
      }, this.timeoutMs)
      promise.then(resolve, reject).finally(() => {
        clearTimeout(timer)
      })
    })
  }

  /** Prints the result of the command: `document` with `--format json`, and `text` otherwise. */
  print(document: unknown, text: () => string): Promise<void> {
    return this.io.out(this.json ? `${JSON.stringify(document)}\n` : text())
  }

  /** Writes a one-line progress message or warning to stderr, regardless of the output format. */
  note(text: string): void {
    this.io.note(`${printable(text)}\n`)
  }

  /**
   * Asks the user to confirm an irreversible operation, and resolves with true if it is confirmed or `yes` is set.
   * Throws UsageError if confirmation is needed and there is no terminal.
   */
  async confirm(what: string, yes: boolean | undefined): Promise<boolean> {
    if (yes === true) return true
    if (!this.io.canPrompt) throw new UsageError(what, 'run the command again with --yes to confirm')
    const reply = await this.io.prompt(`${what}\nContinue? [y/N] `)
    if (/^y(es)?$/i.test(reply.trim())) return true
    this.note('canceled, nothing was changed')
    return false
  }

  /** Reports an error in the chosen format and returns the exit code. Rethrows unexpected errors. */
  async fail(error: unknown, extra: Readonly<Record<string, unknown>> = {}): Promise<ExitCode> {
    const { hint, message, ...rest } = toCommandFailure(error)
    const failure = { ...rest, message: this.#redact(message), hint: hint && this.#redact(hint) }
    const text = failure.hint === undefined ? failure.message : `${failure.message}\n${failure.hint}`
    // Indent continuation lines, so that a name containing a newline cannot forge a separate error message.
    this.io.note(`error: ${text.replaceAll('\n', '\n  ')}\n`)
    if (this.json) await this.#printFailure({ error: errorDocument(failure), ...extra })
    return failure.exitCode
  }

  async #printFailure(document: unknown): Promise<void> {
    try {
      await this.io.out(`${JSON.stringify(document)}\n`)
    } catch (error) {
      // Stdout may not be writable. Ignore the write failure, because the command's error is already on stderr.
      if (!(error instanceof WeirError)) throw error
    }
  }
}

interface CommandFailure {
  readonly code: string
  readonly message: string
  readonly hint: string | undefined
  readonly exitCode: ExitCode
}

export function errorDocument({
  code,
  message,
  hint
}: Omit<CommandFailure, 'exitCode'>): Readonly<Record<string, string>> {
  return hint === undefined ? { code, message } : { code, message, hint }
}

const UNREACHABLE_ERRORS: ReadonlySet<string> = new Set<ErrorName>(['REQUEST_TIMED_OUT', 'NETWORK_EXCEPTION'])

/** Maps an expected error to its message and exit code. Rethrows any other error so that its stack is printed. */
export function toCommandFailure(error: unknown): CommandFailure {
  if (error instanceof WeirError) {
    const exitCode = UNREACHABLE_ERRORS.has(error.name) ? EXIT.unreachable : EXIT.failure
    const hint = error.hint?.replace('increase timeoutMs', 'increase --timeout') ?? registryHint(error.message)
    return { code: error.name, message: error.message, hint, exitCode }
  }
  if (error instanceof UsageError) {
    return { code: 'USAGE', message: error.message, hint: error.hint, exitCode: EXIT.usage }
  }
  if (error instanceof NetworkError) {
    return { code: 'NETWORK_EXCEPTION', message: error.message, hint: undefined, exitCode: EXIT.unreachable }
  }
  if (error instanceof DiskError) {
    return { code: 'KAFKA_STORAGE_ERROR', message: error.message, hint: undefined, exitCode: EXIT.failure }
  }
  throw error
}

/**
 * Adapts an option parser for the Commander library. Commander then adds the name of the option to any usage error from
 * the parser.
 */
export function option<T>(parse: (text: string, previous: T | undefined) => T): (text: string, previous?: T) => T {
  return (text, previous) => {
    try {
      return parse(text, previous)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      throw new InvalidArgumentError(error.hint === undefined ? error.message : `${error.message} (${error.hint})`)
    }
  }
}
