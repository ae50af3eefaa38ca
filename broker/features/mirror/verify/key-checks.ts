// Keeps the key checks in progress between requests. A check that is lost or has expired starts again.

import { SerialQueue } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { Ports, Timer } from '../../../../src/lib/ports.ts'
import { NOTHING, type ComparedPartition } from './compare-page.ts'
import { KeyCheck } from './key-check.ts'
import type { VerifiedPage } from './verify-page.ts'

const CHECKS_MAX = 4
const IDLE_MS = 30_000

interface RunningCheck {
  readonly check: KeyCheck
  readonly steps: SerialQueue
  timer?: Timer
}

export class KeyChecks {
  readonly #ports: Pick<Ports, 'random' | 'timers'>
  readonly #running = new Map<string, RunningCheck>()

  constructor(ports: Pick<Ports, 'random' | 'timers'>) {
    this.#ports = ports
  }

  /** Reads one more page. The result's `nextOffset` is 0 until the check has finished. */
  async advance(partitionId: string, partition: ComparedPartition, endOffset: number): Promise<VerifiedPage> {
    const { timers } = this.#ports
    const id = `${partitionId} ${endOffset}`
    if (!this.#running.has(id) && this.#running.size >= CHECKS_MAX) {
      throw weirError(
        'THROTTLING_QUOTA_EXCEEDED',
        `${CHECKS_MAX} compacted partitions are already being verified`,
        'retry'
      )
    }
    const running = this.#running.get(id) ?? { check: new KeyCheck(this.#ports, endOffset), steps: new SerialQueue() }
    const forget = () => {
      if (running.timer !== undefined) timers.cancel(running.timer)
      if (this.#running.get(id) === running) this.#running.delete(id)
    }
    forget()
    this.#running.set(id, running)
    running.timer = timers.after(IDLE_MS, forget)
    await running.steps.run(() => running.check.step(partition))
    const { difference, isFinished } = running.check
    if (isFinished) forget()
    return { ...NOTHING, nextOffset: isFinished ? endOffset : 0, endOffset, difference }
  }
}
