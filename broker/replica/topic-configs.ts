// Resolves the configuration of the topics on this broker. All partitions of a topic share one resolved configuration.

import { BROKER_KEYS, type BrokerConfig, type TopicConfig } from '../../src/lib/config/keys.ts'
import {
  brokerLayers,
  hasSameLayers,
  mayBeCompacted,
  resolve,
  staticEntries,
  topicConfig,
  topicLayers
} from '../../src/lib/config/resolver.ts'
import type { BrokerFile, Layer } from '../../src/lib/config/resolver.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { firstLocalEpoch, isMirrored } from '../../src/lib/metadata/mirror.ts'
import { finalHead, NO_TIER, tierHeadOf } from '../../src/lib/metadata/remote.ts'
import { DEAD_JOBS_NAMES, isReservedName } from '../../src/lib/metadata/topic-name.ts'
import { RECORD_REMOVAL, type Hold } from '../log/cleanup/hold.ts'
import type { LogConfig } from '../log/log-config.ts'
import { buildLogConfig } from './topic-log-config.ts'

const PAUSED: Hold = { kind: 'paused', name: '', offset: 0, blocks: RECORD_REMOVAL }
/** While a topic is mirrored, only the source's retention applies. */
const MIRRORED: Hold = { kind: 'mirror', name: '', offset: 0, blocks: ['logStart'] }

export interface ResolvedConfigs {
  readonly topic: TopicConfig
  readonly log: LogConfig
  /** True if compaction would delete a record without a key, now or when it resumes. */
  readonly needsKeys: boolean
}

export class TopicConfigs {
  readonly #broker: BrokerFile
  readonly #config: BrokerConfig
  #image: MetadataImage | undefined
  #inherited: readonly Layer[] = []
  #isCleanupPaused = false
  /** The configuration of a topic that sets nothing, as JSON. It detects changes that affect every topic. */
  #defaults = ''
  /** Keyed by a topic's entries in the metadata. Topics without entries share a key, unless they are internal. */
  #cache = new WeakMap<object, ResolvedConfigs>()

  /** `file` is the broker's static configuration. It can be omitted as long as no metadata has changed `config`. */
  constructor(brokerId: number, config: BrokerConfig, file = staticEntries(BROKER_KEYS, config)) {
    this.#broker = { id: brokerId, file }
    this.#config = config
  }

  /** Takes the topic defaults from `image`. Returns true if they have changed. */
  updateDefaults(image: MetadataImage): boolean {
    const isCurrent = hasSameLayers(image, this.#image)
    this.#image = image
    if (isCurrent) return false
    this.#inherited = brokerLayers(image, this.#broker)
    this.#isCleanupPaused = resolve('log.cleanup.paused', BROKER_KEYS['log.cleanup.paused'], this.#inherited) === true
    const defaults = JSON.stringify([this.#resolve('', NO_CONFIGS, false), this.#isCleanupPaused])
    if (defaults === this.#defaults) return false
    this.#defaults = defaults
    this.#cache = new WeakMap()
    return true
  }

  of(topicId: string, image: MetadataImage): ResolvedConfigs {
    const name = image.topics.get(topicId)?.name ?? ''
    const entries = image.configs.topics.get(topicId) ?? (isReservedName(name) ? new Map() : NO_CONFIGS)
    let configs = this.#cache.get(entries)
    if (configs === undefined)
      this.#cache.set(entries, (configs = this.#resolve(name, entries, isInternalTopic(image, name))))
    return configs
  }

  /** Returns the configuration of one partition's log. */
  logOf(topicId: string, partition: number, image: MetadataImage): LogConfig {
    const { log: shared } = this.of(topicId, image)
    const tierHead = finalHead(tierHeadOf(image, topicId, partition))
    const log = tierHead === NO_TIER ? shared : { ...shared, tierHead }
    const topic = image.topics.get(topicId)
    const { mirror, restored } = topic ?? {}
    if (mirror === undefined && restored === undefined) return log
    const copy = {
      firstLocalEpoch: Math.max(firstLocalEpoch(topic, partition), restored?.leaderEpoch ?? 0),
      startOffset: Math.max(mirror?.startOffsets[partition] ?? 0, restored?.startOffsets[partition] ?? 0)
    }
    return isMirrored(topic) ? { ...log, copy, holds: [...(log.holds ?? []), MIRRORED] } : { ...log, copy }
  }

  #resolve(name: string, entries: ConfigEntries, isInternal: boolean): ResolvedConfigs {
    const layers = topicLayers(isInternal, entries, this.#inherited)
    const topic = topicConfig(layers)
    const log = buildLogConfig(topic, this.#config)
    const isPaused = this.#isCleanupPaused && (!isInternal || DEAD_JOBS_NAMES.includes(name))
    return {
      topic,
      needsKeys: mayBeCompacted(layers),
      log: isPaused ? { ...log, holds: [PAUSED] } : log
    }
  }
}
