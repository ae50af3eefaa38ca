// Implements the Logger port with pino. Writes one JSON object per line, without buffering and without secrets.

import { redactFields, redactText } from '../base/secrets.ts'
import type { LogFields, Logger } from '../ports.ts'
import { pino, stdTimeFunctions, type Pino } from './pino-package.ts'

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

export interface LoggerOptions {
  /** The minimum severity of the lines that are written. */
  readonly level: LogLevel
  /** The value of the `name` field in every line, which identifies the node. */
  readonly name?: string
  /** Receives complete lines, including the newline. Must not block or throw. */
  readonly destination: { write(line: string): void }
}

/** Creates a logger that writes `{"level":"info","time":"2026-01-31T12:00:00.000Z","name":…,…fields,"msg":"text"}`. */
export function createLogger(options: LoggerOptions): Logger {
  const lines = pino(
    {
      level: 'debug',
      base: options.name === undefined ? null : { name: options.name },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) }
    },
    options.destination
  )
  const rank = LOG_LEVELS.indexOf(options.level)
  return new PinoLogger(lines, { rank, initialRank: rank }, Infinity)
}

/** Indexes in LOG_LEVELS. */
interface Threshold {
  rank: number
  readonly initialRank: number
}

class PinoLogger implements Logger {
  readonly #pino: Pino
  /** The current level. It is shared, because pino's children do not follow their parent. */
  readonly #threshold: Threshold
  /** Lines of this rank or higher are written whatever the current level is. */
  readonly #alwaysRank: number

  constructor(lines: Pino, threshold: Threshold, alwaysRank: number) {
    this.#alwaysRank = alwaysRank
    this.#threshold = threshold
    this.#pino = lines
  }

  debug(text: string, fields?: LogFields): void {
    if (this.#isEnabled('debug')) this.#pino.debug(redactFields(fields), redactText(text))
  }
  info(text: string, fields?: LogFields): void {
    if (this.#isEnabled('info')) this.#pino.info(redactFields(fields), redactText(text))
  }
  warn(text: string, fields?: LogFields): void {
    if (this.#isEnabled('warn')) this.#pino.warn(redactFields(fields), redactText(text))
  }
  error(text: string, fields?: LogFields): void {
    if (this.#isEnabled('error')) this.#pino.error(redactFields(fields), redactText(text))
  }
  with(fields: LogFields): Logger {
    return new PinoLogger(this.#pino.child(redactFields(fields)), this.#threshold, this.#alwaysRank)
  }
  neverQuieter(): Logger {
    return new PinoLogger(this.#pino, this.#threshold, this.#threshold.initialRank)
  }
  setLevel(level: LogLevel): void {
    this.#threshold.rank = LOG_LEVELS.indexOf(level)
  }

  #isEnabled(level: LogLevel): boolean {
    return LOG_LEVELS.indexOf(level) >= Math.min(this.#threshold.rank, this.#alwaysRank)
  }
}
