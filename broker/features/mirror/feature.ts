// Creates the components that copy from other clusters. They are idle until the metadata has a mirror.

import { parseSuperUsers } from '../../../src/lib/access/access.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { openKafkaSource } from '../../../src/lib/kafka-client/source-client.ts'
import { unary, type Handler, type Ports } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { mirrorCalls } from './mirror-calls.ts'
import { mirrorService } from './mirror-service.ts'
import { MirrorFetchers } from './fetch/mirror-fetchers.ts'
import type { MirrorDependencies } from './manager/managed-mirror.ts'
import { MirrorManagers } from './manager/mirror-managers.ts'
import { REGISTRY_TIMEOUT_MS } from './schemas/source-registry.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import type { Coordinators } from '../../wiring/coordinators.ts'
import type { ClusterMembership } from '../../wiring/membership.ts'

export interface Mirrors {
  readonly forClients: readonly Handler[]
  readonly forBrokers: readonly Handler[]
  close(): void
}

interface MirrorBackends {
  readonly access: Access
  readonly coordinators: Coordinators
  readonly memory: MemoryBudget
  readonly replicas: ReplicaManager
}

export function createMirrors(
  ports: Ports,
  { adminCalls, brokerCalls, brokerEpoch, brokerId, image, link, live, metadata }: ClusterMembership,
  { access, coordinators: { internalTopics, schemas, shares }, memory, replicas }: MirrorBackends
): Mirrors {
  const { clock, logger, metrics, onInternalError, random, timers } = ports
  const calls = mirrorCalls({ link, brokerId, brokerEpoch, random, clock, timers, image })
  const closing = new AbortController()
  const asNode = { principal: NODE, forwarded: undefined, signal: closing.signal, timeoutMs: REGISTRY_TIMEOUT_MS }
  const deps: MirrorDependencies = {
    clock,
    timers,
    random,
    logger,
    onInternalError,
    brokerId,
    brokerCalls,
    adminCalls,
    calls,
    internalTopics,
    letters: shares.letters,
    image,
    accessSettings: {
      superUsers: parseSuperUsers(live.values['super.users']),
      allowsIfNoAclFound: live.values['allow.everyone.if.no.acl.found'],
      mappingRules: live.values['ssl.principal.mapping.rules'],
      acceptsCertificates: live.values['tls.mode'] !== 'off'
    },
    protectsSecrets: live.values['tls.mode'] === 'required',
    openSource: (config) => openKafkaSource(ports, config),
    callRegistry: (method, request) => schemas.router.call(method, request, asNode)
  }
  const fetchers = new MirrorFetchers({ brokerId, ports, replicas, memory, calls, openSource: deps.openSource })
  const managers = new MirrorManagers(deps)
  const boundary = new ErrorBoundary(ports, { task: 'mirrors' })
  metadata.subscribe((_delta, _previous, next) => {
    boundary.run(() => fetchers.apply(next))
    boundary.run(() => managers.refresh())
    return Promise.resolve()
  })
  metrics.onScrape((samples) => managers.sample(samples))
  return {
    forClients: mirrorService({ ...deps, access, managers }),
    forBrokers: [
      unary(methods.replica.inspectCopies, async ({ mirror }) => ({ partitions: await fetchers.inspect(mirror) }))
    ],
    close: () => {
      managers.close()
      closing.abort()
      fetchers.close()
    }
  }
}
