// The commands that change the configuration of topics, groups, brokers and the cluster. A node applies a setting as
// soon as it has replayed the record.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { StringMap, StringSet } from '../../src/lib/base/string-map.ts'
import { ADMIN_KEYS, checkTopicConfigs, normalizeSetting } from '../../src/lib/config/admin-keys.ts'
import type { AdminScope } from '../../src/lib/config/admin-resources.ts'
import { releaseAdoptedValues, releaseChosenValues } from '../../src/lib/config/deletion-settings.ts'
import { lookup, unknownKey, type GroupLimits } from '../../src/lib/config/keys.ts'
import { isMirroredSetting } from '../../src/lib/config/mirrored-settings.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import {
  brokerFileDifference,
  configDifference,
  groupConfigDifference
} from '../../src/lib/metadata/config-difference.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import {
  NO_CONFIGS,
  topicByName,
  type ConfigEntries,
  type MetadataImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { checkBrokerKey, checkBrokerLayers, storedBrokerValues } from './broker-settings.ts'
import { accept, type CommandResult } from './command-result.ts'
import { activeIn, uncleanElectionEnabled } from './election.ts'
import { checkTopicSettingLevels } from './feature-commands.ts'
import { checkGroup, checkGroupCount, checkGroupKey, checkGroupValue } from './group-settings.ts'
import { compactionFault } from './internal-topic-commands.ts'
import { Elector } from './leaders/elector.ts'
import { checkTierSettings } from './remote/tier-settings.ts'

export interface ConfigAlteration {
  readonly scope: AdminScope
  /** The topic name, group id or broker id. For the broker scope, an empty name selects the cluster-wide default. */
  readonly name: string
  readonly set: readonly { readonly key: string; readonly value: string }[]
  /** Keys to reset to their default. */
  readonly unset: readonly string[]
}

export interface AlterConfigs {
  readonly kind: 'alterConfigs'
  readonly resources: readonly ConfigAlteration[]
  readonly validateOnly: boolean
  /** Without limits, only the ranges in the table of group settings apply. */
  readonly groupLimits?: GroupLimits
  /** Only its mirror may change the copied settings of a topic. */
  readonly isForMirror?: true
}

export interface AlterConfigResult {
  readonly scope: AdminScope
  readonly name: string
  readonly fault: Fault | undefined
}

export function alterConfigs(image: MetadataImage, command: AlterConfigs): CommandResult<readonly AlterConfigResult[]> {
  const records: MetadataRecord[] = []
  const seen = new StringSet()
  const groups = { limits: command.groupLimits, count: image.configs.groups.size }
  const reply = command.resources.map((resource): AlterConfigResult => {
    const { scope, name } = resource
    const key = `${scope}/${name}`
    const change = seen.has(key)
      ? err('INVALID_REQUEST', `${scope} ${name} appears more than once in the request`)
      : scope === 'topic'
        ? alterTopic(image, resource, command)
        : scope === 'group'
          ? alterGroup(image, resource, groups)
          : alterBroker(image, resource)
    seen.add(key)
    if (!change.ok) return { scope, name, fault: change.fault }
    records.push(...change.value)
    return { scope, name, fault: undefined }
  })
  return accept(reply, command.validateOnly ? [] : withElections(image, records))
}

