// The Admin RPCs that balance the cluster and change replication factors. They need no request id: a repeated request
// plans only what the earlier one has not queued.

import type { Handler } from '../../src/lib/ports.ts'
import type { MovePlan } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { Balancer, ClusterPlan, Goal } from '../balancing/balancer.ts'
import type { Origin } from '../history/events.ts'
import { withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'

/** The maximum number of moves that a response lists. */
const LISTED_MOVES_MAX = 10_000

const EXECUTE_BALANCE = withAudit(methods.admin.executeBalance, (_request, plan) =>
  plan?.moveCount === 0
    ? []
    : [{ resource: 'CLUSTER', request: plan && { moves: plan.moveCount, copyBytes: plan.copyBytes } }]
)

const ALTER_REPLICATION_FACTOR = withAudit(
  methods.admin.alterReplicationFactor,
  ({ topic, replicationFactor }, plan) =>
    plan?.moveCount === 0 ? [] : [{ resource: `TOPIC:${topic}`, request: { replicationFactor } }]
)

export function balanceService(forwarder: Forwarder, balancer: Balancer): readonly Handler[] {
  const plan = async (goal: Goal, execute: boolean, origin: Partial<Origin>) =>
    toResponse(await balancer.plan(goal, () => execute, origin))
  return [
    forwarder.active(methods.admin.planBalance, (_request, _caller, origin) =>
      plan({ kind: 'balance' }, false, origin)
    ),
    forwarder.active(EXECUTE_BALANCE, (_request, _caller, origin) => plan({ kind: 'balance' }, true, origin)),
    forwarder.active(ALTER_REPLICATION_FACTOR, ({ topic, replicationFactor, validateOnly }, _caller, origin) =>
      plan({ kind: 'replicationFactor', topic, replicationFactor }, !validateOnly, origin)
    )
  ]
}

function toResponse({ moves, ...summary }: ClusterPlan): MovePlan {
  return {
    ...summary,
    moveCount: moves.length,
    moves: moves.slice(0, LISTED_MOVES_MAX).map(({ topic, partition, from, replicas, sizeBytes }) => ({
      topic,
      partition,
      before: from,
      after: replicas,
      sizeBytes
    }))
  }
}
