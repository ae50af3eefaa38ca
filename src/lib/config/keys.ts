// The tables of all topic, group, broker and controller settings, with their type, unit, range, default and description.
// The tables validate configuration files, environment variables and admin requests, determine the TypeScript types of
// the configuration, and are printed by `weir config list`.

export { BROKER_KEYS, type BrokerConfig } from './broker-keys.ts'
export { CONTROLLER_KEYS, type ControllerConfig } from './controller-keys.ts'
export {
  COPIED_SETTINGS_KEY,
  REPLACED_SETTINGS_KEY,
  DEAD_LETTER_TOPIC_KEY,
  GROUP_KEYS,
  GROUP_RANGES,
  WORKER_OPTIONS_KEY,
  groupDefaultsOf,
  type GroupKeyName,
  type GroupLimits
} from './group-keys.ts'
export { formatValue, lookup, parseValue, unknownKey } from './key.ts'
export type { ConfigOf, FixedKey, Key, KeyTable, NodeAddress, ValueOf } from './key.ts'
export { brokerAliases, primaryName } from './topic-default-keys.ts'
export { TOPIC_KEYS, type TopicConfig } from './topic-keys.ts'
