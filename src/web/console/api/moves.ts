// The JSON types of the routes for partition moves and balancing.

import type { MovesSummary } from '../../../client/admin/move-summary.ts'
import type { MovePlan, PartitionMove, PlannedMove, StalledMoves, TopicPartition } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export type { BrokerShare, PartitionMove, PlannedBroker, PlannedMove, TopicPartition } from '../../../client/types.ts'

/** `GET /moves` */
export interface MoveList extends Page<PartitionMove> {
  /** Covers all moves, before filtering. */
  readonly summary: MovesSummary
  readonly stalls: readonly StalledMoves[]
}

/** The body of `POST /moves/cancel`. */
export type CancelRequest = TopicPartition | { readonly all: true }

export interface CancelResult {
  readonly canceled: number
}

/** `GET /balance` returns a plan, and `POST /balance` makes a new one and queues its moves. */
export interface BalancePlan extends Page<PlannedMove>, Omit<MovePlan, 'moves'> {}
