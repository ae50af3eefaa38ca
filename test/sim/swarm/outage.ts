// One or two faults that begin together and last until the cluster has had to cope with them.

import type { Random } from '../../../src/ports.ts'
import type { SimNode } from '../sim-node.ts'
import type { Prober } from './prober.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const KINDS = [
  'kill', 'powerLoss', 'isolate', 'cutFromBrokers', 'cutFromBrokers', 'cutFromControllers', 'cutPair', 'diskStall'
] as const
type Kind = typeof KINDS[number]
/** Longer than delete.retention.ms of the topics, and than health may take to report an outage, ms. */
const OUTAGE_MS = 7_500

export async function runOutage(swarm: Swarm, prober: Prober, random: Random): Promise<void> {
  const { cluster, recorder, world } = swarm
  const running = cluster.nodes.filter(({ isUp }) => isUp)
  const brokers = running.filter(({ kind }) => kind === 'broker')
  const faults = Array.from({ length: pick(random, [1, 1, 2]) }, () => (
    { kind: pick<Kind>(random, KINDS), node: pick(random, random.below(4) === 0 ? running : brokers) }))
  if (swarm.has('absent replica')) faults[0] = { kind: 'kill', node: pick(random, brokers) }
  const undo = faults.map(({ kind, node }) => startFault(swarm, kind, node, random))
  const { links } = cluster.network
  prober.topology = {
    controllers: cluster.controllers.map(({ name }) => name),
    canTalk: (one, other) => cluster.node(one).isUp && cluster.node(other).isUp && !links.isCut(one, other)
      && !links.isCut(other, one) }
  await world.sleep(OUTAGE_MS)
  // The checker of progress ends the run when this takes too long.
  await world.until(() => !prober.isWaiting, Infinity, 250)
  prober.topology = undefined
  for (const log of recorder.liveLogs) {
    const hasAbsentReplica = brokers.some(({ id, isUp }) => !isUp && swarm.stateOf(log)!.replicas.includes(id))
    if (hasAbsentReplica) swarm.used('absent replica', log.identity.topic)
  }
  world.note('nemesis', 'outage ends')
  for (const end of undo) end()
}

/** Returns a function that ends the fault. */
function startFault({ cluster, world }: Swarm, kind: Kind, node: SimNode, random: Random): () => void {
  const cutFrom = (others: readonly SimNode[]) => {
    const [names, way] = [others.map(({ name }) => name), pick(random, ['both', 'in', 'out'] as const)]
    world.note('nemesis', 'cut', `${node.name} | ${names.join()} ${way}`)
    return cluster.split([node.name], names, way)
  }
  world.note('nemesis', 'outage', `${kind} ${node.name}`)
  switch (kind) {
    case 'isolate': return cutFrom(cluster.nodes)
    case 'cutFromBrokers': return cutFrom(cluster.brokers)
    case 'cutFromControllers': return cutFrom(cluster.controllers)
    case 'cutPair': return cutFrom([pick(random, cluster.nodes)])
    case 'kill':
    case 'powerLoss':
      if (kind === 'kill') node.kill()
      else node.losePower()
      return () => { node.start() }
    case 'diskStall':
      node.disk.stall(OUTAGE_MS)
      node.stores.stall(OUTAGE_MS)
      return () => { /* it has ended by itself */ }
  }
}
