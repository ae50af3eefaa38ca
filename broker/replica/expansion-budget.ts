// Bounds how long highly compressed batches from producers can block the event loop of a broker. One request of a few
// hundred kilobytes could otherwise make it decompress gigabytes, and miss its heartbeats.

import { PRODUCED_BATCH_BYTES_MAX } from '../../src/base/size-limits.ts'
import type { Timers } from '../../src/ports.ts'
import type { ExpansionBudget } from '../../src/records/validate.ts'

/** The budget is renewed in each turn of the event loop, so at least one batch of any allowed size passes per turn. */
export function expansionBudget(timers: Timers): ExpansionBudget {
  let spentBytes = 0
  return {
    get isSpent() { return spentBytes >= PRODUCED_BATCH_BYTES_MAX },
    spend: (bytes) => {
      if (spentBytes === 0) timers.soon(() => { spentBytes = 0 })
      spentBytes += bytes
    }
  }
}
