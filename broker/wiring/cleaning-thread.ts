// Runs the file I/O of log compaction in a worker thread. In each round of compaction, the thread is started for the
// first log that needs cleaning. The thread exits after the last log, so that all of its memory is freed.

import { nodeDisk } from '../../src/lib/os/node-disk.ts'
import { systemClock, systemRandom, systemTimers } from '../../src/lib/os/system.ts'
import { WorkerClient, lowerThreadPriority, serveThread } from '../../src/lib/os/thread.ts'
import { SegmentCleaner, type RewriteResult, type SegmentCleaning } from '../log/compaction/segment-cleaner.ts'

export function cleaningThread(): SegmentCleaning {
  let thread: WorkerClient | undefined
  const call = (name: 'readKeys' | 'rewrite', request: unknown, signal: AbortSignal) => {
    if (thread === undefined || thread.hasExited) thread = new WorkerClient(import.meta.url)
    return thread.call(name, request, signal)
  }
  return {
    readKeys: async (request, signal) => (await call('readKeys', request, signal)) as number,
    rewrite: async (request, signal) => (await call('rewrite', request, signal)) as RewriteResult,
    end: () => {
      thread?.terminate()
      thread = undefined
    }
  }
}

serveThread(import.meta.url, () => {
  lowerThreadPriority()
  const cleaner = new SegmentCleaner({
    disk: nodeDisk(),
    clock: systemClock(),
    timers: systemTimers(),
    random: systemRandom()
  })
  return {
    readKeys: (request: Parameters<SegmentCleaning['readKeys']>[0], signal) => cleaner.readKeys(request, signal),
    rewrite: (request: Parameters<SegmentCleaning['rewrite']>[0], signal) => cleaner.rewrite(request, signal)
  }
})
