// Writes to stderr without blocking or crashing the process, even with a slow reader, a full volume or a closed
// terminal.

import * as fs from 'node:fs'
import { isatty } from 'node:tty'

import { printableLines } from '../base/printable.ts'
import { errnoOf, tryRead } from './disk-error.ts'
import { LineWriter, type LossReport, type WriteNow } from './line-writer.ts'

const STDERR = 2
/** How long the process waits at exit for buffered lines to be written. */
const EXIT_WAIT_MS = 1_000

/**
 * The name of an environment variable. A parent process that redirects stderr to a file sets this variable to the
 * file's path. No other process may write to the file.
 *
 * The file is rotated when its size reaches LOG_FILE_BYTES. The number of rotated files is limited to LOG_FILES_KEPT,
 * and the newest has the suffix `.1`.
 */
export const LOG_FILE_VARIABLE = 'WEIR_LOG_FILE'
export const LOG_FILE_BYTES = 4 * 1024 * 1024
const LOG_FILES_KEPT = 3

let output: LineWriter | undefined

function errorOutput(): LineWriter {
  if (output !== undefined) return output
  const opened = new LineWriter(writeNowTo(process.env[LOG_FILE_VARIABLE]), {
    lost: () => {
      // Dropped lines are reported when writes succeed again.
    },
    recovered: (lines) => {
      opened.write(`dropped ${lines} lines that could not be written\n`)
    }
  })
  process.once('exit', () => {
    opened.finish(EXIT_WAIT_MS)
  })
  output = opened
  return opened
}

/** Writes to stderr, or buffers the text if the write would block. Escapes control characters. */
export function writeError(text: string): void {
  errorOutput().write(printableLines(text))
}

/** Sets the function to notify when lines have been dropped. By default, a notice is written to stderr. */
export function reportLostLines(report: LossReport): void {
  errorOutput().reportTo(report)
}

/** Resolves when all buffered output has been written, or when writing fails for a reason other than a slow reader. */
export function whenStderrFlushed(): Promise<void> {
  return output?.whenFlushed() ?? Promise.resolve()
}

function writeNowTo(logFile: string | undefined): WriteNow {
  if (process.platform === 'win32' && isatty(STDERR)) return writeToConsole
  const stderr = fs.fstatSync(STDERR)
  if (!stderr.isFile()) {
    const fd = openNonBlocking()
    return (bytes) => fs.writeSync(fd, bytes)
  }
  const named = logFile === undefined ? undefined : fs.statSync(logFile, { throwIfNoEntry: false })
  if (logFile === undefined || named?.ino !== stderr.ino || named.dev !== stderr.dev) {
    return (bytes) => fs.writeSync(STDERR, bytes)
  }
  let fileBytes = stderr.size
  return (bytes) => {
    if (fileBytes > 0 && fileBytes + bytes.length > LOG_FILE_BYTES) {
      rotate(logFile)
      // Windows cannot truncate through a descriptor that was opened for appending.
      if (process.platform === 'win32') fs.writeFileSync(logFile, '')
      else fs.ftruncateSync(STDERR)
      fileBytes = 0
    }
    const written = fs.writeSync(STDERR, bytes)
    fileBytes += written
    return written
  }
}

/** A Windows console shows raw bytes in its own code page. The stream converts them from UTF-8, synchronously. */
function writeToConsole(bytes: Uint8Array): number {
  process.stderr.write(bytes)
  return bytes.length
}

/**
 * Returns a non-blocking descriptor for stderr, on which writes fail with EAGAIN instead of blocking. This function
 * reopens stderr to avoid changing the mode of the original descriptor. A socket cannot be reopened, so in that case
 * the descriptor of `process.stderr` is used. Node.js puts that socket in non-blocking mode, which also affects other
 * processes that share it.
 */
function openNonBlocking(): number {
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = fs.constants
  return tryRead(() => fs.openSync(`/proc/self/fd/${STDERR}`, O_WRONLY | O_NONBLOCK | O_NOCTTY)) ?? process.stderr.fd
}

/**
 * Rotates the log files. The current file is copied rather than renamed, because V8 writes its crash message to the
 * open descriptor. If the process is killed right after the copy, the next startup copies the file again.
 */
function rotate(path: string): void {
  try {
    for (let age = LOG_FILES_KEPT; age > 1; age--) {
      if (fs.existsSync(`${path}.${age - 1}`)) fs.renameSync(`${path}.${age - 1}`, `${path}.${age}`)
    }
    fs.copyFileSync(path, `${path}.1`)
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    // Give up on the copy and remove it. A volume that is too full for the copy may still have space for new log lines.
    fs.rmSync(`${path}.1`, { force: true })
  }
}
