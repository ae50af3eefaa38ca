// Turns the difference between two sets of settings into metadata records.

import { NO_CONFIGS, type ConfigEntries } from './image.ts'
import type { BrokerFileRecord, ConfigRecord, GroupConfigRecord } from './records.ts'

/** Yields the records that change the published file settings of a broker from `old` to `next`. */
export function* brokerFileDifference(
  brokerId: number,
  old: ConfigEntries | undefined,
  next: ConfigEntries | undefined
): Generator<BrokerFileRecord> {
  for (const change of changedEntries(old, next)) yield { kind: 'brokerFile', brokerId, ...change }
}

/** Yields the records that change the settings of a topic, a broker or the cluster from `old` to `next`. */
export function* configDifference(
  scope: ConfigRecord['scope'],
  name: string,
  old: ConfigEntries | undefined,
  next: ConfigEntries | undefined
): Generator<ConfigRecord> {
  for (const change of changedEntries(old, next)) yield { kind: 'config', scope, name, ...change }
}

/** Yields the records that change the settings of a group from `old` to `next`. */
export function* groupConfigDifference(
  group: string,
  old: ConfigEntries | undefined,
  next: ConfigEntries | undefined
): Generator<GroupConfigRecord> {
  for (const change of changedEntries(old, next)) yield { kind: 'groupConfig', group, ...change }
}

/** Yields the settings that differ, with their new value, or null if they were removed. */
export function* changedEntries(
  old: ConfigEntries = NO_CONFIGS,
  next: ConfigEntries = NO_CONFIGS
): Generator<{ readonly key: string; readonly value: string | null }> {
  for (const key of old.keys()) if (!next.has(key)) yield { key, value: null }
  for (const [key, value] of next) if (old.get(key) !== value) yield { key, value }
}
