// Chooses the ports of a local cluster. They are either at fixed offsets from a base port, or any ports that are free.

import { bareHost } from '../../lib/base/address.ts'
import { isPortFree, PortReservations } from '../../lib/os/port-reservations.ts'
import { describePortOwner } from './port-probes.ts'
import { UsageError } from '../parse.ts'

export interface PortPlan {
  readonly controllers: readonly NodePorts[]
  readonly brokers: readonly BrokerPorts[]
}
export interface NodePorts {
  readonly grpc: number
  readonly http: number
}
export interface BrokerPorts extends NodePorts {
  readonly kafka: number
  readonly registry?: number
}

/**
 * These numbers are added to the base port to get the ports of node 1. With base port 7100, the ports are 7101, 7201,
 * 7301, 7401, 8081 (the usual port of a schema registry) and 9092 (Kafka's default).
 */
const CONTROLLER_GRPC = 1
const BROKER_GRPC = 101
const BROKER_HTTP = 201
const CONTROLLER_HTTP = 301
const BROKER_REGISTRY = 981
const BROKER_KAFKA = 1_992
export const NODES_MAX = 99
export const BASE_MAX = 65_535 - BROKER_KAFKA - NODES_MAX

const TAKEN_SHOWN = 3
/** If a port is in use, the error message suggests moving the base port by this amount. */
const SHIFT = 10_000

interface NodeCounts {
  readonly controllers: number
  readonly brokers: number
}

/** Returns the ports at fixed offsets from `base`. Rejects with UsageError if any of them is in use. */
export async function fixedPorts(base: number, counts: NodeCounts): Promise<PortPlan> {
  const of = (count: number, grpc: number, http: number) =>
    Array.from({ length: count }, (_, index) => ({ grpc: base + grpc + index, http: base + http + index }))
  const plan = {
    controllers: of(counts.controllers, CONTROLLER_GRPC, CONTROLLER_HTTP),
    brokers: of(counts.brokers, BROKER_GRPC, BROKER_HTTP).map((ports, index) => ({
      ...ports,
      kafka: base + BROKER_KAFKA + index
    }))
  }
  const named = [
    ...plan.controllers.flatMap((ports, index) => namesOf(`controller ${index + 1}`, ports)),
    ...plan.brokers.flatMap((ports, index) => [
      ...namesOf(`broker ${index + 1}`, ports),
      { port: ports.kafka, what: `broker ${index + 1}, Kafka` }
    ])
  ]
  const free = await Promise.all(named.map(({ port }) => isPortFree(port)))
  const taken = named.filter((_, index) => free[index] !== true)
  if (taken.length === 0) return plan
  const shown = taken
    .slice(0, TAKEN_SHOWN)
    .map(({ port, what }) => `port ${port} (${what})`)
    .join(', ')
  const more = taken.length > TAKEN_SHOWN ? ` and ${taken.length - TAKEN_SHOWN} more` : ''
  const owner = describePortOwner(taken[0]!.port)
  const other = base + SHIFT <= BASE_MAX ? base + SHIFT : base - SHIFT
  throw new UsageError(
    `${shown}${more} already in use${owner === undefined ? '' : `; port ${taken[0]!.port} belongs to ${owner}`}`,
    `stop the process that is listening (another \`weir up\`?), or use different ports with --port ${other}`
  )
}

/**
 * Adds a schema registry port to each broker. A port that is in use is replaced with a free one, because many other
 * programs default to 8081.
 */
export async function withRegistryPorts(
  plan: PortPlan,
  { base, bind }: { readonly base: number | 'free'; readonly bind: string },
  reservations: PortReservations,
  onNote?: (text: string) => void
): Promise<PortPlan> {
  const used = new Set([...plan.controllers, ...plan.brokers].flatMap((ports) => Object.values(ports) as number[]))
  const brokers: BrokerPorts[] = []
  for (const [index, ports] of plan.brokers.entries()) {
    const preferred = base === 'free' ? undefined : base + BROKER_REGISTRY + index
    const isFree = preferred !== undefined && (await isPortFree(preferred, bareHost(bind)))
    let registry = isFree ? preferred : undefined
    while (registry === undefined || used.has(registry)) registry = await reservations.reserve()
    used.add(registry)
    if (preferred !== undefined && registry !== preferred) {
      onNote?.(
        `warning: port ${preferred} is in use, so the schema registry of broker ${index + 1} uses port ${registry}`
      )
    }
    brokers.push({ ...ports, registry })
  }
  return { ...plan, brokers }
}

function namesOf(node: string, { grpc, http }: NodePorts): readonly { readonly port: number; readonly what: string }[] {
  return [
    { port: grpc, what: `${node}, gRPC` },
    { port: http, what: `${node}, HTTP` }
  ]
}

/** Reserves free ports for all nodes. By default, the ports stay reserved until the process exits. */
export async function freePorts(counts: NodeCounts, reservations = new PortReservations()): Promise<PortPlan> {
  const next = () => reservations.reserve()
  const of = async (count: number): Promise<NodePorts[]> => {
    const ports: NodePorts[] = []
    for (let index = 0; index < count; index++) ports.push({ grpc: await next(), http: await next() })
    return ports
  }
  const controllers = await of(counts.controllers)
  const brokers: BrokerPorts[] = []
  for (const ports of await of(counts.brokers)) brokers.push({ ...ports, kafka: await next() })
  return { controllers, brokers }
}
