// Decides when the brokers of a host start, restart and stop, and what the exit code of their supervisor is.

import { deferred } from '../../lib/base/async.ts'
import { BROKER_KEYS } from '../../lib/config/keys.ts'
import { awaitExit, RestartBackoff } from '../../lib/os/child-policy.ts'
import { isRequestedExit, type ExitStatus } from '../../lib/os/child-signals.ts'
import { EXIT, type NodeExitCode } from '../../lib/os/process.ts'
import type { SupervisorNotice } from '../../lib/os/supervision.ts'
import type { Ports, Timer } from '../../lib/ports.ts'

/** drain.timeout.ms is dynamic, so only its maximum is known here. The rest is for flushing the logs. */
const STOP_TIMEOUT_MS = BROKER_KEYS['drain.timeout.ms'].max + 60_000

export interface BrokerEvents {
  notice(notice: SupervisorNotice): void
  /** Called once, after all notices. */
  exit(status: ExitStatus): void
}

export interface BrokerProcess {
  kill(signal: NodeJS.Signals): void
}

export interface SupervisedBroker {
  readonly id: number
  /** A new broker starts only once process 0 listens, which proves that data.dir belongs to this node and is free. */
  readonly isNew: boolean
  spawn(events: BrokerEvents): BrokerProcess
}

interface Slot {
  readonly broker: SupervisedBroker
  readonly backoff: RestartBackoff
  process?: BrokerProcess | undefined
  restart?: Timer | undefined
  hasListened?: true
  hasFailed?: true
  isRejected?: true
}

type SupervisorPorts = Pick<Ports, 'clock' | 'logger' | 'timers'>

export class Supervisor {
  readonly #ports: SupervisorPorts
  readonly #slots: readonly Slot[]
  readonly #done = deferred<NodeExitCode>()
  /** The exit code for the first failure that no restart followed. */
  #failure: NodeExitCode | undefined
  #isStopping = false

  constructor(brokers: readonly SupervisedBroker[], ports: SupervisorPorts) {
    this.#ports = ports
    this.#slots = brokers.map((broker) => ({ broker, backoff: new RestartBackoff() }))
  }

  /** Starts the brokers. Resolves with the exit code when none is running or waiting for a restart. */
  run(): Promise<NodeExitCode> {
    for (const slot of this.#slots) if (!slot.broker.isNew) this.#start(slot)
    return this.#done.promise
  }

  /** Shuts down all brokers gracefully. They stop together, so that leadership moves to other hosts. */
  stop(): void {
    if (this.#isStopping) return
    const { logger, timers } = this.#ports
    this.#isStopping = true
    void awaitExit(timers, this.#done.promise, STOP_TIMEOUT_MS, () => {
      logger.error('shutdown timed out, killing the brokers', { timeoutMs: STOP_TIMEOUT_MS })
      this.kill()
    })
    for (const slot of this.#slots) {
      if (slot.restart !== undefined) timers.cancel(slot.restart)
      slot.restart = undefined
      slot.process?.kill('SIGTERM')
    }
    this.#finishIfIdle()
  }

  /** Cuts short the shutdown that `stop` has begun. */
  kill(): void {
    for (const slot of this.#slots) slot.process?.kill('SIGKILL')
  }

  #start(slot: Slot): void {
    slot.restart = undefined
    slot.process = slot.broker.spawn({
      notice: (notice) => {
        if (notice === 'rejected') slot.isRejected = true
        else this.#onListening(slot)
      },
      exit: (status) => {
        slot.process = undefined
        this.#onExit(slot, status)
        this.#finishIfIdle()
      }
    })
  }

  #onListening(slot: Slot): void {
    if (slot.hasListened || this.#isStopping) return
    slot.hasListened = true
    if (slot === this.#slots[0]) for (const other of this.#slots) if (other.broker.isNew) this.#start(other)
    if (this.#slots.every(({ hasListened }) => hasListened)) this.#ports.logger.info('all brokers are listening')
  }

  #onExit(slot: Slot, status: ExitStatus): void {
    const { clock, logger, timers } = this.#ports
    const fields = { broker: slot.broker.id, status }
    if (status === EXIT.failed) slot.hasFailed = true
    if (isRequestedExit(status)) {
      // A restart would register a decommissioned broker again.
      if (!this.#isStopping) logger.warn('broker was stopped, not restarting it', fields)
    } else if (this.#isStopping) {
      logger.error('broker did not shut down cleanly', fields)
      this.#failure ??= EXIT.failed
    } else if (this.#slots.every(({ broker, hasFailed, hasListened }) => !hasListened && (hasFailed || broker.isNew))) {
      logger.error('no broker can start, shutting down', fields)
      this.#failure ??= EXIT.failed
      this.stop()
    } else if (slot.isRejected || status === EXIT.usage) {
      logger.error('broker failed permanently, not restarting it', fields)
      this.#failure ??= slot.isRejected ? EXIT.crashed : EXIT.usage
    } else {
      const delayMs = slot.backoff.next(clock.monotonicMs())
      logger.error('broker exited unexpectedly, restarting it', { ...fields, delayMs })
      slot.restart = timers.after(delayMs, () => this.#start(slot))
    }
  }

  #finishIfIdle(): void {
    if (this.#slots.some(({ process, restart }) => process !== undefined || restart !== undefined)) return
    this.#done.resolve(this.#failure ?? EXIT.ok)
  }
}
