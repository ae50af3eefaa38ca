// Tests that health and `explain` name wrong clocks and full tables where an operator looks for them.

import { expect } from 'chai'

import { assessBroker } from '../../../../src/client/diagnosis/broker-assessment.ts'
import { assessQueue } from '../../../../src/client/diagnosis/queue-assessment.ts'
import { assessHealth } from '../../../../src/client/index.ts'
import type { QueueDescription } from '../../../../src/client/types.ts'
import { observation, type ObservationOverrides } from './observations.ts'

const DAY_MS = 86_400_000
const healthOf = (changes: ObservationOverrides) => assessHealth(observation(changes))

describe('the diagnosis of clocks and tables', () => {
  it('blames no clock while the time is not agreed, because the others may be the wrong ones', () => {
    const skewed = [{ kind: 'broker', id: 1, skewMs: -365 * DAY_MS }]
    const { notices, problems } = healthOf({ health: { clocks: { agreed: false, skewed } } })
    expect(notices).to.equal(undefined)
    expect(problems[0]!.message).to.include('broker 1 is 365 d behind the other running nodes')
  })

  it("explains a broker's own wrong clock and full table", () => {
    const skewed = [
      { kind: 'controller', id: 1, skewMs: DAY_MS },
      { kind: 'broker', id: 2, skewMs: DAY_MS }
    ]
    const fullTables = [{ table: 'groups', entries: 2, ratio: 1, limit: 'max.groups=2', cause: '' }] as const
    const health = healthOf({ health: { clocks: { agreed: true, skewed } }, node: { fullTables } })
    const brokers = [1, 2].map((id) => ({ id, address: `b${id}:1`, rack: '', fenced: false }))
    const unused = { error: undefined, logDir: undefined, minFreeBytes: undefined, lastChange: undefined }
    const codesOf = (id: number) =>
      assessBroker({ id, nowMs: 0, brokers, health, unhealthy: [], skipped: [], ...unused }).findings.map(
        ({ code }) => code
      )
    expect(codesOf(1)).to.deep.equal([])
    expect(codesOf(2)).to.have.members(['clock-wrong', 'table-full'])
  })

  it('explains that idle workers wait for an agreed time', () => {
    const health = healthOf({ health: { clocks: { agreed: false, skewed: [] } } })
    const codesOf = (inFlight: number) => {
      const counts = { workerCount: 1, ready: 1, inFlight, waiting: 0, scheduled: 0, blocked: 0, dead: 0, oldestMs: 0 }
      const description = {
        group: 'q',
        paused: false,
        partitions: [],
        workers: [],
        ...counts
      } as Partial<QueueDescription>
      const unused = { isDeadLetterTopicMissing: false, stableOffsets: new Map(), nowMs: 0, skipped: [] }
      return assessQueue({ group: 'q', description: description as QueueDescription, health, ...unused }).findings.map(
        ({ code }) => code
      )
    }
    expect(codesOf(0)).to.include('time-not-agreed')
    expect(codesOf(1)).not.to.include('time-not-agreed')
  })
})
