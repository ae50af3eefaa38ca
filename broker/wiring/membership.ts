// Creates the components that make a broker a member of its cluster: its registration, its copy of the metadata, and
// its connections to the controllers and to other brokers.

import type { BROKER_KEYS, NodeAddress } from '../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../src/lib/config/live-config.ts'
import { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { adminCalls, type AdminCalls } from '../cluster/admin-calls.ts'
import { BrokerCalls } from '../cluster/broker-calls.ts'
import { BrokerLifecycle } from '../cluster/broker-lifecycle.ts'
import { BrokerReadiness } from '../cluster/broker-readiness.ts'
import { ControllerLink } from '../cluster/controller-link.ts'
import { MetadataLoader } from '../cluster/metadata-loader.ts'
import { PeerMonitor } from '../cluster/peer-monitor.ts'
import type { VotersFile } from './voters-file.ts'

export interface ClusterMembership {
  readonly brokerId: number
  /** A random ID that distinguishes this process from other runs of the same broker. */
  readonly incarnationId: string
  /** Returns the epoch of this broker's current registration, or -1 if it is not registered. */
  readonly brokerEpoch: () => number
  /** Returns the latest metadata image. */
  readonly image: () => MetadataImage
  /** Returns the voters of the controller quorum, as far as this broker knows. */
  readonly controllers: () => readonly NodeAddress[]
  readonly votersFile: VotersFile
  /** The broker's configuration, which follows the metadata. */
  readonly live: LiveConfig<typeof BROKER_KEYS>
  readonly metadata: MetadataLoader
  readonly link: ControllerLink
  readonly lifecycle: BrokerLifecycle
  readonly readiness: BrokerReadiness
  readonly peers: PeerMonitor
  readonly brokerCalls: BrokerCalls
  readonly adminCalls: AdminCalls
}

export function createMembership(
  live: LiveConfig<typeof BROKER_KEYS>,
  ports: Ports,
  seeds: ClusterMembership['controllers'],
  votersFile: VotersFile
): ClusterMembership {
  const { clock, logger, metrics, network, random, timers } = ports
  const config = live.values
  const brokerId = config['node.id']
  const heartbeatMs = config['broker.heartbeat.interval.ms']
  const metadata = new MetadataLoader(logger, clock, timers)
  const image = () => metadata.image
  // This is the first subscriber, so that all others see the settings of the image that they apply.
  metadata.subscribe(() => Promise.resolve(live.update(image(), brokerId)))
  const link = new ControllerLink({
    clusterId: config['cluster.id'],
    clock,
    timers,
    network,
    logger,
    controllers: seeds,
    votersStore: votersFile
  })
  const lifecycle = new BrokerLifecycle({ clock, timers, logger, link, metadata, heartbeatMs })
  const brokerEpoch = () => lifecycle.brokerEpoch
  // `readiness` and the peer monitor depend on each other, because brokers tell their peers whether they can reach a
  // controller.
  const readiness: BrokerReadiness = new BrokerReadiness({
    clock,
    timers: new ErrorBoundary(ports, { task: 'readiness check' }),
    logger,
    lifecycle,
    heartbeatMs,
    arePeersWithoutController: () => peers.areAllWithoutController
  })
  const peers = new PeerMonitor({
    clusterId: config['cluster.id'],
    quorum: link,
    brokerId,
    timers: new ErrorBoundary(ports, { task: 'peer monitor' }),
    network,
    logger,
    metrics,
    image,
    peersPerRound: config['broker.ping.peers.per.round'],
    suspectedBy: () => lifecycle.suspectedBy,
    isWithoutController: () => readiness.isWithoutController
  })
  metadata.subscribe(() => Promise.resolve(peers.forgetStaleRegistrations()))
  return {
    brokerId,
    incarnationId: random.id(),
    brokerEpoch,
    image,
    controllers: () => link.voters,
    votersFile,
    live,
    metadata,
    link,
    lifecycle,
    readiness,
    peers,
    brokerCalls: new BrokerCalls({ clock, timers, network, image, brokerId, brokerEpoch }),
    adminCalls: adminCalls(link, { brokerId, brokerEpoch })
  }
}
