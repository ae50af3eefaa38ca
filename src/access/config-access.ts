// Authorizes requests that describe or alter the settings of a topic, a group or brokers.

import type { Fault } from '../base/error-code.ts'
import type { Principal } from '../base/principal.ts'
import { DEAD_LETTER_TOPIC_KEY } from '../config/group-keys.ts'
import type { Access } from './authorizer.ts'

const CONFIG_ACTIONS = {
  topic: { describe: 'describeTopicConfigs', alter: 'alterTopicConfigs' },
  group: { describe: 'describeGroupConfigs', alter: 'alterGroupConfigs' },
  broker: { describe: 'describeClusterConfigs', alter: 'alterClusterConfigs' }
} as const

export function authorizeConfigs(
  access: Access,
  principal: Principal,
  operation: 'describe' | 'alter',
  { scope, name }: { readonly scope: keyof typeof CONFIG_ACTIONS; readonly name: string }
): Fault | undefined {
  return access.authorize(principal, CONFIG_ACTIONS[scope][operation], scope === 'broker' ? '' : name)
}

/** Brokers write dead letters with their own permissions, so whoever names the topic must be allowed to write to it. */
export function authorizeDeadLetterTopic(
  access: Access,
  principal: Principal,
  set: readonly { readonly key: string; readonly value: string }[]
): Fault | undefined {
  for (const { key, value } of set) {
    const topic = key === DEAD_LETTER_TOPIC_KEY ? value.trim() : ''
    const denied = topic === '' ? undefined : access.authorize(principal, 'produce', topic)
    if (denied !== undefined) return denied
  }
  return undefined
}
