// `make bench-grpc`: measures the gRPC API with a generated Go client, and compares it with franz-go on the Kafka port.
//
// ONLY=forms,calls,rates,latency,idle-* selects parts, ROUNDS=n sets the measured rounds, and FORMAT=json prints JSON.
// SMOKE=1 only checks that the benchmark works.

import { mkdirSync, rmSync } from 'node:fs'
import { inspect } from 'node:util'

import { connect } from '../../../../src/client/index.ts'
import { repoPath } from '../../../support/paths.ts'
import { selectParts, withCluster } from '../comparison.ts'
import { formatMeasurements, isMet, type Measurement, type RowMeasurement } from '../measurement.ts'
import { currentOrigin } from '../peers/kafka/results.ts'
import { buildLoadGenerator, LoadGenerator } from './load-generator.ts'
import { PARTS, type Part } from './parts.ts'

const DIR = repoPath('.cache/bench-grpc')

function runPart(program: string, part: Part): Promise<Measurement[]> {
  return withCluster(DIR, { brokers: part.brokers }, async ({ bootstrap, brokers }) => {
    await using weir = await connect({ bootstrap })
    let topics = 0
    const createTopic = async (partitions: number) => {
      const name = `bench-${++topics}`
      await weir.admin.createTopic({ name, partitions, replicationFactor: brokers.length })
      return name
    }
    return await part.measure({ brokers, createTopic, generator: new LoadGenerator(program, brokers[0]!) })
  })
}

// Exiting through process.exit runs the exit handlers that kill all nodes.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))
const selected = selectParts(Object.keys(PARTS))
const built = await buildLoadGenerator()
mkdirSync(DIR, { recursive: true })
const rows: RowMeasurement[] = []
for (const row of selected) {
  try {
    for (const measurement of await runPart(built, PARTS[row]!)) rows.push({ row, ...measurement })
    process.stderr.write(`[${Math.round(performance.now() / 1000)} s] ${row}\n`)
  } catch (error) {
    process.stderr.write(`${row} failed: ${inspect(error)}\n`)
    rows.push({ row, figure: 'failed', value: undefined, unit: '', note: String(error) })
    process.exitCode = 1
  }
}
rmSync(DIR, { recursive: true, force: true })
const { code, machine } = currentOrigin()
const text =
  process.env['FORMAT'] === 'json'
    ? JSON.stringify({ code, machine, measurements: rows.map((row) => ({ ...row, met: isMet(row) })) }, undefined, 2)
    : `${code} on ${machine}\n${formatMeasurements(rows)}`
process.stdout.write(`${text}\n`)
