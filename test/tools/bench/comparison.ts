// What the benchmarks of single features share: temporary clusters, and a table in which each row compares two values.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { inspect } from 'node:util'

import { LocalCluster, type LocalClusterOptions } from '../../../src/cli/local/local-cluster.ts'
import { table } from '../../../src/cli/output/table.ts'
import { IS_SMOKE, selectBenchmarks } from './peers/kafka/options.ts'
import { currentOrigin, formatNumber } from './peers/kafka/results.ts'
import { flushPageCache } from './peers/kafka/topics.ts'

export interface Row {
  readonly label: string
  readonly value: number
  /** The name and the value of what `value` is compared with. */
  readonly against: readonly [string, number]
  /** The goal for the ratio of the two. */
  readonly goal?: string
}

/** Returns the names that ONLY selects. */
export function selectParts(names: readonly string[]): readonly string[] {
  return [...selectBenchmarks(new Map(names.map((name) => [name, {}])), process.env['ONLY'] ?? '*', 1).keys()]
}

/** Measures the parts with `dir` as scratch space, prints the table, and saves it beside `dir`. */
export async function runParts(
  dir: string,
  names: readonly string[],
  measure: (name: string) => Promise<Row[]>
): Promise<void> {
  // Exiting through process.exit runs the exit handlers that kill all nodes.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  const rows: string[][] = []
  for (const name of names) {
    try {
      const cells = (await measure(name)).map(cellsOf)
      process.stderr.write(`[${Math.round(performance.now() / 1000)} s] ${name}: ${JSON.stringify(cells)}\n`)
      rows.push(...cells)
    } catch (error) {
      process.stderr.write(`${name} failed: ${inspect(error)}\n`)
      rows.push([name, 'failed', '', '', ''])
      process.exitCode = 1
    }
  }
  rmSync(dir, { recursive: true, force: true })
  const { code, machine } = currentOrigin()
  const text = `${code} on ${machine}\n${table(['measurement', 'value', 'compared with', 'ratio', 'goal'], rows)}\n`
  process.stdout.write(text)
  if (!IS_SMOKE) writeFileSync(`${dir}.txt`, text)
}

function cellsOf({ against: [name, other], goal = '', label, value }: Row): string[] {
  return [label, formatNumber(value), `${formatNumber(other)} (${name})`, formatNumber(value / other), goal]
}

export async function withCluster<T>(
  dir: string,
  options: Partial<LocalClusterOptions>,
  use: (cluster: LocalCluster) => Promise<T>
): Promise<T> {
  await flushPageCache()
  const cluster = await LocalCluster.start({
    controllers: 1,
    brokers: 1,
    port: 'free',
    logLevel: 'warn',
    temporaryRoot: dir,
    ...options
  })
  try {
    return await use(cluster)
  } catch (error) {
    process.stderr.write(`${cluster.brokers[0]!.tail()}\n`)
    throw error
  } finally {
    cluster.killAll()
    await cluster.close()
  }
}
