// Injects an outage: one or two simultaneous faults that last long enough to force a failover or an ISR change.

import type { Random } from '../../../../src/lib/ports.ts'
import type { SimNode } from '../sim-node.ts'
import type { Prober } from './prober.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const KINDS = [
  'kill',
  'powerLoss',
  'isolate',
  'cutFromBrokers',
  'cutFromBrokers',
  'cutFromControllers',
  'cutPair',
  'diskStall'
] as const
/** The minimum duration of an outage. An outage must outlast the health check's deadline for reporting a problem. */
const OUTAGE_MS = 8_500
/** How long a replica stays offline. This covers two compaction passes with delete.retention.ms between them. */
const ABSENCE_MS = 7_000

const CONTROLLER_NAMES = Array.from({ length: 16 }, (_, index) => `c${index + 1}`)

interface OutageFault {
  readonly kind: (typeof KINDS)[number]
  readonly node: SimNode
  /** The other endpoint of a `cutPair` fault. */
  readonly peer: SimNode
}

export async function runOutage(swarm: Swarm, prober: Prober, random: Random): Promise<void> {
  const { cluster, world } = swarm
  const faults = Array.from({ length: pick(random, [1, 1, 2]) }, () => drawFault(swarm, random))
  const undo = faults.map((fault) => startFault(swarm, fault, random))
  const { links } = cluster.network
  const startMs = world.nowMs
  prober.topology = {
    voterSets: () => cluster.voterSets,
    canCommunicate: (one, other) =>
      cluster.node(one).isUp && cluster.node(other).isUp && !links.isCut(one, other) && !links.isCut(other, one),
    stoppedAtMs: (name) => {
      const { retiredAtMs } = cluster.node(name)
      return retiredAtMs > startMs ? retiredAtMs : -Infinity
    }
  }
  await world.sleep(OUTAGE_MS)
  // No timeout is needed, because the write progress checker fails the run if writes do not resume.
  await world.until(() => !prober.isWaiting, Infinity, 250)
  prober.topology = undefined
  world.note('nemesis', 'outage ends')
  for (const end of undo) end()
}

/**
 * Keeps a broker down for longer than delete.retention.ms. The broker may be restarted earlier when another fault is
 * healed.
 */
export async function keepReplicaAway(swarm: Swarm, random: Random): Promise<void> {
  const { cluster, recorder, world } = swarm
  const node = pick(
    random,
    cluster.brokers.filter(({ isUp }) => isUp)
  )
  node.kill()
  await world.sleep(ABSENCE_MS)
  for (const log of node.isUp ? [] : recorder.liveLogs) {
    if (swarm.stateOf(log)!.replicas.includes(node.id)) swarm.used('absent replica', log.identity.topic)
  }
  node.start()
}

/** Chooses a random fault. Most faults target a partition leader or the active controller. */
function drawFault(swarm: Swarm, random: Random): OutageFault {
  const { activeController, brokers, nodes } = swarm.cluster
  const running = nodes.filter(({ isUp }) => isUp)
  const leaderId = swarm.recorder.liveLogs.length === 0 ? undefined : swarm.stateOf(swarm.pickLog(random))?.leader
  const leader = brokers.find(({ id }) => id === leaderId)
  const node = pick(random, [leader, leader, leader, activeController, undefined]) ?? pick(random, running)
  return { kind: pick(random, KINDS), node, peer: pick(random, running) }
}

/** Injects the fault, and returns a function that heals it. A crash or an isolation affects the whole host. */
function startFault({ cluster, plan, world }: Swarm, { kind, node, peer }: OutageFault, random: Random): () => void {
  // Also cut the links to future controllers, which a broker could reach but has no way to learn about.
  const future = plan.hasChangingQuorum ? CONTROLLER_NAMES.filter((name) => !cluster.machines.has(name)) : []
  const host = cluster.nodesBeside(node)
  const cutFrom = (others: readonly SimNode[], more: readonly string[] = [], some = [node.name]) => {
    const names = [...others.map(({ name }) => name), ...more]
    const way = pick(random, ['both', 'in', 'out'] as const)
    world.note('nemesis', 'cut', `${some.join()} | ${names.join()} ${way}`)
    return cluster.split(some, names, way)
  }
  world.note('nemesis', 'outage', `${kind} ${node.name}`)
  switch (kind) {
    case 'isolate':
      return cutFrom(
        cluster.nodes.filter((one) => host.length === 1 || !host.includes(one)),
        future,
        host.map(({ name }) => name)
      )
    case 'cutFromBrokers':
      return cutFrom(cluster.brokers)
    case 'cutFromControllers':
      return cutFrom(cluster.controllers, future)
    case 'cutPair':
      return cutFrom([peer])
    case 'kill':
    case 'powerLoss':
      for (const one of host) {
        if (kind === 'kill') one.kill()
        else one.losePower()
      }
      return () => {
        for (const one of host) one.start()
      }
    case 'diskStall':
      node.disk.stall(OUTAGE_MS)
      node.stores.stall(OUTAGE_MS)
      return () => {
        /* The stall expires by itself. */
      }
  }
}
