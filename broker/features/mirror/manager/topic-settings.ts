// Reads the effective settings of a source's topics, and derives the settings that their copies need.

import { err, ErrorCode, errorName, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { STORED_BATCH_BYTES_MAX } from '../../../../src/lib/base/size-limits.ts'
import { normalizeValue } from '../../../../src/lib/config/admin-keys.ts'
import { FOREVER } from '../../../../src/lib/config/key.ts'
import { formatValue, lookup, parseValue, TOPIC_KEYS } from '../../../../src/lib/config/keys.ts'
import { isMirroredSetting } from '../../../../src/lib/config/mirrored-settings.ts'
import { publishedLayers, topicConfig } from '../../../../src/lib/config/resolver.ts'
import type { KafkaSource, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { problem } from './problems.ts'

const TOPICS_PER_REQUEST = 50
const TOPIC_RESOURCE = 2
const SET_ON_TOPIC = 1

/** These are always set, so that no default of this cluster deletes records. The values are used if the source has none. */
const KEEP_EVERYTHING: ConfigEntries = new Map([
  ['cleanup.policy', ''],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1']
])
/** Kafka 3.6 split this setting in two, and uses it until 4.0 wherever those are unlimited. */
const TIMESTAMP_DIFFERENCE = 'message.timestamp.difference.max.ms'
const TIMESTAMP_LIMITS = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms']

interface SourceSetting {
  readonly name: string
  readonly value: string | null
  readonly configSource: number
}

export interface CopySettings {
  /** The settings that the copy does not have yet. */
  readonly changes: readonly { readonly key: string; readonly value: string }[]
  readonly warnings: readonly MirrorProblem[]
}

/** Resolves with an entry for each topic name. */
export async function readSettings(
  source: KafkaSource,
  image: MetadataImage,
  topics: readonly SourceTopic[]
): Promise<ReadonlyMap<string, Result<CopySettings>>> {
  const unanswered = err('UNKNOWN_SERVER_ERROR', 'the source did not report its settings')
  const results = new Map<string, Result<CopySettings>>(topics.map(({ name }) => [name, unanswered]))
  const defaults = commonDefaults(image)
  const readFrom = async (leaderId: number, led: readonly SourceTopic[]) => {
    for (let start = 0; start < led.length; start += TOPICS_PER_REQUEST) {
      const resources = led
        .slice(start, start + TOPICS_PER_REQUEST)
        .map(({ name }) => ({ resourceType: TOPIC_RESOURCE, resourceName: name, configurationKeys: null }))
      const response = await resultOf(source.send(leaderId < 0 ? 'any' : leaderId, describeConfigs, { resources }))
      if (!response.ok) {
        for (const { name } of led.slice(start)) results.set(name, response)
        return
      }
      for (const { configs, errorCode, resourceName: name } of response.value.results) {
        if (!results.has(name)) continue
        const current = image.configs.topics.get(image.topicIdByName.get(name) ?? '') ?? NO_CONFIGS
        results.set(name, errorCode === 0 ? ok(copySettings(name, configs, current, defaults)) : refusal(errorCode))
      }
    }
  }
  // Brokers can have different defaults, and those of a leader are in effect.
  const byLeader = groupByKey(topics, ({ partitions }) => partitions[0]?.leaderId ?? -1)
  await Promise.all([...byLeader].map(([leaderId, led]) => readFrom(leaderId, led)))
  return results
}

function refusal(code: number): Result<never> {
  const hint = code === ErrorCode.TOPIC_AUTHORIZATION_FAILED ? 'grant DESCRIBE_CONFIGS, or exclude it' : undefined
  return err(errorName(code), `cannot read its settings at the source: ${errorName(code)}`, hint)
}

/** Returns the topic defaults on which all brokers of this cluster agree. */
function commonDefaults(image: MetadataImage): ConfigEntries {
  const all = [...image.brokers.keys()].map((id) => {
    const config = topicConfig([['topic', NO_CONFIGS], ...publishedLayers(image, id)])
    return new Map(Object.entries(config).map(([name, value]) => [name, formatValue(value)]))
  })
  return new Map([...(all[0] ?? [])].filter(([name, value]) => all.every((other) => other.get(name) === value)))
}

/** A value that the topic inherits at the source is set only if the copy would otherwise have a different one. */
export function copySettings(
  topic: string,
  settings: readonly SourceSetting[],
  current: ConfigEntries,
  defaults: ConfigEntries
): CopySettings {
  const values = new Map<string, string>()
  const warnings: string[] = []
  for (const { configSource, name, value } of withTimestampLimits(settings)) {
    if (value === null) continue
    const key = lookup(TOPIC_KEYS, name)
    const isOwn = configSource === SET_ON_TOPIC
    if (key === undefined || !isMirroredSetting(name)) {
      const why =
        key === undefined ? 'it does not apply here' : 'this cluster has its own durability and storage settings'
      if (isOwn && value !== (current.get(name) ?? defaults.get(name))) {
        warnings.push(`${name}=${value} is not copied, because ${why}`)
      }
      continue
    }
    const text = normalizeValue(name, key, value)
    const parsed = parseValue(name, key, text)
    if (!parsed.ok) warnings.push(`a setting is not copied: ${parsed.fault.message}`)
    else if (
      isOwn ||
      current.has(name) ||
      KEEP_EVERYTHING.has(name) ||
      formatValue(parsed.value) !== defaults.get(name)
    )
      values.set(name, text)
    if (name === 'max.message.bytes' && Number(value) > STORED_BATCH_BYTES_MAX) {
      warnings.push(`${name}=${value}, but a batch larger than ${STORED_BATCH_BYTES_MAX} bytes stops the copy`)
    }
  }
  for (const [name, value] of KEEP_EVERYTHING) {
    if (values.has(name)) continue
    values.set(name, value)
    warnings.push(`the source has no usable ${name}, so the copy gets "${value}", which deletes nothing`)
  }
  return {
    changes: [...values].filter(([key, value]) => current.get(key) !== value).map(([key, value]) => ({ key, value })),
    warnings: warnings.map((text) => problem('setting', text, { topic }))
  }
}

function withTimestampLimits(settings: readonly SourceSetting[]): Iterable<SourceSetting> {
  const byName = new Map(settings.map((setting) => [setting.name, setting]))
  const difference = byName.get(TIMESTAMP_DIFFERENCE)
  if (difference === undefined) return settings
  byName.delete(TIMESTAMP_DIFFERENCE)
  for (const name of TIMESTAMP_LIMITS) {
    if (Number(byName.get(name)?.value ?? FOREVER) >= FOREVER) byName.set(name, { ...difference, name })
  }
  return byName.values()
}
