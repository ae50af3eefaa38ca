// Restarts the nodes of a cluster one at a time, with another release.

import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { until } from '../../../support/ledger.ts'

const WAIT_MS = 60_000

/** `release` is the directory of a built release, or undefined for the current one. */
export async function rollNodes({ admin }: Weir, nodes: LocalCluster['brokers'], release?: string): Promise<void> {
  for (const node of nodes) {
    node.kill('SIGTERM')
    await node.exited
    node.release = release
    await node.start()
    await node.ready()
    await until(async () => (await admin.listPartitions(undefined, true))[0]?.topic, WAIT_MS)
  }
}
