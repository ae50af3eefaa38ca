// Monitors one node during fuzzing. Checks that the node does not exit, log an internal error, exceed its memory limits
// or block its event loop.

import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

import { noop } from '../../../src/lib/base/async.ts'
import type { LocalNode } from '../../../src/cli/local/local-cluster.ts'
import type { Measurement } from './monitor/main.ts'

const MIB = 1024 * 1024
export const TURN_MS_MAX = 100
const RESPONSE_TIMEOUT_MS = 60_000

export interface MemoryLimits {
  readonly peakRssMib: number
  /** The limit on memory growth over the node's lifetime, measured after garbage collection. */
  readonly retainedMib: number
}

const MEMORY_LIMITS: MemoryLimits = { peakRssMib: 1024, retainedMib: 256 }

type NodeProcess = Pick<LocalNode, 'name' | 'dir' | 'logFile' | 'exited'>

export interface PropertyViolation {
  readonly property: 'exit' | 'internal error' | 'memory' | 'event loop' | 'service' | 'response'
  /** A key for grouping violations that probably have the same cause. If undefined, the request name is used. */
  readonly cause?: string
  readonly detail: string
}

export class WatchedNode {
  /** The CPU time of all threads at the last measurement. */
  cpuMs = 0
  longestTurnMs = 0
  peakRssMib = 0
  /** False if the event loop was continuously busy between the last two measurements. */
  hasIdled = true
  #idleMs = 0
  readonly #node: NodeProcess
  readonly #limits: MemoryLimits
  readonly #monitor: Socket
  #baselineBytes = 0
  #logBytes = 0
  #onMeasurement: (measurement: Measurement | undefined) => void = noop

  private constructor(node: NodeProcess, limits: MemoryLimits) {
    this.#node = node
    this.#limits = limits
    this.#monitor = connect(`${node.dir}.monitor`)
      .on('error', noop)
      .on('data', (bytes: Buffer) => {
        this.#onMeasurement(JSON.parse(bytes.toString()) as Measurement)
      })
      .on('close', () => {
        this.#onMeasurement(undefined)
      })
  }

  /** Starts watching a node. Resource use during the node's startup is ignored. */
  static async watch(node: NodeProcess, limits = MEMORY_LIMITS): Promise<WatchedNode> {
    const watched = new WatchedNode(node, limits)
    await once(watched.#monitor, 'connect')
    const first = await watched.#measure('collect')
    // Some kernels always report zero CPU time, which would make the event loop check pass vacuously.
    if (first?.cpuMs === 0) throw new Error(`cannot measure the CPU time of the main thread of ${node.name}`)
    watched.#baselineBytes = first?.usedBytes ?? 0
    return watched
  }

  /**
   * Returns the violations since the previous check. `collect` runs garbage collection first, to measure retained
   * memory.
   */
  async check(command: 'measure' | 'collect'): Promise<PropertyViolation[]> {
    const { name } = this.#node
    const measured = await this.#measure(command)
    if (measured === undefined) return [await this.#diagnoseUnresponsive()]
    const violations = this.#newLogLines()
      .filter((line) => /"(internal error|(console|schema registry) process exited)"/.test(line))
      .map(
        (line): PropertyViolation => ({ property: 'internal error', cause: causeIn(line), detail: `${name}: ${line}` })
      )
    const { processCpuMs: cpuMs, idleMs, longestTurnMs, peakRssBytes, usedBytes } = measured
    const peakRssMib = peakRssBytes / MIB
    const retainedMib = (usedBytes - this.#baselineBytes) / MIB
    if (longestTurnMs > TURN_MS_MAX) {
      violations.push({
        property: 'event loop',
        detail: `${name}: an event loop iteration took ${longestTurnMs.toFixed(0)} ms of CPU`
      })
    }
    if (peakRssMib > this.#limits.peakRssMib) {
      violations.push({ property: 'memory', detail: `${name}: RSS reached ${peakRssMib.toFixed(0)} MiB` })
    }
    if (command === 'collect' && retainedMib > this.#limits.retainedMib) {
      violations.push({ property: 'memory', cause: name, detail: `${name}: retains ${retainedMib.toFixed(0)} MiB` })
    }
    Object.assign(this, { cpuMs, longestTurnMs, peakRssMib, hasIdled: idleMs - this.#idleMs >= 1 })
    this.#idleMs = idleMs
    return violations
  }

  close(): void {
    this.#monitor.destroy()
  }

  /** Returns a measurement, or undefined if the node has exited or does not respond. */
  #measure(command: 'measure' | 'collect'): Promise<Measurement | undefined> {
    if (this.#monitor.destroyed) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      const timeout = setTimeout(() => {
        this.#monitor.destroy()
      }, RESPONSE_TIMEOUT_MS)
      this.#onMeasurement = (measurement) => {
        clearTimeout(timeout)
        resolve(measurement)
      }
      this.#monitor.write(command)
    })
  }

  async #diagnoseUnresponsive(): Promise<PropertyViolation> {
    const { exited, name } = this.#node
    const code = await Promise.race([exited, sleep(5_000, undefined, { ref: false })])
    if (code === undefined) return { property: 'service', detail: `${name} was blocked for ${RESPONSE_TIMEOUT_MS} ms` }
    const log = this.#newLogLines().slice(-20).join('\n')
    return { property: 'exit', cause: causeIn(log), detail: `${name} exited with ${code}: ${log}` }
  }

  #newLogLines(): string[] {
    const { logFile } = this.#node
    if (statSync(logFile).size === this.#logBytes) return []
    const log = readFileSync(logFile)
    // If the log file has shrunk, it was rotated, so read it from the start.
    const start = log.length < this.#logBytes ? 0 : this.#logBytes
    // A line that is still being written is left for the next check.
    this.#logBytes = log.lastIndexOf('\n') + 1
    return log.subarray(start, this.#logBytes).toString().trim().split('\n')
  }
}

/** Returns the top functions of a stack trace in `log`, or the last log message if there is no stack trace. */
function causeIn(log: string): string {
  const functions = [...log.matchAll(/ at (?:async |new )?([^\s/]+) \(/g)].slice(0, 3).map(([, name]) => name)
  return functions.length > 0 ? functions.join(' < ') : ([...log.matchAll(/"msg":"([^"]*)"/g)].at(-1)?.[1] ?? '')
}
