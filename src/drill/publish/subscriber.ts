// A subscriber of the `publish` drill with default options. It opens a new stream whenever one breaks.

import { sleep } from '../../lib/base/async.ts'
import type { Timers } from '../../lib/ports.ts'
import {
  isTransient,
  REOPEN_DELAY_MS,
  type PlacedRecord,
  type RecordsClient,
  type ResumeOffset
} from './records-client.ts'

export class Subscriber {
  /** Every delivery, in order. */
  readonly received: PlacedRecord[] = []
  /** The id of the broker that serves the current stream. */
  entryBroker: number | undefined
  reopenedStreams = 0
  /** Why the subscriber has given up, which it also does when the client is closed. */
  failure: string | undefined
  readonly #next = new Map<number, ResumeOffset>()

  /** `group` is empty for a subscriber without a group. */
  constructor(client: RecordsClient, timers: Timers, topic: string, group: string) {
    void this.#run(client, timers, topic, group)
  }

  hasPassed({ offset, partition }: PlacedRecord): boolean {
    return (this.#next.get(partition)?.offset ?? 0) > offset
  }

  async #run(client: RecordsClient, timers: Timers, topic: string, group: string): Promise<void> {
    while (this.failure === undefined) {
      const stream = client.subscribe(
        { topics: [topic], group, offsets: group === '' ? [...this.#next.values()] : [] },
        {
          onOpen: (entryBroker) => {
            this.entryBroker = entryBroker
          },
          onResponse: ({ next, number, records }) => {
            if (next === undefined) return
            this.received.push(...records)
            this.#next.set(next.partition, next)
            if (group !== '') stream.send({ ack: number })
          }
        }
      )
      if (group === '') stream.closeRequests()
      const end = await stream.ended
      this.entryBroker = undefined
      if (isTransient(client, end)) this.reopenedStreams++
      else this.failure = `Subscribe ended with ${end.status}: ${end.details}`
      await sleep(timers, REOPEN_DELAY_MS)
    }
  }
}
