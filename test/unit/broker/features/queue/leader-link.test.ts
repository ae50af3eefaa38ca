// Tests the link from a worker's broker to a leader that learns later than that broker that it has been replaced.

import { expect } from 'chai'

import type { RelayDependencies } from '../../../../../broker/features/queue/work/job-relay.ts'
import { LeaderLink, type LinkOwner } from '../../../../../broker/features/queue/work/leader-link.ts'
import { StreamJobs } from '../../../../../broker/features/queue/work/stream-jobs.ts'
import { WorkResponses } from '../../../../../broker/features/queue/work/work-responses.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import { systemClock, systemTimers } from '../../../../../src/lib/os/system.ts'
import type { StreamHandlers } from '../../../../../src/lib/ports.ts'
import type { RelayRequest, RelayResponse } from '../../../../../src/lib/rpc/messages.ts'

const EMPTY = {
  jobs: [],
  confirmed: [],
  failed: [],
  lost: [],
  renewed: [],
  canceled: [],
  warnings: [],
  isolated: [],
  slots: 0,
  isReady: false
}
const JOB = { id: 7, topic: 't', partition: 0, offset: 0, timestamp: 0, headers: [], attempt: 1 }

describe('the link to a former leader', () => {
  // A leader returns the jobs of a partition that is no longer assigned, but counts their attempts if the stream ends.
  it('takes the partitions away before it closes, so that the attempts of running jobs do not count', () => {
    const events: string[] = []
    let leader: StreamHandlers<RelayResponse> | undefined
    const stream = {
      handle: (handlers: StreamHandlers<RelayResponse>) => (leader = handlers),
      send: ({ assignment }: RelayRequest) => assignment && events.push(`assign ${assignment.partitions.length}`),
      end: () => events.push('close')
    }
    const deps = { brokerId: 1, clock: systemClock(), brokerCalls: { open: () => stream } }
    const responses = new WorkResponses(65_536)
    let epoch = 0
    const owner: LinkOwner = {
      open: { group: 'g', memberId: 'm', principalType: 'User', principalName: 'u', host: '', maxJobBytes: 65_536 },
      boundary: new ErrorBoundary(
        { timers: systemTimers(), onInternalError: (error) => events.push(String(error)) },
        {}
      ),
      responses,
      jobs: new StreamJobs(deps.clock, responses, []),
      nextEpoch: () => ++epoch,
      isAlive: () => true,
      deliver: (job) => owner.jobs.deliver(job),
      changed: noop
    }
    const link = new LeaderLink(deps as unknown as RelayDependencies, owner, 2)
    link.assign([{ topic: 't', topicId: 'id', partition: 0 }])
    link.flush(1, 1_024)
    leader!.message({ ...EMPTY, jobs: [JOB], slots: 1 })
    link.retire()
    expect(events).to.deep.equal(['assign 1', 'assign 0'])
    expect(owner.responses.take().flatMap(({ lost }) => lost)).to.deep.equal([1])
    leader!.message({ ...EMPTY, lost: [JOB.id] })
    expect(events).to.deep.equal(['assign 1', 'assign 0', 'close'])
  })
})
