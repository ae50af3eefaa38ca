// Tests when producers expire after a broker has recovered its logs before it knew the cluster's time.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import type { Clock } from '../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { createLogFixture } from './log-fixture.ts'

const DAY_MS = 86_400_000
const START_MS = 1_700_000_000_000
const ERRORS_MS = { behind: -365 * DAY_MS, ahead: 365 * DAY_MS }

class BootClock implements Clock {
  elapsedMs = 0
  /** The error of the machine's clock, or undefined once the time is agreed. */
  errorMs: number | undefined
  monotonicMs = () => this.elapsedMs
  wallMs = () => START_MS + this.elapsedMs + (this.errorMs ?? 0)
  machineMs = this.wallMs
  agreedMs = () => (this.errorMs === undefined ? this.wallMs() : undefined)
}

function batchOf(producerId: number): Uint8Array {
  const record = { key: null, value: null, headers: [], timestamp: START_MS }
  return buildBatch([record], { producerId, producerEpoch: 0, baseSequence: 0 })
}

function send(log: PartitionLog): number {
  expect(log.append(batchOf(7), 0, false).ok).to.equal(true)
  return log.logEndOffset
}

describe('the time at which a producer was last seen', () => {
  for (const [name, errorMs] of Object.entries(ERRORS_MS)) {
    it(`does not come from a clock that is ${name} during recovery`, async () => {
      const clock = new BootClock()
      const fixture = await createLogFixture({ clock })
      const open = () => fixture.open({}, { producerIdExpirationMs: DAY_MS })
      const before = await open()
      before.beginEpoch(0)
      send(before)
      await fixture.time.settle()
      fixture.disk.kill()

      clock.errorMs = errorMs
      const log = await open()
      clock.errorMs = undefined
      expect(log.logEndOffset).to.equal(1)
      await log.retention.apply()
      expect(send(log), 'the log end after a retry').to.equal(1)
      clock.elapsedMs += DAY_MS + 2_000
      expect(log.retention.expiryMs).to.be.below(clock.wallMs())
      await log.retention.apply()
      expect(log.producers.active).to.deep.equal([])
    })
  }
})
