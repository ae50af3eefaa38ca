// The command that changes the configuration of topics. A broker applies a topic setting as soon as it has replayed the
// record.
//
// The command also handles requests to change per-broker and cluster-wide settings, but these requests have no effect.
// Some Kafka broker settings have a fixed value in Weir. A request that sets one of them to its fixed value is accepted
// and stored. Any other broker setting or value is rejected.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../src/base/error-code.ts'
import { ADMIN_KEYS, checkTopicConfigs, normalizeTopicValue } from '../../src/config/admin-keys.ts'
import { formatValue, lookup, parseValue, unknownKey } from '../../src/config/keys.ts'
import { clusterLayers, LIVE_CONFIG_LEVEL, topicConfig, topicLayers } from '../../src/config/resolver.ts'
import { NO_CONFIGS, topicByName, type ConfigEntries, type MetadataImage } from '../../src/metadata/image.ts'
import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import { checkFeatureLevel } from '../../src/metadata/feature-level.ts'
import type { ConfigRecord, ConfigScope, MetadataRecord } from '../../src/metadata/records.ts'
import { electUncleanly } from './leadership.ts'
import { compactionFault } from './internal-topic-commands.ts'
import { accept, type CommandResult } from './command-result.ts'

export interface ConfigAlteration {
  readonly scope: ConfigScope
  /** The topic name or broker id. For the broker scope, an empty name selects the cluster-wide default. */
  readonly name: string
  readonly set: readonly { readonly key: string; readonly value: string }[]
  /** Keys to reset to their default. */
  readonly unset: readonly string[]
}

export interface AlterConfigs {
  readonly kind: 'alterConfigs'
  readonly resources: readonly ConfigAlteration[]
  readonly validateOnly: boolean
}

export interface AlterConfigResult {
  readonly scope: ConfigScope
  readonly name: string
  readonly fault: Fault | undefined
}

export function alterConfigs(image: MetadataImage, command: AlterConfigs): CommandResult<readonly AlterConfigResult[]> {
  const records: MetadataRecord[] = []
  const seen = new Set<string>()
  const reply = command.resources.map((resource): AlterConfigResult => {
    const { scope, name } = resource
    const key = `${scope}/${name}`
    const change = seen.has(key)
      ? err('INVALID_REQUEST', `${scope} ${name} appears more than once in the request`)
      : scope === 'topic'
        ? alterTopic(image, resource)
        : alterBroker(image, resource)
    seen.add(key)
    if (!change.ok) return { scope, name, fault: change.fault }
    records.push(...change.value)
    return { scope, name, fault: undefined }
  })
  return accept(reply, command.validateOnly ? [] : records)
}

function alterTopic(image: MetadataImage, resource: ConfigAlteration): Result<readonly MetadataRecord[]> {
  const topic = topicByName(image, resource.name)
  const before = image.configs.topics.get(topic?.id ?? '') ?? NO_CONFIGS
  const set = resource.set.map(({ key, value }) => ({ key, value: normalizeTopicValue(key, value) }))
  const after = altered(before, { ...resource, set })
  if (topic === undefined) {
    return errFrom(
      checkTopicConfigs(after) ?? fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${resource.name} does not exist`)
    )
  }
  const isCoordinators = coordinatorTopic(image, topic.name) !== undefined
  const invalid =
    checkTopicConfigs(after) ??
    checkUnset(resource, checkTopicKey) ??
    (isCoordinators ? compactionFault(topic.name, after) : undefined)
  if (invalid !== undefined) return errFrom(invalid)
  const records: MetadataRecord[] = differences('topic', topic.id, before, after)
  // If unclean elections were just enabled, elect leaders for the leaderless partitions right away.
  const allowed = (entries: ConfigEntries) =>
    topicConfig(topicLayers(topic.name, entries, clusterLayers(image)))['unclean.leader.election.enable']
  if (allowed(after) && !allowed(before)) records.push(...electUncleanly(image, topic))
  return ok(records)
}

function alterBroker(image: MetadataImage, resource: ConfigAlteration): Result<readonly MetadataRecord[]> {
  const { name } = resource
  const id = Number(name)
  if (name !== '' && !image.brokers.has(id)) {
    return err('BROKER_ID_NOT_REGISTERED', `broker ${name} is not registered`)
  }
  for (const { key, value } of resource.set) {
    const invalid = checkBrokerKey(key, value) ?? checkLevel(image, key, value)
    if (invalid !== undefined) return errFrom(invalid)
  }
  const invalid = checkUnset(resource, (key) => checkBrokerKey(key, undefined))
  if (invalid !== undefined) return errFrom(invalid)
  const { brokers, cluster } = image.configs
  const before = name === '' ? cluster : (brokers.get(id) ?? NO_CONFIGS)
  return ok(differences('broker', name === '' ? '' : String(id), before, altered(before, resource)))
}

/** An older broker would ignore the value. It accepts the built-in default, so that remains allowed. */
function checkLevel(image: MetadataImage, name: string, value: string): Fault | undefined {
  const isDefault = value === formatValue(lookup(ADMIN_KEYS.broker, name)!.default)
  return isDefault ? undefined : checkFeatureLevel(image, LIVE_CONFIG_LEVEL, `changing ${name}`)
}

function checkTopicKey(name: string): Fault | undefined {
  return lookup(ADMIN_KEYS.topic, name) === undefined ? unknownKey(ADMIN_KEYS.topic, 'topic', name) : undefined
}

function checkBrokerKey(name: string, value: string | undefined): Fault | undefined {
  const key = lookup(ADMIN_KEYS.broker, name)
  if (key === undefined) return unknownKey(ADMIN_KEYS.broker, 'broker', name)
  if (key.dynamic !== true) {
    return fault(
      'INVALID_CONFIG',
      `${name} cannot be changed dynamically`,
      "set it in the broker's configuration file and restart the broker"
    )
  }
  const parsed = value === undefined ? undefined : parseValue(name, key, value)
  return parsed?.ok === false ? parsed.fault : undefined
}

/** Rejects unsetting an unknown key, which is probably misspelled. Unsetting a known key that is not set is allowed. */
function checkUnset(resource: ConfigAlteration, check: (key: string) => Fault | undefined): Fault | undefined {
  const setKeys = new Set(resource.set.map(({ key }) => key))
  for (const key of resource.unset) {
    if (setKeys.has(key)) {
      return fault('INVALID_REQUEST', `${key} is both set and unset`)
    }
    const invalid = check(key)
    if (invalid !== undefined) return invalid
  }
  return undefined
}

function altered(before: ConfigEntries, { set, unset }: ConfigAlteration): ConfigEntries {
  const after = new Map(before)
  for (const key of unset) after.delete(key)
  for (const { key, value } of set) after.set(key, value)
  return after
}

function differences(scope: ConfigScope, name: string, before: ConfigEntries, after: ConfigEntries): ConfigRecord[] {
  const records: ConfigRecord[] = []
  for (const key of before.keys()) {
    if (!after.has(key)) records.push({ kind: 'config', scope, name, key, value: null })
  }
  for (const [key, value] of after) {
    if (before.get(key) !== value) records.push({ kind: 'config', scope, name, key, value })
  }
  return records
}
