// The error for a partition that rejects writes because its unfinished jobs fill a disk.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { PlannedHold } from '../../log/cleanup/plan.ts'

export interface HeldWrites {
  /** The partition's largest hold. */
  readonly hold: PlannedHold
  /** A replica that is low on space. */
  readonly brokerId: number
}

const NAME_CHARACTERS_MAX = 249

/** Kafka clients retry this error. `showsQueue` is false for a caller that may not describe the queue. */
export function heldWritesFault(
  { topic, index }: { readonly topic: string; readonly index: number },
  { brokerId, hold: { kind, localBytes, name } }: HeldWrites,
  showsQueue: boolean
): Fault {
  let owner = `the unfinished jobs of ${showsQueue ? `queue ${name.slice(0, NAME_CHARACTERS_MAX)}` : 'a queue'}`
  let remedy = 'let workers finish the jobs, delete the queue'
  if (kind === 'delayed-job') {
    owner = 'delayed jobs that no queue has read'
    remedy = 'start a worker'
  } else if (kind === 'unknown-queues') {
    owner = 'queues whose group coordinator has not reported their progress'
    remedy = 'restore or upgrade the coordinator'
  }
  // The remedy is in the message, because a producer that gives up reports only that.
  return fault(
    'KAFKA_STORAGE_ERROR',
    `broker ${brokerId} is low on disk space, and ${topic}-${index} keeps ${localBytes} bytes beyond its cleanup ` +
      `policy for ${owner}; to resume writes, ${remedy}, trim the topic, or add disk space`
  )
}
