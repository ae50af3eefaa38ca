// What the clients of a swarm simulation's queue have in common.

import type { QueueCheckers } from '../../checkers/queue-checkers.ts'
import type { QueuePlan } from './queue-plan.ts'

export const GROUP = 'queue'
export const DEAD_LETTER_TOPIC = 'dead'
/** A delay that outlasts the run. */
export const HOUR_MS = 3_600_000

export interface SwarmQueue {
  readonly plan: QueuePlan
  readonly checkers: QueueCheckers
  /** True once every broker delays and lists jobs, which needs feature level 3. */
  hasJobFeatures(): boolean
}

export interface QueueMembership extends SwarmQueue {
  /** True if this kind of member must stop. */
  isDone(): boolean
}
