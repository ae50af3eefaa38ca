// Authorizes requests that describe or alter the settings of a topic, a group or brokers.

import type { Fault } from '../base/error-code.ts'
import type { Principal } from '../base/principal.ts'
import type { Access } from './authorizer.ts'

const CONFIG_ACTIONS = {
  topic: { describe: 'describeTopicConfigs', alter: 'alterTopicConfigs' },
  group: { describe: 'describeGroupConfigs', alter: 'alterGroupConfigs' },
  broker: { describe: 'describeClusterConfigs', alter: 'alterClusterConfigs' }
} as const

interface ConfigTarget {
  readonly scope: keyof typeof CONFIG_ACTIONS
  readonly name: string
}

export function authorizeConfigs(
  access: Access,
  principal: Principal,
  operation: 'describe' | 'alter',
  { scope, name }: ConfigTarget
): Fault | undefined {
  return access.authorize(principal, CONFIG_ACTIONS[scope][operation], scope === 'broker' ? '' : name)
}

/** Unlike `authorizeConfigs`, this reports no denial. */
export function canDescribeConfigs(access: Access, principal: Principal, { scope, name }: ConfigTarget): boolean {
  return access.isAuthorized(principal, CONFIG_ACTIONS[scope].describe, scope === 'broker' ? '' : name)
}
