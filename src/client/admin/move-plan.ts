// Converts a plan of partition moves from its gRPC form to the SDK's type.

import type { MovePlan as WirePlan } from '../../lib/rpc/messages.ts'
import type { BrokerShare, MovePlan } from './balance-types.ts'

const NO_SHARE: BrokerShare = { replicas: 0, leaders: 0, sizeBytes: 0, leaderBytesPerSecond: 0 }

export function toMovePlan(plan: WirePlan): MovePlan {
  return {
    ...plan,
    brokers: plan.brokers.map((broker) => ({
      ...broker,
      before: broker.before ?? NO_SHARE,
      after: broker.after ?? NO_SHARE
    }))
  }
}
