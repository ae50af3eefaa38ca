// Tests the gauges of queues and the warning about retention, with a fake coordinator and fake leaders.

import { expect } from 'chai'

import { stateStartingAt, type DeliveryState } from '../../../../broker/group/share/delivery-state.ts'
import { QueueMetrics, type QueueMetricsDependencies } from '../../../../broker/features/queue/queue-metrics.ts'
import { err, fault, ok } from '../../../../src/lib/base/error-code.ts'
import { createMetrics } from '../../../../src/lib/observe/metrics.ts'
import type { InspectedShare } from '../../../../src/lib/rpc/messages.ts'
import { okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

describe('the gauges of queues', () => {
  it('add up the partitions of a topic, warn once about retention, and end with the queue', async () => {
    const time = new FakeTime()
    const metrics = createMetrics()
    const logger = new FakeLogger()
    const failed = { deliveryCount: 1, notBeforeMs: 0, isDead: false, reason: '' }
    const unfinished = [
      { ...failed, first: 1, last: 2, isDead: true },
      { ...failed, first: 4, last: 4, notBeforeMs: time.wallMs() + 60_000 }
    ]
    const states: DeliveryState[] = [{ ...stateStartingAt(6, 7), unfinished }, stateStartingAt(9)]
    const groupIds = ['moved', 'mail']
    const resumed: boolean[] = []
    const inspect = ({ resume, startOffset }: InspectedShare) => {
      resumed.push(resume)
      const log = { logStartOffset: 0, highWatermark: 10, expiringOffset: 8, expiringSetting: 'retention.ms' }
      const loaded = resume ? { deadLetterStatus: statusOf(fault('INVALID_CONFIG', 'compacted')) } : null
      return { ...log, status: okStatus, oldestTimestamp: time.wallMs() - 10_000 + startOffset, loaded }
    }
    const queues = new QueueMetrics({
      clock: time,
      timers: time,
      metrics,
      logger,
      settingsOf: () => ({ maxRecordLocks: 100 }),
      groups: {
        listShareGroups: () => ok(groupIds.map((groupId) => ({ groupId }))),
        describeShareGroup: (groupId: string) =>
          groupId === 'moved' ? err('NOT_COORDINATOR', 'moved') : ok({ groupId, members: [] }),
        readShareStates: () => Promise.resolve(ok(states.map((state, partition) => ({ topic: 't', partition, state }))))
      },
      brokerCalls: { callLeaders: (_method: unknown, shares: InspectedShare[]) => Promise.resolve(shares.map(inspect)) }
    } as unknown as QueueMetricsDependencies)
    const lines = async () => (await metrics.render()).split('\n').filter((line) => /^weir_queue_\w+\{/.test(line))

    await queues.measure()
    expect(resumed).to.deep.equal([true, false])
    expect(await lines()).to.have.members([
      'weir_queue_workers{group="mail"} 0',
      'weir_queue_paused{group="mail"} 0',
      'weir_queue_jobs{group="mail",topic="t",state="ready"} 5',
      'weir_queue_jobs{group="mail",topic="t",state="in_flight"} 0',
      'weir_queue_jobs{group="mail",topic="t",state="waiting"} 1',
      'weir_queue_jobs{group="mail",topic="t",state="dead_pending"} 2',
      'weir_queue_jobs{group="mail",topic="t",state="dead"} 7',
      'weir_queue_jobs{group="mail",topic="t",state="scheduled"} 0',
      'weir_queue_jobs{group="mail",topic="t",state="blocked"} 0',
      'weir_queue_oldest_ms{group="mail",topic="t"} 9999',
      'weir_queue_expiring_jobs{group="mail",topic="t"} 5',
      'weir_queue_blocked_dead_letters{group="mail",topic="t"} 2'
    ])
    await queues.measure()
    expect(logger.lines).to.deep.equal([
      {
        level: 'warn',
        text: 'retention will soon delete unprocessed records of a queue',
        fields: { group: 'mail', records: 5, topic: 't', setting: 'retention.ms' }
      }
    ])
    groupIds.pop()
    await queues.measure()
    expect(await lines()).to.deep.equal([])
  })
})
