// Lets a node detect that its parent process has exited. The node's stdin is a pipe, which the kernel closes regardless
// of how the parent exits. A node of a temporary cluster removes the cluster's directory when the pipe closes. The parent
// writes to the pipe only on Windows, in place of SIGTERM.

import { rmSync } from 'node:fs'

import { errnoOf } from './disk-error.ts'
import { blockFor } from './system.ts'

/** Set by a parent process that keeps the write end of the node's stdin open. */
export const PARENT_PIPE_VARIABLE = 'WEIR_PARENT_PIPE'

/**
 * The parent process passes the directory of a temporary cluster in this variable. The directory is removed when the
 * parent exits.
 */
export const EPHEMERAL_DIR_VARIABLE = 'WEIR_EPHEMERAL_DIR'

export const STOP_REQUEST = '\u0003'

/** STATUS_CONTROL_C_EXIT, the exit code of a Windows process that was interrupted and had no handler. */
export const CONTROL_C_EXIT = 0xc000_013a

const REMOVE_TRIES = 50
const REMOVE_PAUSE_MS = 20

/** Calls `run` when stdin closes, and handles a stop request like SIGTERM. Does not keep this process alive. */
export function onParentExit(run: () => void): void {
  const { stdin } = process
  stdin.once('end', run)
  stdin.once('error', run)
  stdin.on('data', (bytes: Buffer) => {
    if (process.platform !== 'win32' || !bytes.includes(STOP_REQUEST)) return
    if (!process.emit('SIGTERM', 'SIGTERM')) process.exit(CONTROL_C_EXIT)
  })
  // Pipes have `unref`, but the declared type of stdin does not.
  if ('unref' in stdin) stdin.unref()
}

/**
 * Removes `dir` synchronously, retrying because other exiting processes may still be writing to it. Failures are not
 * reported, because this process is about to exit.
 */
export function removeEphemeral(dir: string): void {
  for (let attempt = 0; attempt < REMOVE_TRIES; attempt++) {
    try {
      return rmSync(dir, { recursive: true, force: true })
    } catch (error) {
      if (errnoOf(error) === undefined) throw error
      blockFor(REMOVE_PAUSE_MS)
    }
  }
}
