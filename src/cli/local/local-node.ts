// A node of a local cluster, which runs as a child process that can be started, killed and restarted.

import { spawn, type ChildProcess, type IOType } from 'node:child_process'
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { get, type IncomingMessage, type RequestOptions } from 'node:http'
import { get as getSecurely } from 'node:https'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

import { deferred, noop, type Deferred } from '../../lib/base/async.ts'
import { weirError } from '../../lib/base/error-code.ts'
import { NODE_FLAGS } from '../../lib/node/flags.ts'
import { exitStatusOf, signalChild } from '../../lib/os/child-signals.ts'
import { LOG_FILE_VARIABLE } from '../../lib/os/error-output.ts'
import { PARENT_PIPE_VARIABLE } from '../../lib/os/parent-pipe.ts'
import { progressSignalsOf, STALL_MS, StartProgress } from './start-progress.ts'

const POLL_MS = 40
const PROBE_TIMEOUT_MS = 1_000
const TAIL_LINES = 8
const SEARCHED_LOG_BYTES = 1024 * 1024

export interface LocalNodeOptions {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** The addresses at which clients reach the listeners, as `host:port`. */
  readonly grpc: string
  readonly http: string
  /** The address at which this process reaches the HTTP listener. */
  readonly localHttp: string
  /** The Kafka listener address, or an empty string for a controller. */
  readonly kafka: string
  /** The address of the schema registry's REST API, or an empty string if the node has none. */
  readonly registry: string
  /** The directory that contains the node's data, config.json and log file. */
  readonly dir: string
  readonly env: Readonly<Record<string, string | undefined>>
  /** Returns the path of the CA certificate, or undefined if the node does not use TLS. */
  readonly ca: () => string | undefined
  /** Called with the exit code or signal when the process exits, unless `expectExit` was called first. */
  readonly onUnexpectedExit: (node: LocalNode, code: number | NodeJS.Signals) => void
}

