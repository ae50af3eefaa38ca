// The child process of `make bench-clients`. It runs the `Job` in its argument with one client, and prints a `Result`.

import { setPriority } from '../../environment.ts'
import { ADAPTERS, type Adapter, type Target } from './adapters.ts'
import { checksumOf, EVENTS } from './events.ts'

export interface ProduceLoad {
  readonly kind: 'produce'
  readonly warmUpMs: number
  readonly timedMs: number
}

export interface ConsumeLoad {
  readonly kind: 'consume'
  readonly group: string
  /** The number of records in the topic. */
  readonly records: number
  readonly warmUp: { readonly topic: string; readonly records: number }
}

export interface Job {
  readonly client: string
  readonly target: Target
  readonly load: ProduceLoad | ConsumeLoad
}

export interface Timing {
  readonly recordsPerSecond: number
  /** The user and system time of all threads of the client's process. */
  readonly cpuMicrosPerRecord: number
}

export interface Result extends Timing {
  /** The number of records that were consumed in the timed pass, or acknowledged in total. */
  readonly records: number
  /** The sum of `checksumOf` for the consumed records. */
  readonly checksum?: number
}

function startTiming(): (records: number) => Timing {
  const startMs = performance.now()
  const startCpu = process.cpuUsage()
  return (records) => {
    const { system, user } = process.cpuUsage(startCpu)
    return {
      recordsPerSecond: (records * 1000) / (performance.now() - startMs),
      cpuMicrosPerRecord: (system + user) / records
    }
  }
}

async function produce(adapter: Adapter, target: Target, { timedMs, warmUpMs }: ProduceLoad): Promise<Result> {
  const send = await adapter.producer(target)
  const sendFor = async (durationMs: number) => {
    const endMs = performance.now() + durationMs
    let records = 0
    const lanes = Array.from({ length: adapter.callsInFlight }, async () => {
      for (; performance.now() < endMs; records += EVENTS.length) await send(EVENTS)
    })
    await Promise.all(lanes)
    return records
  }
  // The first call connects to the leaders and obtains a producer id.
  await send(EVENTS)
  const untimed = EVENTS.length + (await sendFor(warmUpMs))
  const stop = startTiming()
  const timed = await sendFor(timedMs)
  return { ...stop(timed), records: untimed + timed }
}

/**
 * Times a whole topic from its first record, which excludes joining the group. The warm-up has its own topic, because a
 * client could otherwise prefetch and decode the timed records before the clock starts.
 */
function consume(adapter: Adapter, target: Target, group: string, expected: number): Promise<Result> {
  return new Promise((resolve, reject) => {
    let stop = startTiming()
    let records = 0
    let checksum = 0
    const visit = (key: Uint8Array, value: Uint8Array) => {
      if (records === 0) stop = startTiming()
      checksum += checksumOf(key, value)
      if (++records === expected) resolve({ ...stop(records), records, checksum })
    }
    adapter.consume(target, group, visit).catch(reject)
  })
}

async function runJob({ client, load, target }: Job): Promise<Result> {
  const adapter = ADAPTERS[client]!
  if (load.kind === 'produce') return produce(adapter, target, load)
  const { group, records, warmUp } = load
  await consume(adapter, { ...target, topic: warmUp.topic }, `${group}-warm-up`, warmUp.records)
  return consume(adapter, target, group, records)
}

setPriority([process.pid])
const result = await runJob(JSON.parse(process.argv[2]!) as Job)
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0))
