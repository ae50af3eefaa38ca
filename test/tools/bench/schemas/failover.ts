// Measures the time from a SIGKILL of the registry's coordinator until a new schema is registered over REST. The client
// sends one request to another broker, and does not retry.

import { setTimeout as sleep } from 'node:timers/promises'

import { median } from '../../../support/numbers.ts'
import { numberedSchema, postSchema, settledCoordinator, whileKilled } from '../../../support/registry-cluster.ts'
import type { Row } from '../comparison.ts'
import { reduced } from '../peers/kafka/options.ts'
import type { FilledRegistry } from './filled-registry.ts'

const KILLS = reduced(5)
const GOAL = { against: ['limit', 1_000], goal: '≤ 1' } as const
/** The pause before a kill. The previous victim, which usually takes over, replays the log during that time. */
const PAUSES_MS = { 'a kill': 4_000, 'a kill right after a restart': 500 }

export async function failoverRows(registry: FilledRegistry): Promise<Row[]> {
  const rows: Row[] = []
  let number = registry.ids.length
  for (const [event, pauseMs] of Object.entries(PAUSES_MS)) {
    const delays: number[] = []
    for (let kill = 0; kill < KILLS; kill++, number += 2) delays.push(await timeFailover(registry, number, pauseMs))
    const label = `${registry.name}: registration after ${event}`
    rows.push(
      { label: `${label}, median of ${KILLS}, ms`, value: median(delays), ...GOAL },
      { label: `${label}, maximum, ms`, value: Math.max(...delays), ...GOAL }
    )
  }
  return rows
}

/** Registers the schemas `number` and `number + 1`. */
async function timeFailover({ cluster, weir }: FilledRegistry, number: number, pauseMs: number): Promise<number> {
  // The first connection to a broker starts its HTTP host process, which is not part of a failover.
  await Promise.all(cluster.schemaRegistries.map((url) => register(url, number)))
  await sleep(pauseMs)
  const coordinator = await settledCoordinator(cluster, weir)
  const survivor = cluster.schemaRegistries[cluster.brokers.findIndex((node) => node !== coordinator)]!
  const beganMs = performance.now()
  return whileKilled([coordinator], async () => {
    await register(survivor, number + 1)
    return performance.now() - beganMs
  })
}

async function register(url: string, number: number): Promise<void> {
  const response = await postSchema(url, 'failover', numberedSchema(number))
  const body = await response.text()
  if (!response.ok) throw new Error(`failed to register a schema at ${url}: ${body}`)
}
