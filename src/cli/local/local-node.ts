// One node of a local cluster: a child process that can be started, killed and started again.

import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import { get, type IncomingMessage, type RequestOptions } from 'node:http'
import { get as getSecurely } from 'node:https'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { deferred, noop, type Deferred } from '../../base/async.ts'
import { weirError } from '../../base/error-code.ts'
import { NODE_FLAGS } from '../../node/flags.ts'
import { LOG_FILE_VARIABLE } from '../../os/error-output.ts'
import { PARENT_PIPE_VARIABLE } from '../../os/parent-pipe.ts'
import { signsOf, STALL_MS, StartProgress } from './start-progress.ts'

const POLL_MS = 40
const PROBE_TIMEOUT_MS = 1_000
const TAIL_LINES = 8

export interface NodePlace {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** Addresses, host:port. */
  readonly grpc: string
  readonly http: string
  /** Empty = none. */
  readonly kafka: string
  /** Directory of the node's data, config.json and log. */
  readonly dir: string
  readonly env: Readonly<Record<string, string | undefined>>
  /** File with the authority of its certificate, when it has one. */
  readonly ca: () => string | undefined
  /** Called when the process ended unexpectedly, with its exit code or signal; not after `expectEnd`. */
  readonly onDeath: (node: LocalNode, code: number | NodeJS.Signals) => void
}

export class LocalNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  readonly grpc: string
  readonly http: string
  readonly kafka: string
  readonly dir: string
  readonly configFile: string
  readonly logFile: string
  readonly #place: NodePlace
  #child: ChildProcess | undefined
  #exited: Deferred<number | NodeJS.Signals> | undefined
  #endExpected = false
  /** Size of the log file when the latest process began. */
  #logStart = 0

  constructor(place: NodePlace) {
    this.kind = place.kind
    this.id = place.id
    this.grpc = place.grpc
    this.http = place.http
    this.kafka = place.kafka
    this.dir = place.dir
    this.configFile = join(place.dir, 'config.json')
    this.logFile = join(place.dir, 'log')
    this.#place = place
  }

  get name(): string {
    return `${this.kind} ${this.id}`
  }
  get alive(): boolean {
    return this.#child !== undefined
  }
  /** Process id of the latest process, even when it has ended; -1 before the first start. */
  #pid = -1
  get pid(): number {
    return this.#pid
  }

  /** Resolves with the exit code or signal of the running process or, when none runs, of the last one. */
  get exited(): Promise<number | NodeJS.Signals> {
    return this.#exited?.promise ?? Promise.reject(new Error(`${this.name} was never started`))
  }

  /** Starts the process unless it runs. Wait for `ready` before using the node. */
  start(): Promise<void> {
    if (this.#child !== undefined) return Promise.resolve()
    const log = openSync(this.logFile, 'a')
    this.#logStart = fstatSync(log).size
    // Detached, so that Ctrl-C on the terminal reaches only the parent, which stops the nodes in order. Stdin is a pipe
    // without data: it ends when the parent does, and the node ends with it.
    const child = spawn(process.execPath, [...NODE_FLAGS, entryOf(this.kind), '--config', this.configFile], {
      stdio: ['pipe', log, log],
      detached: true,
      env: { ...this.#place.env, [PARENT_PIPE_VARIABLE]: '1', [LOG_FILE_VARIABLE]: this.logFile }
    })
    closeSync(log)
    // The 'exit' event below reports the end.
    child.stdin?.on('error', () => {
      /* a pipe to a dead process */
    })
    const exited = deferred<number | NodeJS.Signals>()
    this.#child = child
    this.#exited = exited
    this.#pid = child.pid ?? -1
    this.#endExpected = false
    return new Promise((resolve, reject) => {
      child.once('spawn', resolve)
      child.once('error', (error) => {
        this.#child = undefined
        exited.resolve(-1)
        reject(weirError('UNKNOWN_SERVER_ERROR', `${this.name} cannot be started: ${error.message}`))
      })
      child.once('exit', (code, signal) => {
        this.#child = undefined
        const how = code ?? signal ?? -1
        exited.resolve(how)
        if (!this.#endExpected) this.#place.onDeath(this, how)
      })
    })
  }

  /** Does nothing without a process. SIGKILL ends a stopped process at once, SIGTERM only after SIGCONT. */
  kill(signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): void {
    this.#child?.kill(signal)
  }

  /** Suppresses `onDeath` for the current process. */
  expectEnd(): void {
    this.#endExpected = true
  }

  /**
   * Resolves when a broker is active, or a controller knows the leader. Rejects when the process ends before that, or
   * makes no progress for 30 s. `onProgress` gets lines for people.
   */
  async ready(onProgress: (text: string) => void = noop): Promise<void> {
    const progress = new StartProgress(signsOf(this.#pid, this.logFile, this.#logStart), performance.now(), (text) => {
      onProgress(`${this.name} ${text}`)
    })
    while (!(await isHealthy(this.http, this.#place.ca()))) {
      if (!this.alive) {
        throw weirError(
          'BROKER_NOT_AVAILABLE',
          `${this.name} ended (${String(await this.exited)}) before it was ready`,
          this.tail()
        )
      }
      if (progress.isStalled(performance.now())) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `${this.name} is not ready, and has made no progress for ${STALL_MS} ms`,
          this.tail()
        )
      }
      await new Promise((resolve) => {
        setTimeout(resolve, POLL_MS)
      })
    }
  }

  /** The last lines of its log, for people. */
  tail(): string {
    const lines = readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-TAIL_LINES)
    return [`the end of ${this.logFile}:`, ...lines.map((line) => `  ${line}`)].join('\n')
  }
}

/** The compiled entry point beside this very file. */
function entryOf(kind: 'controller' | 'broker'): string {
  return fileURLToPath(new URL(`../../../${kind}/main.js`, import.meta.url))
}

function isHealthy(http: string, ca: string | undefined): Promise<boolean> {
  return new Promise((resolve) => {
    const options: RequestOptions = { timeout: PROBE_TIMEOUT_MS }
    const answered = (response: IncomingMessage) => {
      response.resume()
      resolve(response.statusCode === 200)
    }
    const request =
      ca === undefined
        ? get(`http://${http}/health`, options, answered)
        : getSecurely(`https://${http}/health`, { ...options, ca: readFileSync(ca) }, answered)
    request.once('timeout', () => {
      request.destroy()
    })
    // Connection refused or broken: it does not serve yet.
    request.once('error', () => {
      resolve(false)
    })
  })
}
