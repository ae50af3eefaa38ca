// The seeded script of network faults. Each fault is triggered by a protocol message rather than by a timer, so it hits
// the same message with either broker and on a machine of any speed.

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import {
  consumerGroupHeartbeat,
  heartbeat,
  offsetCommit,
  syncGroup
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch, produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { endTxn, txnOffsetCommit } from '../../../../src/lib/kafka/messages/transaction-messages.ts'

export const SEED = Number(process.env['SEED'] ?? 1)
export const PARTITIONS = 4
export const RECORDS_PER_BATCH = 10
export const ROUND_TRIP_MS = 80
export const STALL_MS = 2_000
/**
 * The proxy's idle timeout. It is shorter than every client's heartbeat interval, so that the coordinator connection is
 * closed too.
 */
export const IDLE_MS = 1_500
const STALLS = 2

/** The kinds of request that can trigger a fault, mapped to their Kafka API keys. */
export const TRIGGERS = {
  fetch: [fetch.key],
  produce: [produce.key],
  offsets: [offsetCommit.key, txnOffsetCommit.key],
  commit: [offsetCommit.key, endTxn.key],
  heartbeat: [heartbeat.key, consumerGroupHeartbeat.key],
  assignment: [syncGroup.key, consumerGroupHeartbeat.key]
} as const

export interface NetworkFault {
  /** Whether connections are reset or stalled. In both cases, all connections of the group's members are affected. */
  readonly kind: 'reset' | 'stall'
  readonly trigger: keyof typeof TRIGGERS
  /** Whether the fault occurs before the broker receives the request, or before the client receives the response. */
  readonly before: 'request' | 'response'
}

/**
 * One step of the fault script. The step produces a batch to one partition. It then waits until the consumer group is
 * stable and has committed the batch's offset. Finally, it produces a second batch to confirm that the client has
 * recovered before the next fault.
 */
export interface FaultStep {
  readonly partition: number
  readonly fault?: NetworkFault
  /**
   * An event that occurs before the step's records are produced. `idle` starts a short period during which the proxy
   * closes idle connections. `join` adds a second group member.
   */
  readonly event?: 'idle' | 'join'
}

export function scriptOf(seed: number): readonly FaultStep[] {
  const random = seededRandom(seed)
  const pick = <const T>(items: readonly T[]) => items[random.below(items.length)]!
  const perRecord = ['produce', 'offsets', 'commit'] as const
  const steps: Omit<FaultStep, 'partition'>[] = [
    // A lost response is harder for the broker to handle than a lost request, so every script drops one response for
    // each of these request types.
    ...(['fetch', ...perRecord, 'heartbeat'] as const).map((trigger) => ({
      fault: { kind: 'reset', trigger, before: 'response' } as const
    })),
    { fault: { kind: 'reset', trigger: pick(perRecord), before: 'request' } },
    ...Array.from({ length: STALLS }, () => ({
      fault: { kind: 'stall', trigger: pick(perRecord), before: pick(['request', 'response']) } as const
    })),
    { event: 'idle' },
    { event: 'join', fault: { kind: pick(['reset', 'stall']), trigger: 'assignment', before: 'response' } }
  ]
  const shuffled = steps.map((step) => ({ step, rank: random.uint32() })).sort((a, b) => a.rank - b.rank)
  return [{}, ...shuffled.map(({ step }) => step)].map((step) => ({ ...step, partition: random.below(PARTITIONS) }))
}

export function describeStep({ event, fault }: FaultStep): string {
  const parts = [event, fault && `${fault.kind} before the ${fault.trigger} ${fault.before}`]
  return parts.filter((part) => part !== undefined).join(', ') || 'no fault'
}