function alterTopic(
  image: MetadataImage,
  resource: ConfigAlteration,
  { isForMirror }: AlterConfigs
): Result<readonly MetadataRecord[]> {
  const topic = topicByName(image, resource.name)
  const before = image.configs.topics.get(topic?.id ?? '') ?? NO_CONFIGS
  const set = resource.set.map(({ key, value }) => ({ key, value: normalizeSetting('topic', key, value) }))
  const after = altered(before, { ...resource, set })
  if (topic === undefined) {
    return errFrom(
      checkTopicConfigs(after) ??
        checkTierSettings(image, resource.name, after, { isForMirror }) ??
        fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${resource.name} does not exist`)
    )
  }
  const isCoordinators = coordinatorTopic(image, topic.name) !== undefined
  const invalid =
    checkTopicConfigs(after) ??
    checkTopicSettingLevels(
      image,
      set.map(({ key, value }) => [key, value])
    ) ??
    checkUnset(resource, checkTopicKey) ??
    checkTierSettings(image, topic.name, after, { topicId: topic.id, isForMirror }) ??
    (isForMirror ? undefined : checkMirroredSettings(topic, before, after)) ??
    (isCoordinators ? compactionFault(topic.name, after) : undefined)
  if (invalid !== undefined) return errFrom(invalid)
  return ok([...configDifference('topic', topic.id, before, after)])
}

/** Rejects a change that the mirror would revert. A stopped copy may need a longer retention before its promotion. */
function checkMirroredSettings(
  { mirror, name }: TopicImage,
  before: ConfigEntries,
  after: ConfigEntries
): Fault | undefined {
  if (mirror?.state !== 'copying') return undefined
  const key = [...before.keys(), ...after.keys()].find(
    (one) => isMirroredSetting(one) && before.get(one) !== after.get(one)
  )
  if (key === undefined) return undefined
  return fault(
    'POLICY_VIOLATION',
    `${key} of topic ${name} follows the source while mirror ${mirror.name} copies it`,
    'change it at the source, or here after the promotion'
  )
}

export function alterBroker(image: MetadataImage, resource: ConfigAlteration): Result<readonly MetadataRecord[]> {
  const id = resource.name === '' ? undefined : Number(resource.name)
  if (id !== undefined && !(/^\d+$/.test(resource.name) && image.brokers.has(id))) {
    return err('BROKER_ID_NOT_REGISTERED', `broker ${resource.name} is not registered`)
  }
  const set = storedBrokerValues(image, id, resource.set)
  if (!set.ok) return set
  const { brokers, cluster } = image.configs
  const before = id === undefined ? cluster : (brokers.get(id) ?? NO_CONFIGS)
  const after = altered(before, { ...resource, set: set.value })
  const invalid = checkUnset(resource, checkBrokerKey) ?? checkBrokerLayers(image, id, after)
  if (invalid !== undefined) return errFrom(invalid)
  const chosen = id === undefined ? [...resource.set.map(({ key }) => key), ...resource.unset] : []
  return ok([...configDifference('broker', String(id ?? ''), before, after), ...releaseChosenValues(image, chosen)])
}

/** `groups.count` is the number of groups with settings, and is incremented if this group is added to them. */
function alterGroup(
  image: MetadataImage,
  resource: ConfigAlteration,
  groups: { readonly limits: GroupLimits | undefined; count: number }
): Result<readonly MetadataRecord[]> {
  const before = image.configs.groups.get(resource.name) ?? NO_CONFIGS
  const set = resource.set.map(({ key, value }) => ({ key, value: normalizeSetting('group', key, value) }))
  const after = altered(before, { ...resource, set })
  const isAdded = before.size === 0 && after.size > 0
  const invalid =
    checkGroup(image, resource.name) ??
    set
      .map(({ key, value }) => checkGroupValue(image, key, value, groups.limits))
      .find((error) => error !== undefined) ??
    checkUnset(resource, checkGroupKey) ??
    (isAdded ? checkGroupCount(groups.count) : undefined)
  if (invalid !== undefined) return errFrom(invalid)
  if (isAdded) groups.count++
  return ok([...groupConfigDifference(resource.name, before, after)])
}

/** Stores the `publishedSettings` of a broker's configuration file. */
export interface PublishBrokerFile {
  readonly kind: 'publishBrokerFile'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly file: ConfigEntries
}

export function publishBrokerFile(
  image: MetadataImage,
  { brokerId, brokerEpoch, file }: PublishBrokerFile
): CommandResult<undefined> {
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const records = [...brokerFileDifference(brokerId, image.configs.files.get(brokerId), file)]
  return accept(undefined, withElections(image, [...records, ...releaseAdoptedValues(imageAfter(image, records))]))
}

export function imageAfter(image: MetadataImage, records: readonly MetadataRecord[]): MetadataImage {
  const delta = new MetadataDelta(image)
  for (const record of records) delta.replay(record)
  return delta.apply(image.offset + 1)
}

/** Adds leader elections for the leaderless partitions of every topic for which `records` enable unclean elections. */
function withElections(image: MetadataImage, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
  if (!records.some((record) => 'key' in record && record.key === 'unclean.leader.election.enable')) return records
  const next = imageAfter(image, records)
  const brokerIds = [...image.brokers.keys()].filter(activeIn(image))
  const isEnabled = (id: string) => uncleanElectionEnabled(next, id) && !uncleanElectionEnabled(image, id)
  const elections = new Elector(next).decideAll(
    (old, { id }) => old.leader === -1 && isEnabled(id) && { kind: 'join', brokerIds }
  )
  return [...records, ...elections]
}

function checkTopicKey(name: string): Fault | undefined {
  return lookup(ADMIN_KEYS.topic, name) === undefined ? unknownKey(ADMIN_KEYS.topic, 'topic', name) : undefined
}

/** Rejects unsetting an unknown key, which is probably misspelled. Unsetting a known key that is not set is allowed. */
function checkUnset(resource: ConfigAlteration, check: (key: string) => Fault | undefined): Fault | undefined {
  const setKeys = new StringMap(resource.set.map(({ key }) => [key, true]))
  for (const key of resource.unset) {
    if (setKeys.has(key)) {
      return fault('INVALID_REQUEST', `${key} is both set and unset`)
    }
    const invalid = check(key)
    if (invalid !== undefined) return invalid
  }
  return undefined
}

export function altered(before: ConfigEntries, { set, unset }: ConfigAlteration): ConfigEntries {
  const after = new StringMap(before)
  for (const key of unset) after.delete(key)
  for (const { key, value } of set) after.set(key, value)
  return after
}
