// Writes to stderr without ever blocking or ending this process: not for a slow reader, a full volume or a closed
// terminal.

import * as fs from 'node:fs'

import { printableLines } from '../base/printable.ts'
import { errnoOf } from './disk-error.ts'
import { LineWriter, type LossReport, type WriteNow } from './line-writer.ts'

const STDERR = 2
/** How long the process may wait at its exit for the last lines to be written. */
const EXIT_WAIT_MS = 1_000

/**
 * Set by a parent that redirects stderr to this file, to which nothing else writes. The file is rotated at
 * LOG_FILE_BYTES; LOG_FILES_KEPT older files are kept beside it, `log.1` being the newest.
 */
export const LOG_FILE_VARIABLE = 'WEIR_LOG_FILE'
export const LOG_FILE_BYTES = 4 * 1024 * 1024
const LOG_FILES_KEPT = 3

let output: LineWriter | undefined

function errorOutput(): LineWriter {
  if (output !== undefined) return output
  const opened = new LineWriter(writeNowTo(process.env[LOG_FILE_VARIABLE]), {
    lost: () => {
      /* reported once writing works again */
    },
    recovered: (lines) => {
      opened.write(`${lines} lines could not be written here\n`)
    }
  })
  process.once('exit', () => {
    opened.finish(EXIT_WAIT_MS)
  })
  output = opened
  return opened
}

/** Writes to stderr, at once when that does not block, otherwise later. Escapes control characters. */
export function writeError(text: string): void {
  errorOutput().write(printableLines(text))
}

/** Reports lost lines to `report` instead of on stderr. */
export function reportLostLines(report: LossReport): void {
  errorOutput().reportTo(report)
}

/** Resolves when everything is written, or when the reader is not just slow but gone. */
export function whenErrorsTaken(): Promise<void> {
  return output?.whenTaken() ?? Promise.resolve()
}

function writeNowTo(logFile: string | undefined): WriteNow {
  const stderr = fs.fstatSync(STDERR)
  if (!stderr.isFile()) {
    const fd = withoutWaiting()
    return (bytes) => fs.writeSync(fd, bytes)
  }
  const named = logFile === undefined ? undefined : fs.statSync(logFile, { throwIfNoEntry: false })
  if (logFile === undefined || named?.ino !== stderr.ino || named.dev !== stderr.dev) {
    return (bytes) => fs.writeSync(STDERR, bytes)
  }
  let fileBytes = stderr.size
  return (bytes) => {
    if (fileBytes > 0 && fileBytes + bytes.length > LOG_FILE_BYTES) {
      keepOld(logFile)
      fs.ftruncateSync(STDERR)
      fileBytes = 0
    }
    const taken = fs.writeSync(STDERR, bytes)
    fileBytes += taken
    return taken
  }
}

/**
 * A non-blocking descriptor of stderr, on which a write fails with EAGAIN instead of waiting. Opening stderr again
 * gives a descriptor with its own mode. That is impossible for a socket: then Node's stream sets the mode, which other
 * processes with the same socket share.
 */
function withoutWaiting(): number {
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = fs.constants
  try {
    return fs.openSync(`/proc/self/fd/${STDERR}`, O_WRONLY | O_NONBLOCK | O_NOCTTY)
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return process.stderr.fd
  }
}

/**
 * Copies the log file instead of renaming it, because V8 writes its last message to the open file when it crashes. If
 * the process is killed after the copy, the next start copies the file again.
 */
function keepOld(path: string): void {
  try {
    for (let age = LOG_FILES_KEPT; age > 1; age--) {
      if (fs.existsSync(`${path}.${age - 1}`)) fs.renameSync(`${path}.${age - 1}`, `${path}.${age}`)
    }
    fs.copyFileSync(path, `${path}.1`)
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    // The volume may lack space for the old lines and still have some for new ones.
    fs.rmSync(`${path}.1`, { force: true })
  }
}
