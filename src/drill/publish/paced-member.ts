// A group member of the `publish` drill that opens a new paced stream whenever one breaks, until it leaves.

import { sleep } from '../../lib/base/async.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import { PacedStream, type RecordHandler } from './paced-stream.ts'
import { isTransient, REOPEN_DELAY_MS, type RecordsClient, type StreamOpen } from './records-client.ts'

interface PacedMemberOptions {
  readonly client: RecordsClient
  readonly clock: Clock
  readonly timers: Timers
  readonly open: StreamOpen
  readonly handle: RecordHandler
}

export class PacedMember {
  /** The number of records that the handler has processed. */
  processed = 0
  hasLeft = false
  /** Why the member has given up, which it also does when the client is closed. */
  failure: string | undefined
  #stream: PacedStream | undefined
  #isLeaving = false

  constructor(options: PacedMemberOptions) {
    void this.#run(options)
  }

  /** The id of the broker that serves the latest stream. */
  get entryBroker(): number | undefined {
    return this.#stream?.entryBroker
  }

  get partitionCount(): number {
    return this.#stream?.partitionCount ?? 0
  }

  get hasBufferedRecords(): boolean {
    return this.#stream?.hasBufferedRecords === true
  }

  /** `hasLeft` becomes true when the broker has confirmed the final commit. */
  leave(): void {
    this.#isLeaving = true
    this.#stream?.leave()
  }

  async #run(options: PacedMemberOptions): Promise<void> {
    const { client, handle, open, timers } = options
    while (!this.hasLeft && this.failure === undefined) {
      this.#stream = new PacedStream(client, options, { ...open, previousMemberId: this.#stream?.memberId })
      if (this.#isLeaving) this.#stream.leave()
      const end = await this.#stream.run(async (record) => {
        await handle(record)
        this.processed++
      })
      if (this.#isLeaving && end.status === 'OK') this.hasLeft = true
      else if (isTransient(client, end)) await sleep(timers, REOPEN_DELAY_MS)
      else this.failure = `Subscribe of ${open.clientId} ended with ${end.status}: ${end.details}`
    }
  }
}
