// The entry point of a consumer group member or a queue worker in a drill. The process reports its progress on stdout,
// and leaves the group when stdin is closed.

import { setTimeout as sleep } from 'node:timers/promises'

import { noop } from '../../lib/base/async.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import { connect } from '../../client/index.ts'
import type { MemberReport } from '../../drill/group-readers.ts'
import { ORDERED_QUEUE } from '../../drill/ordered-jobs.ts'
import type { QueueReport } from '../../drill/queue-drill.ts'

const CONCURRENCY = 200
/** Each job takes this long, so that a killed worker has unfinished ones. */
const JOB_MS = 20
/** One job in this many fails its first attempt, so that some jobs are waiting whenever a broker is killed. */
const FAILS_EVERY = 100
/** Of this many ordered jobs, one is retried and one is deferred. */
const POSTPONED_EVERY = 20
const POSTPONED_MS = 200

const [role, bootstrap = '', topic = '', group = ''] = process.argv.slice(2)

const weir = await connect({ bootstrap: bootstrap.split(','), timeoutMs: 30_000 })
const stop = new AbortController()
process.stdin
  .once('end', () => {
    stop.abort()
  })
  .resume()

if (role === 'two-queues') await Promise.all([work(), workInOrder()])
else await (role === 'worker' ? work() : consume())
await weir.close()

async function work(): Promise<void> {
  const worker = weir.worker(
    {
      topics: [topic],
      group,
      concurrency: CONCURRENCY,
      onSettled: ({ error, job: { offset, partition }, outcome }) => {
        if (outcome === 'accept' && error === undefined) report({ kind: 'accepted', partition, offset })
      }
    },
    async ({ attempt, offset, partition }) => {
      report({ kind: 'started', partition, offset })
      await sleep(JOB_MS)
      const fails = attempt === 1 && offset % FAILS_EVERY === 0
      report({ kind: fails ? 'failed' : 'processed', partition, offset })
      if (fails) throw new Error('a planned failure')
    }
  )
  stop.signal.addEventListener('abort', () => void worker.close())
  await worker.closed
}

async function workInOrder(): Promise<void> {
  const worker = weir.worker(
    // Without `onSettled`, the worker would print each settlement that a kill interrupts.
    { topics: [ORDERED_QUEUE], group: ORDERED_QUEUE, concurrency: CONCURRENCY, onSettled: noop },
    async (job) => {
      const { attempt, offset } = job
      const startMs = machineMs()
      const wallMs = Date.now()
      await sleep(JOB_MS)
      const retries = offset % POSTPONED_EVERY === 0 && attempt === 1
      const defers = offset % POSTPONED_EVERY === 1 && wallMs < job.timestamp + POSTPONED_MS
      if (retries) job.retryAfter(POSTPONED_MS)
      if (defers) job.defer(POSTPONED_MS)
      const run = { key: Buffer.from(job.key!).toString(), offset, startMs, endMs: machineMs() }
      report({ kind: 'ran', ...run, isEarly: wallMs < Number(job.text()), isProcessed: !retries && !defers })
    }
  )
  stop.signal.addEventListener('abort', () => void worker.close())
  await worker.closed
}

/** Unlike `performance.now`, this monotonic time is the same in all processes. */
function machineMs(): number {
  const [seconds, nanoseconds] = process.hrtime()
  return seconds * 1e3 + nanoseconds / 1e6
}

/** Commits after every poll. */
async function consume(): Promise<void> {
  const consumer = weir.consumer({
    topics: [topic],
    group,
    autoCommit: false,
    onAssigned: (partitions) => {
      for (const { partition } of partitions) {
        report({ kind: 'began', partition, offset: consumer.position(topic, partition)! })
      }
    }
  })
  while (!stop.signal.aborted) {
    const ends = new Map<number, number>()
    const read: { kind: 'read'; partition: number; offset: number; end: number }[] = []
    for (const { offset, partition } of await consumer.poll(100)) {
      const last = read.at(-1)
      // Merge consecutive records into one report.
      if (last?.partition === partition && last.end === offset) last.end++
      else read.push({ kind: 'read', partition, offset, end: offset + 1 })
      ends.set(partition, offset + 1)
    }
    for (const what of read) report(what)
    if (ends.size === 0) continue
    try {
      await consumer.commit()
    } catch (error) {
      // The commit fails if a partition was reassigned. The partition's new owner then reads these records again.
      if (!(error instanceof WeirError)) throw error
      continue
    }
    const held = new Set(consumer.assignment.map(({ partition }) => partition))
    for (const [partition, offset] of ends) if (held.has(partition)) report({ kind: 'committed', partition, offset })
  }
  await consumer.close()
}

function report(what: MemberReport | QueueReport): void {
  process.stdout.write(`${JSON.stringify(what)}\n`)
}
