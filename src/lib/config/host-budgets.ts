// The limits that the brokers of `weir broker --processes` share. broker/wiring/memory.ts divides the memory budget and
// the tail cache, whose defaults depend on the machine.

import type { BrokerConfig } from './broker-keys.ts'
import { FOREVER, MIB, type Key, type ValueOf } from './key.ts'

/** The smallest memory budget of one broker. */
export const MEMORY_BUDGET_BYTES_MIN = 32 * MIB

const HOST_BUDGETS: ReadonlySet<string> = new Set<keyof BrokerConfig>([
  'follower.replication.throttled.rate',
  'group.share.waiting.max.bytes',
  'leader.replication.throttled.rate',
  'log.cleaner.dedupe.buffer.size',
  'log.cleaner.io.max.bytes.per.second',
  'log.journal.bytes',
  'log.quarantine.retention.bytes',
  'log.scrub.bytes.per.second',
  'move.max.bytes.per.second'
])

/** Returns the value of a setting for one of `processes` brokers. "Disabled" and "unlimited" keep their meaning. */
export function processShare(name: string, key: Key, value: ValueOf<Key>, processes: number): ValueOf<Key> {
  if (processes === 1 || !HOST_BUDGETS.has(name) || key.type !== 'int' || value === FOREVER || value === -1)
    return value
  return Math.max(Math.ceil(Number(value) / processes), key.min)
}
