// The measurements of `make bench-grpc`. test/tools/bench/README.md describes their method.

import { setTimeout as sleep } from 'node:timers/promises'

import type { LocalNode } from '../../../../src/cli/local/local-node.ts'
import { countFromEnvironment } from '../environment.ts'
import type { Measurement } from '../measurement.ts'
import { delayedLink } from '../peers/kafka/network.ts'
import { IS_SMOKE } from '../peers/kafka/options.ts'
import { cpuSeconds, idleCpuPercent, rssMib } from '../process-usage.ts'
import type { Load, LoadGenerator } from './load-generator.ts'

const ROUNDS = countFromEnvironment('ROUNDS', IS_SMOKE ? 1 : 3)
const PARTITIONS = 6
const ROUND_TRIP_MS = 20
const scaled = (count: number) => (IS_SMOKE ? count / 10 : count)

export interface Setup {
  /** The load generator connects to the first broker. */
  readonly brokers: readonly LocalNode[]
  readonly generator: LoadGenerator
  /** Creates a topic with a replica on every broker, and returns its name. */
  createTopic(partitions: number): Promise<string>
  deleteTopic(name: string): Promise<unknown>
}

export interface Part {
  readonly brokers: number
  /** If true and BASELINE is set, `measure` also gets a cluster of that checkout. */
  readonly hasBaseline?: boolean
  readonly measure: (setup: Setup, baseline?: Setup) => Promise<Measurement[]>
}

export const PARTS: Readonly<Record<string, Part>> = {
  forms: { brokers: 1, measure: compareForms },
  calls: { brokers: 1, measure: compareCalls },
  rates: { brokers: 3, measure: compareRates },
  latency: { brokers: 3, measure: compareLatencies },
  distance: { brokers: 3, hasBaseline: true, measure: compareDistances },
  'idle-plain': { brokers: 3, measure: (setup) => measureIdle(setup, '') },
  'idle-groups': { brokers: 3, measure: (setup) => measureIdle(setup, 'idle-') }
}

/** Runs the workloads in turn, once to warm up and then `ROUNDS` times. Returns the results of each workload. */
async function alternate<T>(workloads: readonly string[], measure: (workload: string) => Promise<T>): Promise<T[][]> {
  const results = workloads.map((): T[] => [])
  for (let round = IS_SMOKE ? 1 : 0; round <= ROUNDS; round++) {
    for (const [index, workload] of workloads.entries()) {
      const result = await measure(workload)
      if (round > 0) results[index]!.push(result)
    }
  }
  return results
}

const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!

/** Returns the median of each side, and the ratio of each later side to the first. */
function compare(
  subject: string,
  unit: string,
  names: readonly string[],
  sides: readonly (readonly number[])[],
  aim?: Measurement['aim']
): Measurement[] {
  return sides.flatMap((values, index) => {
    const figure = `${subject}: ${names[index]}`
    const note = `rounds: ${values.map((value) => Number(value.toPrecision(3))).join(', ')}`
    const own = { figure, key: figure, value: median(values), unit, note, rounds: ROUNDS }
    const key = `${figure} / ${names[0]}`
    const ratio = { figure: key, key, value: own.value / median(sides[0]!), unit: '×' }
    return index === 0 ? [own] : [own, { ...ratio, ...(aim && { aim }) }]
  })
}

function cpuMicrosPerRecord(
  { brokers, generator }: Setup,
  workloads: readonly string[],
  load: Load
): Promise<number[][]> {
  const used = () => cpuSeconds(brokers[0]!.pid) ?? NaN
  return alternate(workloads, async (workload) => {
    const before = used()
    await generator.run(workload, load)
    return ((used() - before) * 1e6) / load.count
  })
}

async function compareForms(setup: Setup): Promise<Measurement[]> {
  const load = { topic: await setup.createTopic(1), count: scaled(500_000), perCall: 1_000, callers: 4 }
  const rows: Measurement[] = []
  for (const action of ['produce', 'fetch']) {
    const sides = await cpuMicrosPerRecord(setup, [`${action}-batches`, `${action}-records`], load)
    rows.push(...compare(`broker CPU to ${action}`, 'µs/record', ['BATCHES', 'RECORDS'], sides, { most: 2 }))
  }
  return rows
}

async function compareCalls(setup: Setup): Promise<Measurement[]> {
  const topic = await setup.createTopic(1)
  const rows: Measurement[] = []
  for (const [callers, count] of [
    [16, 10_000],
    [1, 1_500]
  ] as const) {
    const load = { topic, callers, count: scaled(count) }
    const sides = await cpuMicrosPerRecord(setup, ['kafka-request', 'produce-records', 'publish'], load)
    rows.push(
      ...compare(`broker CPU, ${callers} in flight`, 'µs/call', ['Kafka', 'Data.Produce', 'Publish'], sides, {
        most: 2
      })
    )
  }
  return rows
}

