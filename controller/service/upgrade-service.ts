// The Admin RPC that finalizes an upgrade by raising the cluster's feature level.

import type { NodeRelease } from '../../src/lib/base/release.ts'
import { NEWEST_FEATURE_LEVEL } from '../../src/lib/metadata/feature-level.ts'
import type { Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../failover/broker-sessions.ts'
import { withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'
import { waitForBrokers } from './topic-service.ts'

export interface UpgradeServiceDependencies {
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  readonly sessions: BrokerSessions
  readonly controllers: () => readonly { readonly id: number }[]
  /** Returns the release of a controller, or undefined if it is down. */
  readonly releaseOf: (nodeId: number) => NodeRelease | undefined
}

const FINALIZE_UPGRADE = withAudit(methods.admin.finalizeUpgrade, ({ level }, response) => [
  { resource: 'FEATURE:weir.version', request: { level: response?.level ?? level } }
])

export function upgradeService(deps: UpgradeServiceDependencies): readonly Handler[] {
  const { controller, controllers, forwarder, releaseOf, sessions } = deps
  return [
    forwarder.idempotent(FINALIZE_UPGRADE, async (request, _caller, origin) => {
      const { level = NEWEST_FEATURE_LEVEL, requestId, validateOnly } = request
      const reply = await controller.submit(
        {
          kind: 'finalizeUpgrade',
          level,
          validateOnly,
          controllers: controllers().map(({ id }) => ({ id, release: releaseOf(id) })),
          brokers: [...controller.image.brokers.values()].flatMap(({ id, epoch }) => {
            const release = sessions.releaseOf(id, epoch)
            return release === undefined ? [] : [{ id, epoch, release }]
          })
        },
        requestId,
        origin
      )
      if (!validateOnly) await waitForBrokers(deps)
      return reply
    })
  ]
}
