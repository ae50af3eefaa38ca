// The Logger port over pino: one JSON object per line, written at once.

import { pino, stdTimeFunctions, type Logger as Pino } from 'pino'

import type { LogFields, Logger } from '../ports.ts'

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

export interface LoggerOptions {
  /** The least severe level that is written. */
  readonly level: LogLevel
  /** The field `name` of each line, which identifies the node. */
  readonly name?: string
  /** Gets whole lines with their newline. Must neither block nor throw. */
  readonly destination: { write(line: string): void }
}

/** Lines are `{"level":"info","time":"2026-01-31T12:00:00.000Z","name":…,…fields,"msg":"text"}`. */
export function createLogger(options: LoggerOptions): Logger {
  const lines = pino(
    {
      level: options.level,
      base: options.name === undefined ? null : { name: options.name },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) }
    },
    options.destination
  )
  return new PinoLogger(lines)
}

class PinoLogger implements Logger {
  readonly #pino: Pino

  constructor(lines: Pino) {
    this.#pino = lines
  }

  debug(text: string, fields?: LogFields): void {
    this.#pino.debug(fields, text)
  }
  info(text: string, fields?: LogFields): void {
    this.#pino.info(fields, text)
  }
  warn(text: string, fields?: LogFields): void {
    this.#pino.warn(fields, text)
  }
  error(text: string, fields?: LogFields): void {
    this.#pino.error(fields, text)
  }
  with(fields: LogFields): Logger {
    return new PinoLogger(this.#pino.child(fields))
  }
}
