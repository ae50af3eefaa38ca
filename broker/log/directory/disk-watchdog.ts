// Detects disk calls that hang. The broker only reports them, because it cannot know whether another disk is any better.
// While any disk in the cluster is suspect, every broker makes test writes, so that an idle disk cannot pass for a
// working one. Detection uses only a timer, so it works when hung calls have exhausted the thread pool.

import { noop } from '../../../src/lib/base/async.ts'
import { every } from '../../../src/lib/base/background-task.ts'
import { DiskState, isSuspectDisk } from '../../../src/lib/base/disk-state.ts'
import { DiskError, type Disk, type Ports } from '../../../src/lib/ports.ts'
import { PROBE_FILE } from '../../../src/lib/storage/file-names.ts'
import { watchedDisk, type WatchCall } from './watched-disk.ts'

const TICK_MS = 250
/** A call is slow after this fraction of the timeout. The gap keeps similar disks from trading leaderships. */
const SLOW_FRACTION = 1 / 4
/** A disk is recovering for this many timeouts, which is long enough for a test write to hang. */
const RECOVERY_TIMEOUTS = 2
/** One test write is not enough, because it may coincide with the end of a stall that all disks share. */
const PROBES_MIN = 3
const PROBE_BYTES = new Uint8Array(512).fill(1)

export interface DiskWatchdogDependencies extends Pick<Ports, 'disk' | 'logger' | 'metrics' | 'timers'> {
  readonly dir: string
  /** Returns log.io.timeout.ms. */
  timeoutMs(): number
}

export interface DiskWatchdogHooks {
  /** Returns true if the controller reports any broker's disk as suspect. */
  isProbeWanted(): boolean
}

interface PendingCall {
  readonly operation: string
  readonly path: string
  readonly startMs: number
}

export class DiskWatchdog {
  /** Only the calls that are made through this disk are watched. */
  readonly disk: Disk
  readonly #deps: DiskWatchdogDependencies
  /** The oldest call comes first. */
  readonly #pending = new Set<PendingCall>()
  /** Advances with each tick instead of with the clock, so that a pause of the process is not blamed on the disk. */
  #nowMs = 0
  #lastSlowMs = -Infinity
  #lastHungMs = -Infinity
  /** The number of consecutive test writes that have succeeded. */
  #probes = 0
  #probing: Promise<void> | undefined
  #stopChecks = noop
  #isServing = false

  constructor(deps: DiskWatchdogDependencies) {
    this.#deps = deps
    const watch: WatchCall = (operation, path, call) => {
      const pending = { operation, path, startMs: this.#nowMs }
      this.#pending.add(pending)
      const finish = () => this.#pending.delete(pending)
      call.then(finish, finish)
      return call
    }
    this.disk = watchedDisk(deps.disk, watch, () => this.#isServing)
  }

  /** Called when the broker starts to serve clients. See `watchedDisk`. */
  beginServing(): void {
    this.#isServing = true
  }

  get state(): DiskState {
    const timeoutMs = this.#deps.timeoutMs()
    if (this.#lastHungMs === this.#nowMs) return DiskState.HUNG
    if (this.#nowMs - this.#lastHungMs <= RECOVERY_TIMEOUTS * timeoutMs) return DiskState.RECOVERING
    const isResponsive = this.#probes >= PROBES_MIN && this.#nowMs - this.#lastSlowMs > timeoutMs
    return isResponsive ? DiskState.RESPONSIVE : DiskState.UNTESTED
  }

  start(hooks: DiskWatchdogHooks): void {
    this.#stopChecks = every(this.#deps.timers, TICK_MS, () => {
      this.#checkCalls()
      if (!isSuspectDisk(this.state) && !hooks.isProbeWanted()) this.#probes = 0
      else this.#probing ??= this.#probe()
    })
  }

  async close(): Promise<void> {
    this.#stopChecks()
    await this.#probing
  }

  #checkCalls(): void {
    const { logger, metrics } = this.#deps
    const timeoutMs = this.#deps.timeoutMs()
    const wasSuspect = isSuspectDisk(this.state)
    const [oldest] = this.#pending
    const waitedMs = oldest === undefined ? 0 : this.#nowMs - oldest.startMs
    this.#nowMs += TICK_MS
    if (waitedMs >= timeoutMs * SLOW_FRACTION) this.#lastSlowMs = this.#nowMs
    if (oldest !== undefined && waitedMs >= timeoutMs) {
      this.#lastHungMs = this.#nowMs
      const { operation, path } = oldest
      if (!wasSuspect) logger.warn('disk is hung: a call exceeded log.io.timeout.ms', { operation, path, timeoutMs })
    }
    const isSuspect = isSuspectDisk(this.state)
    if (wasSuspect && !isSuspect) logger.info('disk is responding again')
    metrics.gauge('weir_log_disk_hung', isSuspect ? 1 : 0)
  }

  async #probe(): Promise<void> {
    const path = `${this.#deps.dir}/${PROBE_FILE}`
    try {
      const file = await this.disk.open(path, { create: true })
      try {
        file.writeNow([PROBE_BYTES], 0)
        await file.sync()
      } finally {
        await file.close()
        await this.disk.remove(path)
      }
      this.#probes++
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#probes = 0
    } finally {
      this.#probing = undefined
    }
  }
}
