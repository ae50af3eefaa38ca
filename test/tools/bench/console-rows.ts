// Measures what the web console costs producers: during a search of 1 GB, and while pages are open. The requests are
// those that the pages send. No browser runs, because it would take CPU time from the cluster. PAIRS=n sets the number
// of throughput measurements with and without open pages (default 7).

import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

import type { BenchContext, Load } from '../../../src/cli/bench/context.ts'
import { benchLatency } from '../../../src/cli/bench/latency.ts'
import { benchProduce } from '../../../src/cli/bench/produce.ts'
import { withTopic } from '../../../src/cli/bench/topic.ts'
import type { SearchRequest, SearchResponse } from '../../../src/web/console/api/records.ts'
import { ConsoleClient } from '../../system/console/console-client.ts'
import { median } from '../../support/numbers.ts'
import { countFromEnvironment } from './environment.ts'
import { pidsOf, type Harness } from './harness.ts'
import type { Measurement } from './measurement.ts'
import { childrenOf, idleCpuPercent, rssMib } from './process-usage.ts'

const SEARCHED_BYTES = 1e9
const RECORDS_PER_FLUSH = 10_000
const RATE = 1_000
const SLICE_MS = 6_000
const SLICES_MAX = 15
/** The page also stops a search after a minute. */
const SEARCH_MS_MAX = 60_000
const RUN_MS = 3_000
const CPU_PAIRS = 3
/** A multiple of every polling interval. */
const CPU_PERIOD_MS = 15_000

const LOAD: Load = {
  topic: undefined,
  partitions: 6,
  replicationFactor: 3,
  flushMode: 'sync',
  records: Infinity,
  durationMs: RUN_MS,
  recordBytes: 1_024,
  batchBytes: 65_536,
  acks: 'all',
  compression: 'none',
  lingerMs: 2
}

const PEAK_LOAD: Load = { ...LOAD, batchBytes: 131_072, lingerMs: 5 }

async function consoleOf(harness: Harness): Promise<ConsoleClient> {
  const client = new ConsoleClient(`http://${(await harness.cluster()).brokers[0]!.http}/console/`)
  await client.get('session')
  return client
}

export async function consoleMemoryRow(harness: Harness): Promise<Measurement[]> {
  const client = await consoleOf(harness)
  await client.get('topics')
  // The console is the only child process of a broker that has served no schemas.
  const [pid] = childrenOf((await harness.cluster()).brokers[0]!.pid)
  const value = pid === undefined ? undefined : rssMib(pid)
  return [{ figure: 'RSS of the console process after its first requests', key: 'rss', value, unit: 'MiB' }]
}

/** Writes JSON values of about 1 KiB, whose `id` is the last field. Resolves with the id of the last one. */
async function fill({ weir }: BenchContext, topic: string): Promise<number> {
  const items = JSON.stringify(Array.from({ length: 25 }, (_, n) => ({ sku: `SKU-${1000 + n}`, price: 10.5 + n, n })))
  const producer = weir.producer({ batchBytes: 131_072, lingerMs: 5 })
  let id = 0
  for (let bytes = 0; bytes < SEARCHED_BYTES;) {
    const values = Array.from({ length: RECORDS_PER_FLUSH }, () => `{"items":${items},"id":${++id}}`)
    await Promise.all(values.map((value) => producer.send({ topic, value })))
    bytes += values.reduce((sum, { length }) => sum + length, 0)
  }
  await producer.close()
  return id
}

/** A search that can be suspended. Every value is parsed to its end, because each contains the field's name. */
class SlicedSearch {
  bytes = 0
  isFinished = false
  readonly #client: ConsoleClient
  readonly #request: SearchRequest
  #cursor: string | undefined
  #matches = 0

  constructor(client: ConsoleClient, topic: string, id: number) {
    this.#client = client
    this.#request = { topic, where: `id=${id}`, order: 'newest' }
  }

