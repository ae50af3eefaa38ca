// Authorizes requests that describe or alter the settings of a topic, a group or brokers.

import type { Fault } from '../base/error-code.ts'
import type { Principal } from '../base/principal.ts'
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