export class LocalNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  readonly grpc: string
  readonly http: string
  readonly kafka: string
  readonly registry: string
  readonly dir: string
  readonly configFile: string
  readonly logFile: string
  /** The package directory of the release that the next `start` runs, or undefined for this release. */
  release: string | undefined
  readonly #options: LocalNodeOptions
  #child: ChildProcess | undefined
  #exited: Deferred<number | NodeJS.Signals> | undefined
  #isExitExpected = false
  /** The size of the log file when the most recent process was started. */
  #logStart = 0

  constructor(nodeOptions: LocalNodeOptions) {
    this.kind = nodeOptions.kind
    this.id = nodeOptions.id
    this.grpc = nodeOptions.grpc
    this.http = nodeOptions.http
    this.kafka = nodeOptions.kafka
    this.registry = nodeOptions.registry
    this.dir = nodeOptions.dir
    this.configFile = join(nodeOptions.dir, 'config.json')
    this.logFile = join(nodeOptions.dir, 'log')
    this.#options = nodeOptions
  }

  get name(): string {
    return `${this.kind} ${this.id}`
  }
  get alive(): boolean {
    return this.#child !== undefined
  }
  /** The pid of the most recent process, even if it has exited, or -1 before the first start. */
  #pid = -1
  get pid(): number {
    return this.#pid
  }

  /** Resolves with the exit code or signal of the most recently started process. */
  get exited(): Promise<number | NodeJS.Signals> {
    return this.#exited?.promise ?? Promise.reject(new Error(`${this.name} was never started`))
  }

  /** Starts the process if it is not running. Wait for `ready` before using the node. */
  start(): Promise<void> {
    if (this.#child !== undefined) return Promise.resolve()
    const log = openSync(this.logFile, 'a')
    this.#logStart = fstatSync(log).size
    // The child is detached so that Ctrl-C reaches only the parent, which stops the nodes in order.
    const child = spawnNode(this.kind, {
      release: this.release,
      args: ['--config', this.configFile],
      outputs: [log, log],
      detached: true,
      env: { ...this.#options.env, [LOG_FILE_VARIABLE]: this.logFile }
    })
    closeSync(log)
    const exited = deferred<number | NodeJS.Signals>()
    this.#child = child
    this.#exited = exited
    this.#pid = child.pid ?? -1
    this.#isExitExpected = false
    return new Promise((resolve, reject) => {
      child.once('spawn', resolve)
      child.once('error', (error) => {
        this.#child = undefined
        exited.resolve(-1)
        reject(weirError('UNKNOWN_SERVER_ERROR', `failed to start ${this.name}: ${error.message}`))
      })
      child.once('exit', (code, signal) => {
        this.#child = undefined
        const status = exitStatusOf(code, signal)
        exited.resolve(status)
        if (!this.#isExitExpected) this.#options.onUnexpectedExit(this, status)
      })
    })
  }

  /** Sends a signal if the process is running. A suspended process handles SIGTERM only after SIGCONT. */
  kill(signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): void {
    if (this.#child !== undefined) signalChild(this.#child, signal)
  }

  /** Marks the next exit as expected, so that `onUnexpectedExit` is not called. */
  expectExit(): void {
    this.#isExitExpected = true
  }

  /**
   * Resolves when the node is ready. A broker is ready when it is active, and a controller is ready when it knows the
   * Raft leader. Rejects if the process exits first or makes no progress for 30 s. `onProgress` receives status
   * messages for the user.
   */
  async ready(onProgress: (text: string) => void = noop): Promise<void> {
    const progress = new StartProgress(
      progressSignalsOf(this.#pid, this.logFile, this.#logStart),
      performance.now(),
      (text) => {
        onProgress(`${this.name} ${text}`)
      }
    )
    while (!(await isHealthy(this.#options.localHttp, this.#options.ca()))) {
      if (!this.alive) {
        throw weirError(
          'BROKER_NOT_AVAILABLE',
          `${this.name} exited (${String(await this.exited)}) before it was ready`,
          this.tail()
        )
      }
      if (progress.isStalled(performance.now())) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `${this.name} is not ready and has made no progress for ${STALL_MS} ms`,
          this.tail()
        )
      }
      await delay(POLL_MS)
    }
  }

  /** Returns the last lines of the node's log file, for use in an error message. */
  tail(): string {
    const lines = readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-TAIL_LINES)
    return [`last lines of ${this.logFile}:`, ...lines.map((line) => `  ${line}`)].join('\n')
  }

  /** Searches the end of the log since the node's last start. The node's directory may have been deleted. */
  hasLogged(text: string): boolean {
    if (!existsSync(this.logFile)) return false
    const log = openSync(this.logFile, 'r')
    try {
      const end = Buffer.alloc(SEARCHED_LOG_BYTES)
      readSync(log, end, 0, end.length, Math.max(this.#logStart, fstatSync(log).size - end.length))
      return end.includes(text)
    } finally {
      closeSync(log)
    }
  }
}

interface SpawnNodeOptions {
  readonly release?: string | undefined
  readonly args?: readonly string[]
  /** The descriptors after stdin. */
  readonly outputs: readonly (IOType | 'ipc' | number)[]
  readonly detached?: boolean
  readonly env: LocalNodeOptions['env']
}

/** Starts a node whose stdin is a parent pipe. When this process exits, the pipe closes and the node exits too. */
export function spawnNode(kind: LocalNode['kind'], options: SpawnNodeOptions): ChildProcess {
  const { args = [], detached = false, env, outputs, release } = options
  const child = spawn(process.execPath, [...NODE_FLAGS, entryOf(kind, release), ...args], {
    stdio: ['pipe', ...outputs],
    detached,
    windowsHide: true,
    env: { ...env, [PARENT_PIPE_VARIABLE]: '1' }
  })
  // Ignore EPIPE from a process that has already exited.
  child.stdin?.on('error', noop)
  return child
}

/** Returns the path of a node's compiled entry point in the package directory `release`, by default in this package. */
export function entryOf(kind: 'controller' | 'broker', release?: string): string {
  if (release !== undefined) return join(release, 'dist', kind, 'main.js')
  return fileURLToPath(new URL(`../../../${kind}/main.js`, import.meta.url))
}

function isHealthy(http: string, ca: string | undefined): Promise<boolean> {
  return new Promise((resolve) => {
    const options: RequestOptions = { timeout: PROBE_TIMEOUT_MS }
    const onResponse = (response: IncomingMessage) => {
      response.resume()
      resolve(response.statusCode === 200)
    }
    const request =
      ca === undefined
        ? get(`http://${http}/health`, options, onResponse)
        : getSecurely(`https://${http}/health`, { ...options, ca: readFileSync(ca) }, onResponse)
    request.once('timeout', () => {
      request.destroy()
    })
    // A refused or reset connection means that the node is not serving yet.
    request.once('error', () => {
      resolve(false)
    })
  })
}
