// Runs one script against Weir and a real Kafka at the same time, and prints the results side by side.

import { join } from 'node:path'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { table } from '../../../../src/cli/output/table.ts'
import { LOCAL_GROUPS } from '../../../../src/lib/config/local-settings.ts'
import { makeTempDir } from '../../../support/paths.ts'
import type { Client } from '../clients.ts'
import { ClusterUnderTest } from '../cluster-under-test.ts'
import type { ClientProgram } from '../program.ts'
import { startRealKafka } from '../real-kafka.ts'
import { runScript, SESSION_MS, type RunCounts, type CopyWorkload } from './script-run.ts'
import type { FaultStep } from './script.ts'
import { COUNTS, MAX_RUNS, worseCounts, type CountName } from './verdict.ts'

export interface ComparisonRow extends CopyWorkload {
  readonly client: string
  /** The results of the runs against Weir, one entry per run. */
  readonly weir: readonly RunCounts[]
  readonly kafka: readonly RunCounts[]
  readonly worse: readonly CountName[]
}

type ProgramFactory = (bootstrap: string) => ClientProgram

/**
 * True if the client supports the `copy` command and can connect to both Weir and Kafka. gRPC clients cannot connect to
 * Kafka.
 */
export const isComparable = ({ protocol, lacks }: Client) => protocol === 'kafka' && !lacks.includes('copy')

export class Comparison implements AsyncDisposable {
  readonly #closers: (() => unknown)[] = []
  #weir!: ClusterUnderTest
  #kafka!: ClusterUnderTest

  /** Starts one broker of each kind, with the same settings for groups and transactions. */
  static async start(kafkaClasspath: string): Promise<Comparison> {
    const comparison = new Comparison()
    await comparison.#start(kafkaClasspath).catch(async (error: unknown) => {
      await comparison[Symbol.asyncDispose]()
      throw error
    })
    return comparison
  }

  async #start(kafkaClasspath: string): Promise<void> {
    const settings = { ...LOCAL_GROUPS, 'group.consumer.session.timeout.ms': String(SESSION_MS) }
    const dir = makeTempDir('bad-network')
    this.#closers.push(() => {
      dir.remove()
    })
    const kafka = await startRealKafka(kafkaClasspath, join(dir.path, 'kafka'), {
      ...settings,
      'group.consumer.min.session.timeout.ms': String(SESSION_MS)
    })
    this.#closers.push(() => kafka.close())
    const weir = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      logLevel: 'error',
      brokerConfig: settings,
      onNote: console.error
    })
    this.#closers.push(() => weir.close())
    this.#weir = await ClusterUnderTest.open(weir.kafkaBootstrap[0])
    this.#closers.push(() => this.#weir[Symbol.asyncDispose]())
    this.#kafka = await ClusterUnderTest.open(kafka.bootstrap)
    this.#closers.push(() => this.#kafka[Symbol.asyncDispose]())
  }

  /**
   * Runs every workload that the client supports, and returns one row for each. The workloads run concurrently, because
   * they mostly wait. `log` is called for each counted event, such as a rebalance or restart.
   */
  rowsOf(
    { name, lacks }: Client,
    start: ProgramFactory,
    script: readonly FaultStep[],
    log: (line: string) => void
  ): Promise<ComparisonRow[]> {
    const workloads: CopyWorkload[] = [{ protocol: 'classic', isTransactional: false }]
    if (!lacks.includes('transactions')) workloads.push({ protocol: 'classic', isTransactional: true })
    if (!lacks.includes('consumer protocol')) {
      workloads.push({
        protocol: 'consumer',
        isTransactional: !lacks.includes('transactions in the consumer protocol')
      })
    }
    return Promise.all(
      workloads.map(async (workload) => {
        const row = {
          client: name,
          ...workload,
          weir: [] as RunCounts[],
          kafka: [] as RunCounts[],
          worse: [] as CountName[]
        }
        do {
          const label = `${name}, ${workload.protocol}, ${loopOf(workload)}, run ${row.weir.length + 1}`
          const run = (broker: string, cluster: ClusterUnderTest) =>
            runScript(script, {
              brokerName: broker,
              cluster,
              start,
              workload,
              onNote: (note) => {
                log(`${label}, ${broker}: ${note}`)
              }
            })
          const [weir, kafka] = await Promise.all([run('Weir', this.#weir), run('Kafka', this.#kafka)])
          row.weir.push(weir)
          row.kafka.push(kafka)
          row.worse = worseCounts(row.weir, row.kafka, workload.isTransactional)
        } while (row.worse.length > 0 && !row.worse.includes('lost') && row.weir.length < MAX_RUNS)
        return row
      })
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const close of this.#closers.splice(0).toReversed()) await close()
  }
}

const loopOf = ({ isTransactional }: CopyWorkload) => (isTransactional ? 'transactional' : 'at least once')

export function tableOf(rows: readonly ComparisonRow[]): string {
  const range = (runs: readonly RunCounts[], count: CountName) =>
    [...new Set([Math.min, Math.max].map((extreme) => extreme(...runs.map((run) => run[count]))))].join('-')
  return `Each count is Weir / Kafka; a range covers several runs.\n${table(
    ['client', 'protocol', 'loop', ...COUNTS, 'runs', 'Weir is'],
    rows.map((row) => [
      row.client,
      row.protocol,
      loopOf(row),
      ...COUNTS.map((count) => `${range(row.weir, count)} / ${range(row.kafka, count)}`),
      row.weir.length,
      row.worse.length === 0 ? 'no worse' : `WORSE: ${row.worse.join(', ')}`
    ])
  )}`
}
