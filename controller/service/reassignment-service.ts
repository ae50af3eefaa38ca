// The Admin RPCs that reassign partitions and decommission brokers.

import { OPEN_ACCESS } from '../../src/lib/access/authorizer.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import type { Handler } from '../../src/lib/ports.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { Balancer } from '../balancing/balancer.ts'
import type { MoveTracker } from '../balancing/move-progress.ts'
import { brokerChanges, withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'
import { resolveTopics } from './resolve-topics.ts'

/**
 * The maximum number of partitions in one request. A request of this size can hold a cluster-wide plan and still fits
 * in one Raft entry.
 */
const MOVES_MAX = 10_000

const DECOMMISSIONED_MAX = 1_000

export interface ReassignmentServiceDependencies {
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  readonly tracker: MoveTracker
  readonly balancer: Balancer
}

export const MOVE_PARTITIONS = withAudit(methods.admin.movePartitions, ({ partitions }, response) =>
  partitions.map(({ topic, ...request }, index) => ({
    original: { partitions: [partitions[index]] },
    resource: `TOPIC:${topic}`,
    request,
    status: response?.partitions[index]?.status
  }))
)

export const DECOMMISSION_BROKER = withAudit(methods.admin.decommissionBroker, ({ host, id, togetherWith }, response) =>
  [{ host, id }, ...((response && togetherWith?.ids) ?? []).map((one) => ({ id: one }))].flatMap(brokerChanges)
)

export function reassignmentService({
  controller,
  forwarder,
  tracker,
  balancer
}: ReassignmentServiceDependencies): readonly Handler[] {
  return [
    forwarder.idempotent(MOVE_PARTITIONS, async ({ partitions: moves, requestId, queue }, _caller, origin) => {
      if (moves.length > MOVES_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `the request has ${moves.length} partitions, the limit is ${MOVES_MAX}`,
          'split it into smaller requests'
        )
      }
      const results = await controller.submit(
        { kind: 'movePartitions', moves, queue: queue === true },
        requestId,
        origin
      )
      return {
        partitions: results.map(({ topic, partition, fault: error }) => ({
          topic,
          partition,
          status: statusOf(error)
        }))
      }
    }),
    forwarder.active(methods.admin.listMoves, async (request, { principal }) => {
      const image = await controller.read()
      // Permission to describe the cluster covers all reassignments, so topics are not authorized individually.
      return tracker.list(image, resolveTopics(OPEN_ACCESS, principal, image, request.topics), request)
    }),
    forwarder.idempotent(DECOMMISSION_BROKER, async (request, _caller, origin) => {
      const { host, id, onlyIfStarted, requestId, togetherWith } = request
      const others = togetherWith?.ids ?? []
      if (others.length > DECOMMISSIONED_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `the request has ${others.length} other brokers, the limit is ${DECOMMISSIONED_MAX}`
        )
      }
      return balancer.decommission(id, requestId, origin, {
        host,
        onlyIfStarted: onlyIfStarted === true,
        togetherWith: others
      })
    })
  ]
}
