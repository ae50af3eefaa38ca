// Records in the metadata that a topic has had a write that can be lost without any other trace there. After a change of
// leader, a saved position in that topic may then mean another job, so `mayHaveReusedOffsets` reads the mark.

import { sleep } from '../../../../src/lib/base/async.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { NetworkError } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { BrokerCore } from '../../../core.ts'
import type { LosableWrites } from '../../../replica/produce/produce-stage.ts'

const CONTROLLER_TIMEOUT_MS = 2_000
const RETRY_MS = 1_000

export class LosableWriteMarker implements LosableWrites {
  readonly #core: BrokerCore
  readonly #boundary: ErrorBoundary
  /** Has an entry for each topic id that is being marked. */
  readonly #waiters = new Map<string, (() => void)[]>()
  #isClosed = false

  constructor(core: BrokerCore) {
    this.#core = core
    this.#boundary = new ErrorBoundary(core, { task: 'marking a topic with losable writes' })
  }

  /** Only a topic with jobs waits, because the writes of other topics must not depend on a controller. */
  note(topicId: string): boolean {
    if (!this.#needsMark(topicId)) return false
    if (!this.#waiters.has(topicId)) {
      this.#waiters.set(topicId, [])
      this.#boundary.spawn(this.#mark(topicId))
    }
    return this.#core.image().topics.get(topicId)!.hasJobs === true
  }

  whenRecorded(topicId: string, callback: () => void): void {
    this.#waiters.get(topicId)?.push(callback)
  }

  close(): void {
    this.#isClosed = true
  }

  #needsMark(topicId: string): boolean {
    const image = this.#core.image()
    const topic = image.topics.get(topicId)
    if (topic === undefined || topic.hadLosableWrites) return false
    return !this.#isClosed && supports(image, 'losableWrites') && !isInternalTopic(image, topic.name)
  }

  async #mark(topicId: string): Promise<void> {
    const waiters = this.#waiters.get(topicId)!
    try {
      while (this.#needsMark(topicId) && !(await this.#send(topicId))) {
        // Dropping the waiters bounds the list during an outage. Their requests still wait for the followers.
        waiters.length = 0
        await sleep(this.#core.timers, RETRY_MS)
      }
    } finally {
      this.#waiters.delete(topicId)
    }
    if (!this.#isClosed) for (const waiter of waiters) waiter()
  }

  async #send(topicId: string): Promise<boolean> {
    const { brokerEpoch, brokerId, link } = this.#core
    const request = { brokerId, brokerEpoch: brokerEpoch(), topicId, losableWrites: true }
    try {
      await link.call(methods.brokerLink.markJobTopic, request, CONTROLLER_TIMEOUT_MS, { isIdempotent: true })
      return true
    } catch (error) {
      if (error instanceof WeirError || error instanceof NetworkError) return false
      throw error
    }
  }
}
