// Tells whether a node that starts gets on: by its log lines about partition logs, and by how much it reads.

import { readFileSync } from 'node:fs'

import { errnoOf } from '../../os/disk-error.ts'

/** A node that has not got on for so long is given up, ms. */
export const STALL_MS = 30_000
const LOOK_EVERY_MS = 1_000
const MIB = 1024 * 1024
/** More than a node reads by loading its code, or from heartbeats and probes within STALL_MS. */
const READ_STEP_BYTES = 32 * MIB

export interface StartSigns {
  /** What this process has written to its log file. */
  log(): string
  /** All bytes that the process has read; 0 when the system does not say. */
  readBytes(): number
}

export class StartProgress {
  readonly #signs: StartSigns
  readonly #show: (text: string) => void
  #lookedMs: number
  #movedMs: number
  #opened = -1
  #readBytes = 0

  constructor(signs: StartSigns, nowMs: number, show: (text: string) => void) {
    this.#signs = signs
    this.#show = show
    this.#lookedMs = nowMs
    this.#movedMs = nowMs
  }

  /** May be called often. Shows what is new, once a second at most. */
  isStalled(nowMs: number): boolean {
    if (nowMs - this.#lookedMs < LOOK_EVERY_MS) return false
    this.#lookedMs = nowMs
    const news = this.#news()
    if (news !== undefined) {
      this.#movedMs = nowMs
      this.#show(news)
    }
    return nowMs - this.#movedMs >= STALL_MS
  }

  #news(): string | undefined {
    const line =
      this.#signs
        .log()
        .split('\n')
        .findLast((one) => one.includes('"msg":"opening partition logs"')) ?? ''
    const opened = Number(/"opened":(\d+)/.exec(line)?.[1] ?? -1)
    const readBytes = this.#signs.readBytes()
    const readsOn = readBytes - this.#readBytes >= READ_STEP_BYTES
    this.#readBytes = readsOn ? readBytes : this.#readBytes
    if (opened > this.#opened) {
      this.#opened = opened
      return `has opened ${opened} of ${/"total":(\d+)/.exec(line)?.[1] ?? 'its'} partition logs`
    }
    // The recovery of one large log may take long.
    return readsOn ? `has read ${Math.round(readBytes / MIB)} MiB` : undefined
  }
}

/** `logStart` is the size of `logFile` when the process began. */
export function signsOf(pid: number, logFile: string, logStart: number): StartSigns {
  let from = logStart
  return {
    log: () => {
      const bytes = readIfThere(logFile)
      // The file was rotated.
      if (bytes.length < from) from = 0
      return bytes.toString('utf8', from)
    },
    readBytes: () => Number(/^rchar: (\d+)/.exec(readIfThere(`/proc/${pid}/io`).toString())?.[1] ?? 0)
  }
}

function readIfThere(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return Buffer.alloc(0)
  }
}
