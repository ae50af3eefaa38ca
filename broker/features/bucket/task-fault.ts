// Remembers why a background task fails, for the log and the health report.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import { NetworkError, ObjectStoreError, type LogFields, type Ports } from '../../../src/lib/ports.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'

const EXPECTED_ERRORS = [ObjectStoreError, WeirError, NetworkError, CorruptRangeError]

export class TaskFault {
  /** The number of consecutive failures. */
  count = 0
  readonly #ports: Pick<Ports, 'logger' | 'onInternalError'>
  readonly #action: string
  readonly #fields: LogFields
  #reason = ''

  /** `action` completes the words "failed to". */
  constructor(ports: Pick<Ports, 'logger' | 'onInternalError'>, action: string, fields: LogFields = {}) {
    this.#ports = ports
    this.#action = action
    this.#fields = fields
  }

  /** A single failure is not a problem, because a failover can cause it. */
  get problems(): string[] {
    return this.count > 1 ? [`failed to ${this.#action}: ${this.#reason}`] : []
  }

  /** Never rejects. */
  async attempt(task: () => Promise<void>): Promise<void> {
    try {
      await task()
      this.count = 0
    } catch (error) {
      if (!EXPECTED_ERRORS.some((type) => error instanceof type))
        this.#ports.onInternalError(error, { task: this.#action })
      const reason = (error as Error).message
      this.#reason = reason
      if (++this.count === 2)
        this.#ports.logger.warn(`failed to ${this.#action}, retrying`, { ...this.#fields, reason })
    }
  }
}
