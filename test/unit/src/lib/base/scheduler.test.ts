// Tests that all long-running work shares one budget per event loop iteration. The clock counts work, not time.

import { expect } from 'chai'

import { noop, yieldToEventLoop } from '../../../../../src/lib/base/async.ts'
import { pacer } from '../../../../../src/lib/base/pacer.ts'
import { createScheduler, Priority } from '../../../../../src/lib/base/scheduler.ts'
import { TaskQueue } from '../../../../../src/lib/base/task-queue.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'

function eventLoop() {
  let nowMs = 0
  const iterations = ['']
  const timers = {
    after: () => ({ id: 0 }),
    cancel: noop,
    soon: setImmediate,
    schedule: createScheduler(setImmediate, () => nowMs)
  }
  const loop = new ErrorBoundary({ timers, onInternalError: failOnInternalError }, {})
  const count = () => {
    iterations.push('')
    counter = setImmediate(count)
  }
  let counter = setImmediate(count)
  const work = (name: string, costMs: number) => {
    nowMs += costMs
    iterations[iterations.length - 1] += name
  }
  return {
    loop,
    work,
    task: async (name: string, slices: number, costMs: number, priority?: number) => {
      for (let slice = 0; slice < slices; slice++) {
        await yieldToEventLoop(loop, priority)
        work(name, costMs)
      }
    },
    /** Resolves with the names of the work done in each iteration. */
    finish: async (...tasks: unknown[]) => {
      await Promise.all(tasks).finally(() => clearImmediate(counter))
      return iterations.filter((names) => names !== '')
    }
  }
}

describe('the scheduler', () => {
  it('shares one budget among different kinds of work', async () => {
    const { finish, loop, task, work } = eventLoop()
    function* steps() {
      for (let step = 0; step < 3; step++) {
        yield
        work('q', 5)
      }
    }
    const paced = pacer(loop)([1, 2, 3], () => work('p', 5), 1_000)
    const iterations = await finish(paced, new TaskQueue(loop).run(steps()), task('a', 3, 5), task('b', 3, 5))
    expect(iterations.join('')).to.have.length(12)
    expect(Math.max(...iterations.map(({ length }) => length))).to.equal(2)
  })

  it('does not delay cheap slices, and runs each task at most once per iteration', async () => {
    const { finish, task } = eventLoop()
    expect(await finish(task('a', 2, 1), task('b', 2, 1), task('c', 2, 1))).to.deep.equal(['abc', 'abc'])
  })

  it('prefers urgent work without starving the rest', async () => {
    const { finish, task } = eventLoop()
    const iterations = await finish(
      task('a', 2, 10),
      task('b', 2, 10),
      task('L', 1, 10, Priority.shardLoad),
      task('N', 2, 10, Priority.node)
    )
    expect(iterations.join(' ')).to.equal('N a N b L a b')
  })

  it('continues a task queue after a task fails', async () => {
    const { finish, loop, work } = eventLoop()
    const queue = new TaskQueue(loop)
    function* steps(name: string) {
      yield
      if (name === 'throws') throw new Error(name)
      yield name === 'rejects' ? Promise.reject(new Error(name)) : Promise.resolve()
      work(name, 1)
    }
    const results = Promise.allSettled(['throws', 'rejects', 'works'].map(async (name) => queue.run(steps(name))))
    expect(await finish(results)).to.deep.equal(['works'])
    expect((await results).map(({ status }) => status)).to.deep.equal(['rejected', 'rejected', 'fulfilled'])
  })
})
