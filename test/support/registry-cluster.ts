// Helpers for the tests and benchmarks that kill the brokers of a schema registry.

import type { LocalCluster, LocalNode } from '../../src/cli/local/local-cluster.ts'
import type { Weir } from '../../src/client/types.ts'
import { SCHEMAS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { until } from './ledger.ts'

const TIMEOUT_MS = 60_000

/** Waits until every broker has an in-sync replica of the registry's topic, and returns its leader. */
export async function settledCoordinator({ brokers }: LocalCluster, { admin }: Weir): Promise<LocalNode> {
  let coordinator: LocalNode | undefined
  await until(async () => {
    const { isr, leader } = (await admin.describeTopic(SCHEMAS_TOPIC)).partitions[0]!
    coordinator = brokers.find(({ id }) => id === leader)
    return coordinator !== undefined && isr.length === brokers.length
      ? undefined
      : `leader ${leader}, ISR ${isr.join()}`
  }, TIMEOUT_MS)
  return coordinator!
}

/** Kills the nodes with SIGKILL, runs `use`, and restarts them. */
export async function whileKilled<T>(nodes: readonly LocalNode[], use: () => Promise<T>): Promise<T> {
  for (const node of nodes) node.kill('SIGKILL')
  const result = await use()
  await Promise.all(nodes.map(({ exited }) => exited))
  await Promise.all(nodes.map((node) => node.start()))
  for (const node of nodes) await node.ready()
  return result
}

/** Returns an Avro schema of about 500 bytes. Those of different numbers are different, but compatible. */
export function numberedSchema(number: number): string {
  const names = ['order_id', 'customer', 'currency', 'country', 'status', 'comment', `extra_${number}`]
  const fields = names.map((name) => ({ name, type: ['null', 'string'], default: null }))
  return JSON.stringify({ type: 'record', name: 'Order', namespace: 'com.example', fields })
}

/** Registers a schema over REST without retrying. */
export function postSchema(url: string, subject: string, schema: string): Promise<Response> {
  return fetch(`${url}/subjects/${subject}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/vnd.schemaregistry.v1+json' },
    body: JSON.stringify({ schema }),
    signal: AbortSignal.timeout(TIMEOUT_MS)
  })
}
