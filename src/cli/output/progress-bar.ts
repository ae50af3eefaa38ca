// Shows progress on stderr. A terminal gets a progress bar, and any other output gets one line every few seconds.

import type { SingleBar } from 'cli-progress'

import { printable } from '../../lib/base/printable.ts'

const LINE_EVERY_MS = 5_000
const BAR_EVERY_MS = 100

export interface ProgressDisplay {
  /** Reports that `done` units are complete. Output is rate-limited, so this can be called for every record. */
  update(done: number, detail?: string): void
  stop(): void
}

export interface ProgressOptions {
  /** The total number of units. If undefined, progress is printed as lines instead of a bar. */
  readonly total: number | undefined
  readonly what: string
  /** Formats an amount of work for display. */
  readonly show: (done: number) => string
  readonly terminal: boolean
  readonly nowMs: () => number
  readonly write: (text: string) => void
}

export async function startProgress(options: ProgressOptions): Promise<ProgressDisplay> {
  if (!options.terminal || options.total === undefined) return new LineProgress(options)
  const {
    default: { SingleBar }
  } = await import('cli-progress')
  // The progress bar writes cursor control sequences, so its output is not escaped as a whole. Only its labels are
  // escaped.
  const bar = new SingleBar({
    format: `${printable(options.what)} {bar} {percentage}% {shown} {detail}`,
    hideCursor: false,
    // Cuts long lines. The default turns off the terminal's line wrapping, which stays off after Ctrl-C.
    linewrap: true,
    clearOnComplete: true,
    stopOnComplete: false,
    noTTYOutput: false,
    barsize: 30,
    stream: process.stderr
  })
  bar.start(options.total, 0, { shown: options.show(0), detail: '' })
  return new TerminalProgress(bar, options)
}

class TerminalProgress implements ProgressDisplay {
  readonly #bar: SingleBar
  readonly #options: ProgressOptions
  #nextMs = 0

  constructor(bar: SingleBar, options: ProgressOptions) {
    this.#bar = bar
    this.#options = options
  }

  update(done: number, detail = ''): void {
    const now = this.#options.nowMs()
    if (now < this.#nextMs) return
    this.#nextMs = now + BAR_EVERY_MS
    this.#bar.update(done, { shown: this.#options.show(done), detail: printable(detail) })
  }

  stop(): void {
    this.#bar.stop()
  }
}

class LineProgress implements ProgressDisplay {
  readonly #options: ProgressOptions
  #nextMs: number

  constructor(options: ProgressOptions) {
    this.#options = options
    this.#nextMs = options.nowMs() + LINE_EVERY_MS
  }

  update(done: number, detail = ''): void {
    const { nowMs, show, total, what, write } = this.#options
    const now = nowMs()
    if (now < this.#nextMs) return
    this.#nextMs = now + LINE_EVERY_MS
    const of = total === undefined ? '' : ` of ${show(total)}`
    write(`${what}: ${show(done)}${of}${detail === '' ? '' : ` ${detail}`}\n`)
  }

  stop(): void {
    /* Printed lines need no cleanup. */
  }
}

export { bytesText } from '../../lib/base/quantities.ts'
