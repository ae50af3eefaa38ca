// `make bench-tiering`: measures tiered storage. The table is printed and saved in .cache/bench-tiering.txt.
//
// ONLY=idle,manifests,cold,distant,produce,replica selects parts. `idle` compares with the built checkout in BASELINE, and
// `distant` needs MinIO. SMOKE=1 only checks that the benchmark works.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { inspect } from 'node:util'

import { table } from '../../../../src/cli/output/table.ts'
import { classpathOf, KAFKA_POM } from '../peers/kafka/classpath.ts'
import { KafkaClients } from '../peers/kafka/clients.ts'
import { IS_SMOKE, selectBenchmarks } from '../peers/kafka/options.ts'
import { currentOrigin, formatNumber } from '../peers/kafka/results.ts'
import { withoutBucket } from './idle.ts'
import { largeManifests } from './manifests.ts'
import { coldReads, distantReads } from './reads.ts'
import { DIR, type Row } from './sides.ts'
import { newReplica, produceWithUploads } from './writes.ts'

const PARTS: Readonly<Record<string, (clients: KafkaClients) => Promise<Row[]>>> = {
  idle: () => withoutBucket(process.env['BASELINE']),
  manifests: largeManifests,
  cold: coldReads,
  distant: distantReads,
  produce: produceWithUploads,
  replica: newReplica
}

function cellsOf({ against: [name, other], goal = '', label, value }: Row): string[] {
  return [label, formatNumber(value), `${formatNumber(other)} (${name})`, formatNumber(value / other), goal]
}

async function main(): Promise<void> {
  const selected = selectBenchmarks(
    new Map(Object.keys(PARTS).map((name) => [name, {}])),
    process.env['ONLY'] ?? '*',
    1
  )
  // Exiting through process.exit runs the exit handlers that kill all nodes.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))
  rmSync(DIR, { recursive: true, force: true })
  mkdirSync(DIR, { recursive: true })
  const clients = KafkaClients.compile(await classpathOf(KAFKA_POM))
  process.on('exit', () => clients.close())
  const rows: string[][] = []
  for (const name of selected.keys()) {
    try {
      const cells = (await PARTS[name]!(clients)).map(cellsOf)
      process.stderr.write(`[${Math.round(performance.now() / 1000)} s] ${name}: ${JSON.stringify(cells)}\n`)
      rows.push(...cells)
    } catch (error) {
      process.stderr.write(`${name} failed: ${inspect(error)}\n`)
      rows.push([name, 'failed', '', '', ''])
      process.exitCode = 1
      clients.close()
    }
  }
  clients.close()
  rmSync(DIR, { recursive: true, force: true })
  const { code, machine } = currentOrigin()
  const text = `${code} on ${machine}\n${table(['measurement', 'value', 'compared with', 'ratio', 'goal'], rows)}\n`
  process.stdout.write(text)
  if (!IS_SMOKE) writeFileSync(`${DIR}.txt`, text)
}

await main()