async function compareRates(setup: Setup): Promise<Measurement[]> {
  const topic = await setup.createTopic(PARTITIONS)
  let groups = 0
  const measure = (count: number) => async (workload: string) => {
    const load = { topic, count: scaled(count), perCall: 2_500, callers: 4, group: `rate-${++groups}` }
    const { records, seconds } = await setup.generator.run(workload, load)
    return records / seconds
  }
  const writes = await alternate(['kafka-produce', 'publish'], measure(400_000))
  const reads = await alternate(['kafka-consume', 'subscribe'], measure(800_000))
  return [
    ...compare('write', 'records/s', ['franz-go', 'Publish'], writes, { least: 0.6 }),
    ...compare('read in a group', 'records/s', ['franz-go', 'Subscribe'], reads, { least: 0.4 })
  ]
}

async function compareLatencies(setup: Setup): Promise<Measurement[]> {
  const rows: Measurement[] = []
  for (const [subject, ...workloads] of [
    ['acknowledged', 'kafka-send', 'publish'],
    ['received', 'kafka-deliver', 'deliver']
  ]) {
    const sides = await alternate(workloads, async (workload) =>
      setup.generator.run(workload, { topic: await setup.createTopic(PARTITIONS), count: scaled(500) })
    )
    for (const percentile of ['p50', 'p99'] as const) {
      const values = sides.map((rounds) => rounds.map((round) => round[`${percentile}Ms`]))
      rows.push(...compare(`until ${subject}, ${percentile}`, 'ms', ['franz-go', 'Records'], values))
    }
  }
  return rows
}

/** The relay of the delayed link takes CPU time from the brokers, so the link is also measured without a delay. */
async function compareDistances(setup: Setup, baseline?: Setup): Promise<Measurement[]> {
  const near = 'relay, 0 ms'
  const far = `relay, ${ROUND_TRIP_MS} ms`
  const legs = new Map([
    ['loopback', { on: setup, launcher: [] as string[] }],
    [near, { on: setup, launcher: delayedLink(0) }],
    [far, { on: setup, launcher: delayedLink(ROUND_TRIP_MS) }]
  ])
  if (baseline !== undefined) legs.set('BASELINE', { on: baseline, launcher: [] })
  const names = [...legs.keys()]
  let groups = 0
  const rounds = await alternate(names, async (name) => {
    const { launcher, on } = legs.get(name)!
    const topic = await on.createTopic(PARTITIONS)
    const rateOf = async (workload: string, load: Omit<Load, 'topic'>) => {
      const { records, seconds } = await on.generator.run(workload, { topic, ...load }, launcher)
      return records / seconds
    }
    // The warm-up leaves out the slow start of TCP, of the client's HTTP/2 window and of the pacing.
    const warmUp = scaled(200_000)
    const count = scaled(800_000)
    const rates = {
      Publish: await rateOf('publish', { warmUp, count, perCall: scaled(2_500), callers: 16 }),
      Subscribe: await rateOf('subscribe', { warmUp, count, paced: true, group: `distance-${++groups}` })
    }
    await on.deleteTopic(topic)
    return rates
  })
  return (['Publish', 'Subscribe'] as const).flatMap((method) => {
    const ratesOf = (name: string) => rounds[names.indexOf(name)]!.map((round) => round[method])
    const ratio = (name: string, to: string, aim?: Measurement['aim']): Measurement => ({
      figure: `${method}: ${name} / ${to}`,
      key: `${method}: ${name} / ${to}`,
      value: median(ratesOf(name).map((rate, round) => rate / ratesOf(to)[round]!)),
      unit: '×',
      ...(aim && { aim })
    })
    return [
      ...names.flatMap((name) => compare(method, 'records/s', [name], [ratesOf(name)])),
      ratio(far, near, { least: 0.7 }),
      ratio(far, 'loopback'),
      ...(baseline === undefined ? [] : [ratio('loopback', 'BASELINE', { least: 1 })])
    ]
  })
}

async function measureIdle(setup: Setup, group: string): Promise<Measurement[]> {
  const { brokers, generator } = setup
  const topic = await setup.createTopic(PARTITIONS)
  await generator.run('publish', { topic, count: 1 })
  // The first subscription loads code and creates the offsets topic.
  await generator.run('subscribe', { topic, count: 1, group })
  const pids = brokers.map(({ pid }) => pid)
  const before = pids.map((pid) => rssMib(pid) ?? NaN)
  const count = scaled(1_000)
  return generator.whileSubscribed({ topic, count, group, callers: 50 }, async () => {
    await sleep(scaled(5_000))
    const cpu = await idleCpuPercent(pids, scaled(10_000))
    const growth = pids.map((pid, index) => (rssMib(pid) ?? NaN) - before[index]!)
    return [
      { figure: `${count} subscriptions: added RSS of their broker`, key: 'rss', value: growth[0], unit: 'MiB' },
      {
        figure: `${count} subscriptions: added RSS of all brokers`,
        value: growth.reduce((sum, mib) => sum + mib),
        unit: 'MiB'
      },
      { figure: `${count} subscriptions: CPU of all brokers`, key: 'cpu', value: cpu, unit: '% of a core' }
    ]
  })
}
