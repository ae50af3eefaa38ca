// Implements `ProcessIo` for the real process. The SDK is loaded lazily, only by commands that connect to a cluster.

import { fstatSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline/promises'
import { isatty } from 'node:tty'

import { weirError } from '../lib/base/error-code.ts'
import { currentContext } from '../lib/os/contexts.ts'
import { tryRead } from '../lib/os/disk-error.ts'
import { writeError } from '../lib/os/error-output.ts'
import { onParentExit, PARENT_PIPE_VARIABLE } from '../lib/os/parent-pipe.ts'
import { onTerminationSignals, writeOut } from '../lib/os/process.ts'
import type { ProcessIo } from './command-run.ts'
import { diagnoseUnreachable } from './local/port-probes.ts'

const INTERRUPTED = 130

export function processIo(): ProcessIo {
  const isErrTerminal = isatty(2)
  return {
    out,
    isOutTerminal: isatty(1),
    note: writeError,
    canPrompt: isatty(0) && isErrTerminal,
    isErrTerminal,
    prompt,
    // Touch stdin only when a command reads it: an open pipe would keep the process alive.
    input: { [Symbol.asyncIterator]: () => (process.stdin as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]() },
    inputFile,
    loadSdk,
    connect: async (options) => (await loadSdk()).connect(options),
    context: currentContext,
    diagnoseUnreachable,
    onInterrupt: (stop, withParent) => {
      if (withParent !== undefined && PARENT_PIPE_VARIABLE in process.env)
        onParentExit(() => {
          stop('parent')
        })
      return onTerminationSignals(stop, () => {
        process.exit(INTERRUPTED)
      })
    },
    nowMs: () => performance.now(),
    sleep: (ms) =>
      new Promise((resolve) => {
        setTimeout(resolve, ms)
      })
  }
}

function loadSdk() {
  return import('../client/index.ts')
}

/** Writes to stdout. Rejects with WeirError if the write fails, for example because the disk is full. */
async function out(text: string | Uint8Array, mustBeRead?: 'mustBeRead'): Promise<void> {
  try {
    await writeOut(text, mustBeRead)
  } catch (error) {
    throw weirError('KAFKA_STORAGE_ERROR', `failed to write to stdout: ${(error as Error).message}`)
  }
}

/**
 * Returns stdin's read position if stdin is a regular file. Only Linux exposes the position of an inherited file
 * descriptor.
 */
function inputFile(): ReturnType<ProcessIo['inputFile']> {
  const info = tryRead(() => readFileSync('/proc/self/fdinfo/0', 'latin1'))
  if (info === undefined || !fstatSync(0).isFile()) return undefined
  const start = /^pos:\s*(\d+)$/m.exec(info)?.[1]
  return start === undefined ? undefined : { fd: 0, start: Number(start) }
}

async function prompt(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return await lines.question(question)
  } finally {
    lines.close()
  }
}
