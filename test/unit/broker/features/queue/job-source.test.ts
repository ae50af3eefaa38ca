// Tests how a partition leader applies a large worker assignment. The tests run each event loop iteration themselves.

import { expect } from 'chai'

import type { PartitionId } from '../../../../../broker/features/queue/share-types.ts'
import type { JobDependencies } from '../../../../../broker/features/queue/work/job-acquirer.ts'
import { JobSource } from '../../../../../broker/features/queue/work/job-source.ts'
import { WorkerTurns } from '../../../../../broker/features/queue/work/worker-turns.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ok } from '../../../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import type { Timers } from '../../../../../src/lib/ports.ts'

const WORKER = { group: 'g', memberId: 'm', principalType: 'User', principalName: 'u', host: '', maxJobBytes: 65_536 }
const REQUEST = { open: null, settle: [], maxBytes: 1_024, ping: false, isAlive: true }

function startSource() {
  const reading = new Set<number>()
  const waiting: (() => void)[] = []
  const consumer = {
    acquire: (_principal: unknown, { partition }: PartitionId) => {
      reading.add(partition)
      return Promise.resolve(ok({ count: 0 }))
    },
    forget: ({ partition }: PartitionId) => reading.delete(partition)
  }
  const deps = {
    clock: { monotonicMs: () => 0 },
    shares: { open: () => consumer },
    turns: new WorkerTurns()
  } as unknown as JobDependencies
  const timers = { soon: (run: () => void) => waiting.push(run) } as unknown as Timers
  const boundary = new ErrorBoundary({ timers, onInternalError: (error) => expect.fail(String(error)) }, {})
  const source = new JobSource(deps, boundary, WORKER, noop)
  return {
    assign: (length: number, slots = 0) => {
      const partitions = Array.from({ length }, (_, partition) => ({ topic: 't', topicId: 'id', partition }))
      source.receive({ ...REQUEST, slots, assignment: { partitions, claims: [] } })
    },
    /** Returns the number of partitions being read, now and after each further iteration. */
    finish: () => {
      const counts = [reading.size]
      while (waiting.length > 0) {
        for (const run of waiting.splice(0)) run()
        counts.push(reading.size)
      }
      return counts.filter((count, at) => count !== counts[at - 1])
    }
  }
}

describe('a large worker assignment', () => {
  it('adds and removes at most 200 partitions per iteration, and does not read removed ones', () => {
    const { assign, finish } = startSource()
    assign(450)
    expect(finish()).to.deep.equal([200, 400, 450])
    assign(0, 1)
    expect(finish()).to.deep.equal([250, 50, 0])
  })

  for (const lengths of [
    [900, 300],
    [900, 0, 700],
    [900, 0, 900, 10]
  ]) {
    it(`ends with the last of the overlapping assignments ${lengths.join(', ')}`, () => {
      const { assign, finish } = startSource()
      for (const length of lengths) assign(length)
      expect(finish().at(-1)).to.equal(lengths.at(-1))
    })
  }
})
