// Connects the load reporter to the broker's replicas, its data directory and its replication throttles.

import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { LoadReporter } from '../cluster/load-reporter.ts'
import type { LogManager } from '../log/log-manager.ts'
import type { ReplicaManager } from '../replica/replica-manager.ts'
import { throttleRate } from '../replica/replication/replication-throttle.ts'
import type { ClusterMembership } from './membership.ts'

export function createLoadReporter(
  config: BrokerConfig,
  ports: Ports,
  { brokerId, brokerEpoch, link }: ClusterMembership,
  logs: LogManager,
  replicas: ReplicaManager
): LoadReporter {
  return new LoadReporter({
    brokerId,
    brokerEpoch,
    link,
    boundary: new ErrorBoundary(ports, { task: 'load report' }),
    clock: ports.clock,
    logger: ports.logger,
    replicas: () => replicas.partitions(),
    capacity: () => ({
      spareBytes: logs.spareBytes,
      sendBytesPerSecond: throttleRate(config, 'leader'),
      receiveBytesPerSecond: throttleRate(config, 'follower')
    })
  })
}
