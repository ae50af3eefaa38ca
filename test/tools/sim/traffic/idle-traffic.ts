// Counts all messages of a simulated cluster that has partitions but no load.

import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { SimCluster } from '../cluster.ts'
import { KEEPALIVE_MS } from '../connection.ts'
import { withLargeCluster } from '../large-cluster.ts'

const PARTITIONS_PER_BROKER = 10
const FRAME_HEAD_BYTES = 5

/** Rates per broker and second. Requests and responses both count as messages. */
export interface Traffic {
  readonly pings: number
  /** The simulator does not send keepalives, so they are computed from the number of connections. */
  readonly keepalives: number
  /** All messages, including pings and keepalives. */
  readonly messages: number
  /** The size of all messages with their frame headers, without TCP and TLS. */
  readonly bytes: number
}

export async function measureTraffic({ brokers, network, world }: SimCluster, ms: number): Promise<Traffic> {
  const sent = { pings: 0, messages: 0, bytes: 0 }
  network.onPayload = (path, bytes) => {
    if (path === methods.replica.ping.path) sent.pings++
    sent.messages++
    sent.bytes += bytes
  }
  await world.sleep(ms)
  network.onPayload = undefined
  const keepalives = (2 * network.openConnections * ms) / KEEPALIVE_MS
  const messages = sent.messages + keepalives
  const rate = (count: number) => Math.round((count * 1000) / ms / brokers.length)
  return {
    pings: rate(sent.pings),
    keepalives: rate(keepalives),
    messages: rate(messages),
    bytes: rate(sent.bytes + FRAME_HEAD_BYTES * messages)
  }
}

export function measureIdleTraffic(
  brokers: number,
  ms: number,
  brokerConfig: Record<string, string> = {}
): Promise<Traffic> {
  return withLargeCluster(1, { brokers, brokerConfig }, async ({ cluster, weir, world }) => {
    await weir.admin.createTopic({ name: 't', partitions: brokers * PARTITIONS_PER_BROKER, replicationFactor: 3 })
    await world.sleep(2_000)
    return measureTraffic(cluster, ms)
  })
}
