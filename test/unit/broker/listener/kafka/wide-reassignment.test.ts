// Tests that an AlterPartitionReassignments request for many topics is processed over several event loop iterations.

import { expect } from 'chai'

import type { AdminDependencies } from '../../../../../broker/listener/kafka/admin-requests.ts'
import type { RequestContext } from '../../../../../broker/listener/kafka/dispatch.ts'
import { reassignmentHandlers } from '../../../../../broker/listener/kafka/reassignment-apis.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { alterPartitionReassignments } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const NAMES = Array.from({ length: 5_000 }, (_, index) => `t${index}`)

describe('a reassignment of many topics', () => {
  it('reads, checks and answers about 1,000 partitions in each event loop iteration', async () => {
    const time = new FakeTime()
    let steps = 0
    let stepsMax = 0
    const counted = <T>(value: T): T => {
      if (steps++ === 0) time.soon(() => (steps = 0))
      stepsMax = Math.max(stepsMax, steps)
      return value
    }
    const move = {
      replicas: [1],
      get partitionIndex() {
        return counted(0)
      }
    }
    const moved = {
      get status() {
        return counted(null)
      }
    }
    const deps = {
      calls: { movePartitions: () => Promise.resolve({ partitions: NAMES.map(() => moved) }) },
      random: { id: () => 'id' },
      image: () => counted(EMPTY_IMAGE)
    } as unknown as AdminDependencies
    const handlers = reassignmentHandlers(deps, { catchUp: () => Promise.resolve() } as never)
    const { run } = handlers.find(({ api }) => api.key === alterPartitionReassignments.key)!
    const topics = NAMES.map((name) => ({ name, partitions: [move] }))
    const call = { client: { principal: NODE }, timers: time } as unknown as RequestContext
    const request = { topics, timeoutMs: 1_000, allowReplicationFactorChange: false }

    const response = await time.result(Promise.resolve(run(request as never, call)))
    const partitions = [{ partitionIndex: 0, errorCode: 0, errorMessage: null }]
    expect(response).to.deep.include({ responses: NAMES.map((name) => ({ name, partitions })) })
    // The pacer reads one item ahead.
    expect(stepsMax).to.be.within(1, 1_001)
  })
})
