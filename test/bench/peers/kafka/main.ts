// `make bench-kafka`: runs the same clients against a real Kafka and against Weir on this machine, prints the ratios
// and saves them in test/bench/results.json. A full run takes more than an hour. Run `make docs` afterwards.
//
// ONLY=name,name selects benchmarks; the others keep their results. ROUNDS=n runs each benchmark n times (default 3).

import { mkdirSync, rmSync } from 'node:fs'
import { cpus } from 'node:os'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { secureNodes } from '../../../../src/cli/secure/secure-files.ts'
import { table } from '../../../../src/cli/output/table.ts'
import { connect } from '../../../../src/client/index.ts'
import { findJars } from '../../../interop/jars.ts'
import { KafkaClients } from './clients.ts'
import { KafkaCluster } from './kafka-cluster.ts'
import { runBenchmark, type BenchmarkResult } from './benchmark.ts'
import { benchmarks, warmUp } from './benchmarks.ts'
import { formatSpread, saveResults } from './results.ts'
import { DIR, kafkaSide, weirSide } from './compared-cluster.ts'

const POM = 'test/bench/peers/kafka/pom.xml'
const PORT = 19_392
const MACHINE = `${cpus().length} × ${cpus()[0]?.model ?? '?'}, Node.js ${process.version}`

function report(text: string): void {
  process.stderr.write(`${text}\n`)
}

async function main(): Promise<void> {
  const found = await findJars(POM)
  if ('missing' in found) throw new Error(`cannot install Kafka: ${found.missing}`)
  const clients = new KafkaClients(found.classpath)
  const all = benchmarks(clients)
  const only = process.env['ONLY']?.split(',') ?? [...all.keys()]
  const unknown = only.find((name) => !all.has(name))
  if (unknown !== undefined)
    throw new Error(`unknown benchmark "${unknown}" in ONLY, expected one of ${[...all.keys()].join(', ')}`)
  const rounds = Number(process.env['ROUNDS'] ?? 3)
  if (!(rounds >= 1 && rounds <= 100)) throw new Error(`ROUNDS must be from 1 to 100, got ${process.env['ROUNDS']}`)

  // Exiting through process.exit runs the exit handlers that kill the nodes of both clusters.
  process.once('SIGINT', () => {
    process.exit(130)
  })
  rmSync(DIR, { recursive: true, force: true })
  mkdirSync(DIR, { recursive: true })
  await secureNodes(DIR, 'kafka', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 1)
  const kafka = new KafkaCluster(found.classpath, DIR, PORT, { certificate: `${DIR}/broker-1.pem` })
  report('starting both clusters')
  const cluster = await LocalCluster.start({
    controllers: 3,
    brokers: 3,
    port: 'free',
    logLevel: 'warn',
    // Kafka and production Weir clusters default to 50 partitions, but `weir up` would use fewer.
    brokerConfig: { 'offsets.topic.num.partitions': '50' }
  })
  try {
    await kafka.start()
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
    const sides = [kafkaSide(kafka, clients, `${DIR}/ca.pem`), weirSide(cluster, weir)] as const
    for (const side of sides) {
      report(`warming up ${side.name}`)
      await warmUp(clients, side)
    }
    const allResults: BenchmarkResult[] = []
    for (const [name, benchmark] of all) {
      if (!only.includes(name)) continue
      const results = await runOrReport(name, () => runBenchmark(benchmark, sides, rounds, report))
      const date = new Date().toISOString().slice(0, 10)
      saveResults(results.map((result) => ({ benchmark: name, ...result, date, machine: MACHINE })))
      allResults.push(...results)
    }
    await weir.close()
    process.stdout.write(`\n${tableOf(allResults)}\n${MACHINE}\n`)
  } finally {
    clients.close()
    await Promise.all([kafka.close(), cluster.close()])
    rmSync(DIR, { recursive: true, force: true })
  }
}

/** Runs one benchmark. A failure is reported and does not stop the other benchmarks. */
async function runOrReport(name: string, run: () => Promise<BenchmarkResult[]>): Promise<BenchmarkResult[]> {
  try {
    return await run()
  } catch (error) {
    process.exitCode = 1
    report(`${name} FAILED: ${String(error)}`)
    return []
  }
}

const HEAD = ['benchmark', 'unit', 'Kafka', 'Weir', 'Weir ÷ Kafka', 'goal', 'met']

function cells(result: BenchmarkResult): string[] {
  const { ceiling, ratio } = result
  const goal = 'least' in ratio ? `≥ ${ratio.least}` : `≤ ${ratio.most}`
  return [
    result.title,
    result.unit,
    formatSpread(result.kafka),
    formatSpread(result.weir),
    formatSpread(result.measured),
    ceiling === undefined ? goal : `${goal}, and Weir ≤ ${ceiling}`,
    result.met ? 'yes' : 'no'
  ]
}

function tableOf(allResults: readonly BenchmarkResult[]): string {
  return table(HEAD, allResults.map(cells))
}

await main()
