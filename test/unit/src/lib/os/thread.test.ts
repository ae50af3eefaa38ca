// Tests calls to a worker thread: results, errors, aborts, and termination of the worker.

import { expect } from 'chai'
import { readdirSync, readFileSync } from 'node:fs'
import { getPriority, platform, setPriority } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

import { WorkerClient, lowerThreadPriority, serveThread } from '../../../../../src/lib/os/thread.ts'
import { DiskError } from '../../../../../src/lib/ports.ts'
import { failureOf } from '../../../../support/failures.ts'

serveThread(import.meta.url, () => ({
  double: (request: number) => Promise.resolve(request * 2),
  failDisk: () => Promise.reject(new DiskError('ENOSPC', '/data', 'full')),
  wait: (_request: undefined, signal) =>
    new Promise((_resolve, reject) => {
      signal.addEventListener('abort', () => {
        reject(new Error('heard it'))
      })
    }),
  niceness: () => {
    lowerThreadPriority()
    return Promise.resolve(nicenesses())
  },
  alreadyLow: () => {
    setPriority(0, 15)
    lowerThreadPriority()
    return Promise.resolve(getPriority(0))
  },
  exit: () => {
    process.exit(1)
  }
}))

/** Returns the nice value of each thread of this process, in ascending order. */
function nicenesses(): readonly number[] {
  const tasks = '/proc/self/task'
  return readdirSync(tasks)
    .flatMap((id) => {
      try {
        const stat = readFileSync(`${tasks}/${id}/stat`, 'utf8')
        return [Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[16])]
      } catch (error) {
        // The thread has exited in the meantime. Reading an already opened file then fails with ESRCH.
        if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) return []
        throw error
      }
    })
    .sort((a, b) => a - b)
}

// The worker thread also loads this file, and Mocha's `describe` is not defined there.
if (typeof describe === 'function') {
  describe('thread', function () {
    it('returns values, and preserves DiskError', async () => {
      const thread = new WorkerClient(import.meta.url)
      expect(await Promise.all([thread.call('double', 4), thread.call('double', 5)])).to.deep.equal([8, 10])
      const error = (await failureOf(thread.call('failDisk', undefined))) as DiskError
      expect(error).to.be.instanceOf(DiskError)
      expect([error.code, error.path, error.message]).to.deep.equal(['ENOSPC', '/data', 'full'])
      thread.terminate()
    })

    it('forwards an abort to the worker, and rejects with its reason', async () => {
      const thread = new WorkerClient(import.meta.url)
      const aborter = new AbortController()
      const waiting = thread.call('wait', undefined, aborter.signal)
      await thread.call('double', 1)
      aborter.abort(new Error('enough'))
      expect(String(await failureOf(waiting))).to.equal('Error: enough')
      thread.terminate()
    })

    it('does not keep the process alive', async () => {
      const thread = new WorkerClient(import.meta.url)
      await thread.call('double', 1)
      // Threads from earlier tests may still be exiting.
      while (process.getActiveResourcesInfo().includes('MessagePort')) await sleep(10)
      thread.terminate()
    })

    it('lowers only the priority of the worker', async function () {
      if (platform() !== 'linux') this.skip()
      const thread = new WorkerClient(import.meta.url)
      const before = nicenesses()
      const after = (await thread.call('niceness', undefined)) as readonly number[]
      expect(after.filter((value) => value === 10)).to.have.length(1)
      expect(after[0]).to.equal(before[0])
      thread.terminate()
    })

    it('keeps an already lower priority, which only root could raise', async function () {
      if (platform() !== 'linux') this.skip()
      const thread = new WorkerClient(import.meta.url)
      expect(await thread.call('alreadyLow', undefined)).to.equal(15)
      thread.terminate()
    })

    it('rejects pending calls when the worker exits', async () => {
      const thread = new WorkerClient(import.meta.url)
      expect(String(await failureOf(thread.call('exit', undefined)))).to.match(/has exited/)
      expect(thread.hasExited).to.equal(true)
      expect(String(await failureOf(thread.call('double', 1)))).to.match(/has exited/)
    })
  })
}
