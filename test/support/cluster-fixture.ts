// The fixture of the fault tests. It provides one cluster per `describe`, and a topic with a `Ledger` workload per
// test. After each test it restarts and reconnects all nodes.

import { after, afterEach, before } from 'mocha'

import type { NewTopic, Weir } from '../../src/client/types.ts'
import { startCluster, type Cluster, type ClusterOptions, type TestNode } from '../../src/testing/cluster.ts'
import { Ledger, until, type LedgerOptions } from './ledger.ts'

/** The log level of the nodes. To debug a run, use `FAULT_LOG=info make e2e`. */
const logLevel = (process.env['FAULT_LOG'] ?? 'silent') as NonNullable<ClusterOptions['logLevel']>

export interface ClusterFixture {
  readonly cluster: Cluster
  readonly weir: Weir
  /** Creates a topic (with three replicas by default), starts a workload on it, and waits for the first acks. */
  startWorkload(
    topic?: Partial<NewTopic>,
    workload?: Partial<LedgerOptions>
  ): Promise<{
    readonly topic: string
    readonly ledger: Ledger
  }>
  activeController(): Promise<TestNode>
}

/** Registers hooks in the enclosing `describe` that start the cluster before the first test and close it at the end. */
export function useCluster(options: ClusterOptions = {}): ClusterFixture {
  let cluster: Cluster | undefined
  let weir: Weir | undefined
  let topics = 0
  const ledgers: Ledger[] = []
  const running = () => {
    if (cluster === undefined || weir === undefined) throw new Error('the cluster did not start')
    return { cluster, weir }
  }
  before(async () => {
    cluster = await startCluster({ logLevel, ...options })
    weir = await cluster.connect()
  })
  afterEach(async () => {
    await restoreAll(running().cluster)
    for (const ledger of ledgers.splice(0)) await ledger.stop()
  })
  after(async () => {
    await cluster?.close()
  })
  return {
    get cluster() {
      return running().cluster
    },
    get weir() {
      return running().weir
    },
    startWorkload: async (overrides = {}, workload = {}) => {
      const topic = overrides.name ?? `t${++topics}`
      const created = await running().weir.admin.createTopic({
        partitions: 1,
        replicationFactor: 3,
        ...overrides,
        name: topic
      })
      const ledger = new Ledger(running().weir, { topic, partitions: created.partitions, ...workload }).start()
      ledgers.push(ledger)
      await ledger.progress()
      return { topic, ledger }
    },
    activeController: () => activeController(running().cluster, running().weir)
  }
}

export async function activeController(cluster: Cluster, weir: Weir): Promise<TestNode> {
  let active = -1
  await until(async () => {
    active = (await weir.admin.describeCluster()).controllerId
    return active > 0 ? undefined : 'there is no active controller'
  })
  return cluster.controller(active)
}

/** Starts and reconnects every node, and waits until the cluster is ready. */
export async function restoreAll(cluster: Cluster): Promise<void> {
  const nodes = [...cluster.controllers, ...cluster.brokers]
  for (const node of nodes) node.heal()
  await Promise.all(nodes.map((node) => node.start()))
  // `ready` has its own timeout, which can expire on a busy machine, so retry it a few times.
  await until(() => cluster.ready().then(() => undefined, String), 40)
}

/** Returns the node ids from 1 to 3 other than `id`. */
export function othersOf(id: number): number[] {
  return [1, 2, 3].filter((other) => other !== id)
}
