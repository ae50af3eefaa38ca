// Runs a Node.js program as a child process, and exchanges messages with it.

import { fork, type ForkOptions, type SpawnOptions } from 'node:child_process'
import { readdirSync } from 'node:fs'
import type { Socket } from 'node:net'

import { noop } from '../base/async.ts'
import { tryRead } from './disk-error.ts'
import { lowerPriority } from './priority.ts'
import { ignoreTerminationSignals } from './process.ts'

/** How much of the child's stderr is kept to explain its exit. */
const OUTPUT_CHARS_MAX = 2_000
const THREADS = '/proc/self/task'

export interface ChildProgram<Out> {
  readonly pid: number | undefined
  /**
   * Sends a structured clone of `message`, which is dropped if the child has exited. The child gets a duplicate of
   * `socket`, so the caller must still destroy its own.
   */
  send(message: Out, socket?: Socket): void
  /** Kills the child. `exit` is still called. */
  kill(): void
}

export interface ChildEvents<In> {
  message(message: In): void
  /** Called once, also if the child could not be started. `output` is the end of its stderr. */
  exit(reason: string, output: string): void
}

/** The program should exit on the `disconnect` event of `process`, so that it never outlives this process. */
export function startChildProgram<Out extends object, In>(
  program: URL,
  flags: readonly string[],
  events: ChildEvents<In>
): ChildProgram<Out> {
  // `fork` passes its options to `spawn`. Without `windowsHide`, the child of a detached node would open a window.
  const options: ForkOptions & SpawnOptions = {
    execArgv: [...flags],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    windowsHide: true
  }
  const child = fork(program, options)
  let output = ''
  let hasExited = false
  const exit = (reason: string) => {
    if (hasExited) return
    hasExited = true
    events.exit(reason, output)
  }
  child.stderr?.on('data', (bytes: Buffer) => {
    output = (output + bytes.toString()).slice(-OUTPUT_CHARS_MAX)
  })
  child.on('message', (message) => {
    events.message(message as In)
  })
  child.on('error', (error) => {
    child.kill('SIGKILL')
    exit(error.message)
  })
  child.on('close', (code, signal) => {
    exit(signal ?? `exit code ${code}`)
  })
  return {
    pid: child.pid,
    send: (message, socket) => {
      if (child.pid !== undefined && child.connected) child.send(message, socket, { keepOpen: true }, noop)
    },
    kill: () => {
      child.kill('SIGKILL')
    }
  }
}

interface ParentEvents {
  message(message: unknown, socket: Socket | undefined): void
  unhandledRejection(error: unknown): void
}

/** The child's end of `startChildProgram`. The process exits when its parent does. */
export function serveParent(title: string, events: ParentEvents): void {
  process.title = title
  process.on('message', (message, socket) => {
    events.message(message, socket as Socket | undefined)
  })
  process.on('unhandledRejection', (error) => {
    events.unhandledRejection(error)
  })
  process.on('disconnect', () => {
    process.exit()
  })
  ignoreTerminationSignals()
}

export function sendToParent(message: object): void {
  if (process.connected) process.send?.(message)
}

/**
 * Lowers the CPU priority of this process. A child calls this once it has loaded its code, which would otherwise take
 * many seconds on a busy machine.
 */
export function lowerProcessPriority(): void {
  // On Linux, each thread has its own priority, which new threads inherit.
  const threads = tryRead(() => readdirSync(THREADS).map(Number)) ?? []
  for (const id of [0, ...threads]) lowerPriority(id)
}
