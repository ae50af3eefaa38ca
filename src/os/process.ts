// Signals, exit codes, crash policy, environment and standard output of this process.

import type { Logger, Ports } from '../ports.ts'
import { errnoOf } from './disk-error.ts'

export const EXIT = {
  ok: 0,
  /** The operation failed, or a second signal interrupted the shutdown. */
  failed: 1,
  /** Wrong arguments or configuration; nothing was started. */
  usage: 2,
  /** An error this process must not survive; the supervisor should restart it. */
  crashed: 70
} as const

export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

export function exit(code: ExitCode): never {
  process.exit(code)
}

/** The code to exit with once nothing keeps the process alive. */
export function setExitCode(code: ExitCode): void {
  process.exitCode = code
}

/** Sent by Ctrl-C, a supervisor, and a terminal that is closed. */
const END_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * Calls `first` at the first signal that asks this process to end, and `again` at each later one. SIGHUP is never a
 * later one: when a terminal closes, shell and kernel both send it. Returns a function that stops listening.
 */
export function onEndSignals(first: (signal: string) => void, again: (signal: string) => void): () => void {
  let ending = false
  const received = (signal: NodeJS.Signals) => {
    if (!ending) {
      ending = true
      first(signal)
    } else if (signal !== 'SIGHUP') {
      again(signal)
    }
  }
  for (const signal of END_SIGNALS) process.on(signal, received)
  return () => {
    for (const signal of END_SIGNALS) process.off(signal, received)
  }
}

/**
 * The first signal calls `drain` and exits 0 when it resolves (a rejection is left to the crash policy). The second
 * calls `now`, if given, and exits 1 at once. Returns a function that stops listening.
 */
export function onSignals(actions: {
  readonly drain: (signal: string) => Promise<void>
  readonly now?: (signal: string) => void
}): () => void {
  return onEndSignals(
    (signal) => {
      void actions.drain(signal).then(() => exit(EXIT.ok))
    },
    (signal) => {
      actions.now?.(signal)
      exit(EXIT.failed)
    }
  )
}

/** Logs errors outside every error boundary and exits with code 70: the state of a log or of Raft may be damaged. */
export function installCrashPolicy(logger: Logger): void {
  process.on('uncaughtException', (error: unknown) => {
    crash(logger, 'uncaught exception', error)
  })
  process.on('unhandledRejection', (error: unknown) => {
    crash(logger, 'unhandled rejection', error)
  })
}

/** Logs the warnings of Node.js, which would otherwise write them to stderr and block until they are read. */
export function logWarnings(logger: Logger): void {
  process.removeAllListeners('warning')
  process.on('warning', (warning) => {
    logger.warn('Node.js warns', { warning: String(warning) })
  })
}

/**
 * The `die` port of a server: logs the reason and exits with code 70. error-output.ts writes the last lines at the
 * exit.
 */
export function dieWith(logger: Logger): Ports['die'] {
  return (reason, cause) => {
    crash(logger, reason, cause)
  }
}

function crash(logger: Logger, reason: string, cause: unknown): never {
  try {
    logger.error('this process must not go on', { reason, ...describe(cause) })
  } finally {
    exit(EXIT.crashed)
  }
}

function describe(cause: unknown): Readonly<Record<string, string>> {
  if (cause === undefined) return {}
  if (!(cause instanceof Error)) return { error: String(cause) }
  const because = cause.cause instanceof Error ? { because: cause.cause.stack ?? cause.cause.message } : {}
  return { error: cause.message, stack: cause.stack ?? '', ...because }
}

export function readEnv(): Readonly<Record<string, string | undefined>> {
  return { ...process.env }
}

/** The arguments after the name of the program. */
export function readArguments(): readonly string[] {
  return process.argv.slice(2)
}

/**
 * Resolves when `text` is written to stdout. Ends the process quietly when the reader (`| head`) or the terminal is
 * gone.
 */
export function writeOut(text: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const failed = (error: Error) => {
      const code = errnoOf(error)
      if (code === 'EPIPE' || (code === 'EIO' && process.stdout.isTTY)) exit(EXIT.ok)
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