  async continueFor(durationMs: number): Promise<void> {
    const endMs = performance.now() + durationMs
    while (!this.isFinished && performance.now() < endMs) {
      const request = { ...this.#request, cursor: this.#cursor }
      const response = await this.#client.post<SearchResponse>('records/search', { ...request, decode: true })
      this.bytes += response.scannedBytes
      this.#matches += response.records.length
      this.#cursor = response.cursor
      this.isFinished = response.cursor === undefined
    }
    if (this.isFinished && this.#matches !== 1)
      throw new Error(`the search found ${this.#matches} records instead of 1`)
  }
}

export async function consoleSearchRow(harness: Harness): Promise<readonly Measurement[]> {
  const context = await harness.context()
  const client = await consoleOf(harness)
  const p99 = async () => (await benchLatency(context, { ...LOAD, durationMs: SLICE_MS }, RATE)).produceMs.p99
  return withTopic(context, { ...LOAD, replicationFactor: 1 }, async ({ name }) => {
    const search = new SlicedSearch(client, name, await fill(context, name))
    // Discard the first run, because the cluster is still cold.
    await p99()
    // Periods of equal length alternate, so that pauses of the disk or the machine affect both sides alike.
    const without: number[] = []
    const during: number[] = []
    let searchMs = 0
    while (!search.isFinished && during.length < SLICES_MAX) {
      without.push(await p99())
      const startMs = performance.now()
      const searching = search.continueFor(SLICE_MS).then(() => (searchMs += performance.now() - startMs))
      during.push((await Promise.all([p99(), searching]))[0])
    }
    const summary = (values: readonly number[]) =>
      `${median(values).toFixed(1)} ms (${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)})`
    return [
      {
        figure: 'produce p99 during ÷ without a search of 1 GB in the console',
        value: median(during.map((value, index) => value / without[index]!)),
        unit: '×',
        aim: { most: 2 },
        note: `median of ${during.length} pairs; ${summary(during)} during, ${summary(without)} without`
      },
      {
        figure: '  duration of the search',
        value: searchMs / 1000,
        unit: 's',
        aim: { most: SEARCH_MS_MAX / 1000 },
        note: `${Math.round(search.bytes / 1e6)} MB read`
      }
    ]
  })
}

/**
 * Sends the requests of two open windows, the overview and a live tail of `topic`, until `signal` is aborted. If
 * `isReplay` is set, the tail does not advance, so each poll finds more records than it shows, as it does under load.
 */
async function keepOpen(client: ConsoleClient, topic: string, signal: AbortSignal, isReplay = false): Promise<void> {
  const poll = async (intervalMs: number, load: () => Promise<unknown>) => {
    while (!signal.aborted) {
      await load()
      await sleep(intervalMs, undefined, { signal }).catch(() => undefined)
    }
  }
  let cursor: string | undefined
  await Promise.all([
    poll(3_000, () => client.get('overview')),
    poll(5_000, () => client.get('history?limit=6')),
    poll(1_000, async () => {
      const request: SearchRequest = { topic, order: 'newest', cursor }
      const { tailCursor } = await client.post<SearchResponse>('records/search', request)
      if (!isReplay) cursor = tailCursor
    })
  ])
}

export async function openConsoleRow(harness: Harness): Promise<readonly Measurement[]> {
  const context = await harness.context()
  const client = await consoleOf(harness)
  const produce = (isOpen: boolean) =>
    withTopic(context, LOAD, async ({ name }) => {
      const closing = new AbortController()
      const [{ mbPerSecond }] = await Promise.all([
        benchProduce(context, { ...PEAK_LOAD, topic: name }).finally(() => closing.abort()),
        isOpen && keepOpen(client, name, closing.signal)
      ])
      return mbPerSecond
    })
  await produce(true)
  await produce(true)
  const otherLoad = await harness.otherLoad()
  const ratios: number[] = []
  const pairs = countFromEnvironment('PAIRS', 7)
  for (let round = 0; round < pairs; round++) {
    // Alternate the order, so that neither measurement always runs right after the other.
    const isOpenFirst = round % 2 === 0
    const first = await produce(isOpenFirst)
    const second = await produce(!isOpenFirst)
    ratios.push(isOpenFirst ? first / second : second / first)
  }
  return [
    {
      figure: 'produce throughput with ÷ without an open overview and live tail',
      value: median(ratios),
      unit: '×',
      aim: { least: 0.97 },
      otherLoad: otherLoad(),
      note: `median of ${pairs} pairs, from ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`
    }
  ]
}

/**
 * Measures the CPU time that open pages take from a saturated machine, which varies much less than its throughput. The
 * producer has finished by then, because its own variation would hide the difference.
 */
export async function consoleCpuRow(harness: Harness): Promise<readonly Measurement[]> {
  const context = await harness.context()
  const client = await consoleOf(harness)
  const nodes = pidsOf(await harness.cluster())
  const pids = [...nodes, ...nodes.flatMap(childrenOf)]
  const percentOfAllCores = async () => (await idleCpuPercent(pids, CPU_PERIOD_MS)) / availableParallelism()
  return withTopic(context, LOAD, async ({ name }) => {
    await benchProduce(context, { ...PEAK_LOAD, topic: name })
    const whileOpen = async () => {
      const closing = new AbortController()
      const measuring = percentOfAllCores().finally(() => closing.abort())
      return (await Promise.all([measuring, keepOpen(client, name, closing.signal, true)]))[0]
    }
    // Discard the first period, in which the console connects and loads its code.
    await whileOpen()
    const costs: number[] = []
    while (costs.length < CPU_PAIRS) costs.push((await whileOpen()) - (await percentOfAllCores()))
    return [
      {
        figure: 'CPU that an open overview and live tail add to the console and all nodes',
        value: median(costs),
        unit: '% of all cores',
        aim: { most: 3 },
        note: `median of ${CPU_PAIRS} pairs, from ${Math.min(...costs).toFixed(1)} to ${Math.max(...costs).toFixed(1)}`
      }
    ]
  })
}
