// The routes that describe the cluster and its brokers.

import { WeirError } from '../../../../lib/base/error-code.ts'
import type { ClusterObservation, NodeProbe, PartitionListing } from '../../../../client/types.ts'
import { integer } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type {
  BrokerReplica,
  BrokerReplicas,
  BrokerView,
  Consoles,
  ControllerView,
  Overview
} from '../../api/cluster.ts'
import type { ConsoleEnv } from '../context.ts'
import { recentLogDir } from '../disk-usage.ts'
import { pageOf } from '../paging.ts'

const BROKER_ID = integer(0, 2 ** 31 - 1)

export const clusterRoutes = new Hono<ConsoleEnv>()
  .get('/overview', async (c) => {
    const { notices = [], observation, problems, warnings } = await c.var.weir.admin.describeHealth()
    const brokers = observation.probes.filter(({ kind }) => kind === 'broker')
    return c.json({
      problems,
      warnings: [...warnings, ...notices],
      ...summaryOf(observation),
      controllers: controllersOf(observation).sort((a, b) => a.id - b.id),
      brokers: brokers.map((probe) => brokerOf(probe, observation)).sort((a, b) => a.id - b.id)
    } satisfies Overview)
  })
  .get('/consoles', async (c) => {
    const { brokers } = await c.var.weir.admin.describeCluster().catch(ifDenied({ brokers: [] }))
    const serving = brokers.filter(({ httpAddress }) => httpAddress !== '')
    return c.json(serving.map(({ id, httpAddress }) => ({ id, httpAddress })) satisfies Consoles)
  })
  .get('/brokers/:id/replicas', async (c) => {
    const id = BROKER_ID(c.req.param('id'), 'the broker id', true)
    const { path, replicas } = await recentLogDir(c, id)
    const { items, total } = pageOf(c, replicas, {
      text: ({ topic, partition }) => `${topic}:${partition}`,
      sorts: {
        name: ({ topic, partition }) => `${topic} ${partition}`,
        size: ({ sizeBytes }) => sizeBytes,
        lag: ({ offsetLag }) => offsetLag
      }
    })
    // Naming a topic that was just deleted, or that the user may not describe, would fail the whole request.
    const listed = new Set((await c.var.weir.admin.listTopics()).map(({ name }) => name))
    const topics = [...new Set(items.map(({ topic }) => topic))].filter((topic) => listed.has(topic))
    const partitions = topics.length === 0 ? [] : await c.var.weir.admin.listPartitions(topics)
    const rows = items.map(({ topic, partition, sizeBytes, offsetLag }) => {
      const found = partitions.find((other) => other.partition === partition && other.topic === topic)
      return { topic, partition, sizeBytes, offsetLag, role: roleOf(id, found) }
    })
    return c.json({ path, total, items: rows } satisfies BrokerReplicas)
  })

function ifDenied<const T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof WeirError && error.name === 'CLUSTER_AUTHORIZATION_FAILED') return fallback
    throw error
  }
}

function roleOf(broker: number, partition: PartitionListing | undefined): BrokerReplica['role'] {
  if (partition === undefined) return 'unknown'
  if (partition.leader === broker) return 'leader'
  return partition.isr.includes(broker) ? 'follower' : 'out-of-sync'
}

function summaryOf({ metadata }: ClusterObservation): Pick<Overview, 'cluster'> {
  if (metadata === undefined) return {}
  const { topics, partitions, leaderless, underReplicated } = metadata.cluster.health
  const { term, commitIndex } = metadata.quorum
  return {
    cluster: { id: metadata.cluster.clusterId, term, commitIndex, topics, partitions, leaderless, underReplicated }
  }
}

function controllersOf({ metadata, probes }: ClusterObservation): ControllerView[] {
  if (metadata === undefined) {
    return probes
      .filter(({ kind }) => kind === 'controller')
      .map(({ id, address, error }) => ({ id, address, role: error === undefined ? 'waiting' : 'down' }))
  }
  const { commitIndex, learners = [], voters } = metadata.quorum
  return [...voters, ...learners].map(({ id, address, matchIndex, role }) => ({
    id,
    address,
    role: role === 'unknown' ? 'down' : role,
    entriesBehind: Math.max(0, commitIndex - matchIndex)
  }))
}

function brokerOf({ id, address, error, node }: NodeProbe, { metadata, probes }: ClusterObservation): BrokerView {
  const ownState = error === undefined ? node?.state : 'unreachable'
  // Every broker reports the loss of one that is down, which says nothing about the network between them.
  const disconnectedBrokers = (node?.disconnectedBrokers ?? []).filter((other) =>
    probes.some((probe) => probe.kind === 'broker' && probe.id === other && probe.error === undefined)
  )
  const probed = { id, address, disconnectedBrokers, usage: node?.usage }
  const registered = metadata?.cluster.brokers.find((broker) => broker.id === id)
  if (registered === undefined) return { ...probed, state: ownState ?? 'disconnected' }
  const { failedReplicas, full, host, httpAddress, kafkaAddress, leads, rack, replicas, standby, version } = registered
  // As in the health report, the worse of the controller's and the broker's own view counts.
  const state = registered.state === 'active' ? (ownState ?? 'active') : registered.state
  return {
    ...probed,
    state,
    standby,
    failedReplicas,
    full,
    host,
    httpAddress,
    kafkaAddress,
    leads,
    rack,
    replicas,
    version
  }
}
