// Lets a node detect that its parent process has exited. The node's stdin is a pipe to which the parent never writes.
// The kernel closes the pipe regardless of how the parent exits. A node of a temporary cluster removes the cluster's
// directory when the pipe closes.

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

const REMOVE_TRIES = 50
const REMOVE_PAUSE_MS = 20

/** Calls `run` when stdin closes. Does not keep this process alive. */
export function onParentExit(run: () => void): void {
  const { stdin } = process
  stdin.once('end', run)
  stdin.once('error', run)
  stdin.resume()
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
