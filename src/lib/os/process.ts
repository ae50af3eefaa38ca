// Handles the signals, exit codes, crashes, environment and standard output of this process.

import { fstatSync, writeFileSync } from 'node:fs'

import { isError } from '../base/realms.ts'
import { noop } from '../base/async.ts'
import type { Logger, Ports } from '../ports.ts'
import { errnoOf } from './disk-error.ts'

export const EXIT = {
  ok: 0,
  /** The operation failed, or a second signal interrupted the shutdown. */
  failed: 1,
  /** The arguments or the configuration are invalid, and nothing was started. */
  usage: 2,
  /** A fatal error occurred. The supervisor should restart the process. */
  crashed: 70
} as const

export type NodeExitCode = (typeof EXIT)[keyof typeof EXIT]

export function exit(code: NodeExitCode): never {
  process.exit(code)
}

/** Sets the code with which the process exits once the event loop is empty. */
export function setExitCode(code: NodeExitCode): void {
  process.exitCode = code
}

/**
 * The signals that stop the process: SIGINT from Ctrl-C, SIGTERM from a supervisor, SIGHUP from a closed terminal, and
 * on Windows SIGBREAK from Ctrl-Break or a service wrapper.
 */
export const TERMINATION_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'] as const

/** For a helper process. A signal to the whole process group must not stop it while its parent is shutting down. */
export function ignoreTerminationSignals(): void {
  for (const signal of TERMINATION_SIGNALS) process.on(signal, noop)
}

/**
 * Calls `first` for the first termination signal and `again` for each later one. SIGHUP never triggers `again`, because
 * both the shell and the kernel send it when a terminal closes. Returns a function that removes the handlers.
 */
export function onTerminationSignals(first: (signal: string) => void, again: (signal: string) => void): () => void {
  let isTerminating = false
  const received = (signal: NodeJS.Signals) => {
    if (!isTerminating) {
      isTerminating = true
      first(signal)
    } else if (signal !== 'SIGHUP') {
      again(signal)
    }
  }
  for (const signal of TERMINATION_SIGNALS) process.on(signal, received)
  return () => {
    for (const signal of TERMINATION_SIGNALS) process.off(signal, received)
  }
}

/**
 * On the first termination signal, calls `drain` and exits with code 0 when it resolves. A rejection is handled by the
 * crash policy. On the second signal, calls `now` and exits immediately with code 1. Returns a function that removes
 * the handlers.
 */
export function onSignals(actions: {
  readonly drain: (signal: string) => Promise<void>
  readonly now?: (signal: string) => void
  /** If true, only the first signal has an effect. */
  readonly ignoresRepeats?: boolean
}): () => void {
  return onTerminationSignals(
    (signal) => {
      void actions.drain(signal).then(() => exit(EXIT.ok))
    },
    (signal) => {
      if (actions.ignoresRepeats === true) return
      actions.now?.(signal)
      exit(EXIT.failed)
    }
  )
}

/** Logs any uncaught error and exits with code 70, because the state of a log or of Raft may be inconsistent. */
export function installCrashPolicy(logger: Logger): void {
  process.on('uncaughtException', (error: unknown) => {
    crash(logger, 'uncaught exception', error)
  })
  process.on('unhandledRejection', (error: unknown) => {
    crash(logger, 'unhandled rejection', error)
  })
}

/** Routes Node.js warnings to the logger. By default they are written to stderr, which can block the process. */
export function logWarnings(logger: Logger): void {
  process.removeAllListeners('warning')
  process.on('warning', (warning) => {
    logger.warn('Node.js warning', { warning: String(warning) })
  })
}

/**
 * Returns the production `die` port, which logs the reason and exits with code 70. error-output.ts flushes the log at
 * exit.
 */
export function dieWith(logger: Logger): Ports['die'] {
  return (reason, cause) => {
    crash(logger, reason, cause)
  }
}

function crash(logger: Logger, reason: string, cause: unknown): never {
  try {
    logger.error('fatal error, exiting', { reason, ...describe(cause) })
  } finally {
    exit(EXIT.crashed)
  }
}

function describe(cause: unknown): Readonly<Record<string, string>> {
  if (cause === undefined) return {}
  if (!isError(cause)) return { error: String(cause) }
  const because = isError(cause.cause) ? { because: cause.cause.stack ?? cause.cause.message } : {}
  return { error: cause.message, stack: cause.stack ?? '', ...because }
}

export function readEnv(): Readonly<Record<string, string | undefined>> {
  return { ...process.env }
}

/** Returns the command-line arguments that follow the program name. */
export function readArguments(): readonly string[] {
  return process.argv.slice(2)
}

/**
 * Writes `text` to stdout and resolves when it has been written. Exits silently if the reader (as with `| head`) or the
 * terminal has closed, unless `mustBeRead` is passed.
 */
export function writeOut(text: string | Uint8Array, mustBeRead?: 'mustBeRead'): Promise<void> {
  return new Promise((resolve, reject) => {
    // `process.stdout` ignores a partial write to a file, so a full disk would truncate the output without an error.
    if (fstatSync(process.stdout.fd).isFile()) {
      writeFileSync(process.stdout.fd, text)
      resolve()
      return
    }
    const failed = (error: Error) => {
      const code = errnoOf(error)
      const isClosed = code === 'EPIPE' || (code === 'EIO' && process.stdout.isTTY)
      if (isClosed && mustBeRead === undefined) exit(EXIT.ok)
      reject(error)
    }
    process.stdout.once('error', failed)
    process.stdout.write(text, (error) => {
      // The 'error' event follows this callback and is handled above.
      if (error !== null && error !== undefined) return
      process.stdout.off('error', failed)
      resolve()
    })
  })
}
