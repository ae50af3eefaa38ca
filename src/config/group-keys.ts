// The settings of a group, and the controller settings that limit them. As in Kafka, the group setting NAME takes its
// default from the broker setting `group.NAME`, if there is one.

import { COORDINATOR_KEYS } from './coordinator-keys.ts'
import type { KeyTable } from './key.ts'

export const GROUP_KEYS = {
  'consumer.heartbeat.interval.ms': {
    ...COORDINATOR_KEYS['group.consumer.heartbeat.interval.ms'],
    doc: 'The heartbeat interval of members that use the consumer protocol, capped at a third of the session timeout'
  },
  'consumer.session.timeout.ms': {
    ...COORDINATOR_KEYS['group.consumer.session.timeout.ms'],
    doc: 'The session timeout of members that use the consumer protocol'
  }
} as const satisfies KeyTable

export type GroupKeyName = keyof typeof GROUP_KEYS

/** Returns the name of the broker setting that provides the default of a group setting. */
export function groupDefaultOf(name: string): string {
  return `group.${name}`
}

function limit(name: GroupKeyName, bound: 'minimum' | 'maximum', value: number) {
  const doc = `The ${bound} value to which the group setting ${name} can be set`
  return { ...GROUP_KEYS[name], default: value, doc }
}

export const GROUP_LIMIT_KEYS = {
  'group.consumer.min.heartbeat.interval.ms': limit('consumer.heartbeat.interval.ms', 'minimum', 5_000),
  'group.consumer.max.heartbeat.interval.ms': limit('consumer.heartbeat.interval.ms', 'maximum', 15_000),
  'group.consumer.min.session.timeout.ms': limit('consumer.session.timeout.ms', 'minimum', 45_000),
  'group.consumer.max.session.timeout.ms': limit('consumer.session.timeout.ms', 'maximum', 60_000)
} as const satisfies KeyTable

type LimitName = keyof typeof GROUP_LIMIT_KEYS
export type GroupLimits = Readonly<Record<LimitName, number>>

/** The settings that hold the minimum and the maximum of a group setting. */
export const GROUP_RANGES: ReadonlyMap<string, readonly [min: LimitName, max: LimitName]> = new Map([
  [
    'consumer.heartbeat.interval.ms',
    ['group.consumer.min.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms']
  ],
  ['consumer.session.timeout.ms', ['group.consumer.min.session.timeout.ms', 'group.consumer.max.session.timeout.ms']]
])
