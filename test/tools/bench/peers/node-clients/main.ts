// `make bench-clients`: compares Weir's SDK with the Kafka clients for Node.js, all against one Weir cluster.
//
// ROUNDS=n sets the number of rounds, and FORMAT=json prints JSON. SMOKE=1 only checks that the benchmark works.

import { mkdirSync, rmSync } from 'node:fs'

import { connect, type Weir } from '../../../../../src/client/index.ts'
import { repoPath } from '../../../../support/paths.ts'
import { run, tailOf } from '../../../../system/interop/external-program.ts'
import { withCluster } from '../../comparison.ts'
import { countFromEnvironment, setPriority } from '../../environment.ts'
import { pidsOf } from '../../harness.ts'
import { storeRun } from '../../stored-runs.ts'
import { IS_SMOKE, reduced } from '../kafka/options.ts'
import { currentOrigin, formatNumber } from '../kafka/results.ts'
import { flushPageCache } from '../kafka/topics.ts'
import { ADAPTERS, type Target } from './adapters.ts'
import type { Job, Result } from './client.ts'
import { BATCH_BYTES, CHECKSUM_PER_CALL, EVENTS, PARTITIONS } from './events.ts'
import { installClients, versionOfClient } from './install.ts'
import { formatTable, summarize, toRunResult, type ClientRounds } from './report.ts'

const DIR = repoPath('.cache/bench-node-clients')
const CLIENT_SCRIPT = repoPath('dist/test/tools/bench/peers/node-clients/client.js')
const CLIENT_TIMEOUT_MS = 60_000
const PRODUCE = { kind: 'produce', warmUpMs: reduced(1_500), timedMs: reduced(3_000) } as const
/** The topics that the consumers read. */
const STORED = { topic: 'stored', records: reduced(600) * EVENTS.length }
const WARM_UP = { topic: 'warm-up', records: reduced(100) * EVENTS.length }
const CLIENTS = Object.keys(ADAPTERS)

class Runner {
  readonly #weir: Weir
  readonly #cluster: Omit<Target, 'topic'>
  #runs = 0

  constructor(weir: Weir, cluster: Omit<Target, 'topic'>) {
    this.#weir = weir
    this.#cluster = cluster
  }

  /** Writes a topic for the consumers. This also warms up the brokers. */
  async fill({ records, topic }: typeof STORED): Promise<void> {
    await this.#createTopic(topic)
    await using producer = this.#weir.producer({ batchBytes: BATCH_BYTES })
    for (let sent = 0; sent < records; sent += EVENTS.length) {
      await Promise.all(EVENTS.map(({ key, value }) => producer.send({ topic, key, value })))
    }
  }

  async produce(client: string): Promise<Result> {
    const topic = `produced-${++this.#runs}`
    await this.#createTopic(topic)
    const result = await this.#run(client, topic, PRODUCE)
    const stored = (await this.#weir.admin.offsets(topic, 'end')).reduce((sum, { offset }) => sum + offset, 0)
    if (stored !== result.records) throw new Error(`${client} sent ${result.records} records, but ${stored} are stored`)
    await this.#weir.admin.deleteTopic(topic)
    return result
  }

  async consume(client: string): Promise<Result> {
    const { records, topic } = STORED
    const load = { kind: 'consume', group: `group-${++this.#runs}`, records, warmUp: WARM_UP } as const
    const result = await this.#run(client, topic, load)
    const checksum = (records / EVENTS.length) * CHECKSUM_PER_CALL
    if (result.checksum !== checksum) throw new Error(`${client} read the wrong records`)
    return result
  }

  async #createTopic(name: string): Promise<void> {
    await this.#weir.admin.createTopic({ name, partitions: PARTITIONS, replicationFactor: 3 })
  }

  async #run(client: string, topic: string, load: Job['load']): Promise<Result> {
    await flushPageCache()
    const job: Job = { client, load, target: { ...this.#cluster, topic } }
    const ended = await run(process.execPath, [CLIENT_SCRIPT, JSON.stringify(job)], { timeoutMs: CLIENT_TIMEOUT_MS })
    if (ended.code !== 0) throw new Error(`${client} failed to ${load.kind}:\n${tailOf(ended)}`)
    const result = JSON.parse(ended.out.trim().split('\n').at(-1)!) as Result
    const figures = `${formatNumber(result.recordsPerSecond)} records/s, ${formatNumber(result.cpuMicrosPerRecord)} µs`
    process.stderr.write(`[${Math.round(performance.now() / 1000)} s] ${load.kind} ${client}: ${figures}\n`)
    return result
  }
}

async function measure(runner: Runner, rounds: number): Promise<ClientRounds[]> {
  for (const topic of [STORED, WARM_UP]) await runner.fill(topic)
  const all = CLIENTS.map((client): ClientRounds => ({ client, produce: [], consume: [] }))
  for (let round = 0; round < rounds; round++) {
    const order = round % 2 === 0 ? all : all.toReversed()
    for (const load of ['produce', 'consume'] as const) {
      for (const one of order) one[load].push(await runner[load](one.client))
    }
  }
  return all
}

// Exiting through process.exit runs the exit handlers that kill all nodes.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))
const rounds = countFromEnvironment('ROUNDS', IS_SMOKE ? 1 : 3)
const installation = await installClients()
rmSync(DIR, { recursive: true, force: true })
mkdirSync(DIR, { recursive: true })
const options = { brokers: 3, controllerConfig: { 'delete.topic.grace.ms': '0' } }
const measured = await withCluster(DIR, options, async (cluster) => {
  setPriority(pidsOf(cluster))
  await using weir = await connect({ bootstrap: cluster.bootstrap })
  const addresses = { installation, grpc: cluster.bootstrap, kafka: cluster.kafkaBootstrap }
  return await measure(new Runner(weir, addresses), rounds)
})
rmSync(DIR, { recursive: true, force: true })
const clients = measured.map((one) => summarize(one, versionOfClient(installation, one.client)))
const { code, machine } = currentOrigin()
const result = toRunResult(clients, rounds)
storeRun('node-clients', result)
const text =
  process.env['FORMAT'] === 'json'
    ? JSON.stringify({ code, machine, rounds, clients }, undefined, 2)
    : `${code} on ${machine}; median (range) of ${rounds} rounds. ${result.remark}\n\n${formatTable(result)}`
process.stdout.write(`${text}\n`)
