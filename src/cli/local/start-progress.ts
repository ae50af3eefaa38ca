// Detects whether a starting node is making progress. There are two signs of progress: the node logs "opening partition
// logs", or the number of bytes that it has read grows.

import { readFileSync } from 'node:fs'

import { tryRead } from '../../lib/os/disk-error.ts'

/** Startup fails if a node makes no progress for this long. */
export const STALL_MS = 30_000
const CHECK_INTERVAL_MS = 1_000
const MIB = 1024 * 1024
/**
 * The number of bytes that a node must read for its reading to count as progress. Loading code and receiving heartbeats
 * and probes add up to less than this within STALL_MS, so they cannot hide a stall.
 */
const READ_STEP_BYTES = 32 * MIB

export interface ProgressSignals {
  /** Returns everything that the node has written to its log file since it was last started. */
  log(): string
  /** Returns the total number of bytes that the process has read, or 0 if the system does not report it. */
  readBytes(): number
}

export class StartProgress {
  readonly #signals: ProgressSignals
  readonly #show: (text: string) => void
  #lastCheckMs: number
  #lastProgressMs: number
  #opened = -1
  #readBytes = 0

  constructor(signals: ProgressSignals, nowMs: number, show: (text: string) => void) {
    this.#signals = signals
    this.#show = show
    this.#lastCheckMs = nowMs
    this.#lastProgressMs = nowMs
  }

  /** True if the node has made no progress for STALL_MS. Checks and reports progress at most once per second. */
  isStalled(nowMs: number): boolean {
    if (nowMs - this.#lastCheckMs < CHECK_INTERVAL_MS) return false
    this.#lastCheckMs = nowMs
    const status = this.#pollProgress()
    if (status !== undefined) {
      this.#lastProgressMs = nowMs
      this.#show(status)
    }
    return nowMs - this.#lastProgressMs >= STALL_MS
  }

  #pollProgress(): string | undefined {
    const line =
      this.#signals
        .log()
        .split('\n')
        .findLast((one) => one.includes('"msg":"opening partition logs"')) ?? ''
    const opened = Number(/"opened":(\d+)/.exec(line)?.[1] ?? -1)
    const readBytes = this.#signals.readBytes()
    const hasReadMore = readBytes - this.#readBytes >= READ_STEP_BYTES
    this.#readBytes = hasReadMore ? readBytes : this.#readBytes
    if (opened > this.#opened) {
      this.#opened = opened
      return `has opened ${opened} of ${/"total":(\d+)/.exec(line)?.[1] ?? 'its'} partition logs`
    }
    // Recovering a single large log can take a long time, so reading also counts as progress.
    return hasReadMore ? `has read ${Math.round(readBytes / MIB)} MiB` : undefined
  }
}

/**
 * Returns functions that show whether a process is making progress. `logStart` is the size of `logFile` when the
 * process started.
 */
export function progressSignalsOf(pid: number, logFile: string, logStart: number): ProgressSignals {
  let from = logStart
  return {
    log: () => {
      const bytes = readIfExists(logFile)
      // A log file that has shrunk was rotated, so read it from the start.
      if (bytes.length < from) from = 0
      return bytes.toString('utf8', from)
    },
    readBytes: () => Number(/^rchar: (\d+)/.exec(readIfExists(`/proc/${pid}/io`).toString())?.[1] ?? 0)
  }
}

function readIfExists(path: string): Buffer {
  return tryRead(() => readFileSync(path)) ?? Buffer.alloc(0)
}
