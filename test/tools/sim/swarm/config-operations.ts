// The operations of a swarm simulation that change the settings of topics, brokers and the cluster.

import { ADMIN_KEYS } from '../../../../src/lib/config/admin-keys.ts'
import { REMOVED_BROKER } from '../../../../src/lib/config/deletion-settings.ts'
import { formatValue, lookup, type TopicConfig } from '../../../../src/lib/config/keys.ts'
import { defaultsOf } from '../../../../src/lib/config/topic-default-keys.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import {
  ignoreUnknownTopic,
  type Operation,
  type OperationGroup,
  type OperationStep,
  type Operator
} from './operator.ts'
import { asDefaults, drawExtremeSetting, drawSettings, pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const DAY_MS = 86_400_000
/** A change must take effect within this time. */
const APPLIED_WITHIN_MS = 1_000

/** The topic defaults for which the largest value of any broker applies to all. */
const LARGEST_APPLIES = new Set([
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms'
])

type SettingValues = Readonly<Record<string, readonly (number | boolean)[]>>

/**
 * The values of the live settings that can differ between brokers. None of them rejects writes or lengthens the time
 * that the progress check allows.
 */
const BROKER_VALUES: SettingValues = {
  'replica.lag.time.max.ms': [300, 500],
  'replica.fetch.window.bytes': [65_536],
  'replica.fetch.backoff.ms': [10, 300],
  'fetch.max.bytes': [1_024],
  'log.tail.cache.bytes': [0, 500, 1_000_000],
  'log.flush.concurrency': [1, 64],
  'log.checkpoint.interval.ms': [100, 3_600_000],
  'log.cleaner.backoff.ms': [50, DAY_MS],
  'log.cleaner.dedupe.buffer.size': [16_384],
  'log.cleaner.io.max.bytes.per.second': [1_024],
  'log.min.free.bytes': [0, 100_000],
  'log.retention.check.interval.ms': [100, DAY_MS],
  'log.scrub.bytes.per.second': [100_000],
  'log.scrub.interval.ms': [1_000],
  'group.initial.rebalance.delay.ms': [0, 1_000],
  'group.consumer.heartbeat.interval.ms': [100, 600],
  'group.consumer.session.timeout.ms': [1_500, 4_000],
  'group.connection.loss.grace.ms': [-1, 0],
  'drain.timeout.ms': [0, 2_000]
}
const CLUSTER_VALUES: SettingValues = {
  'log.cleanup.paused': [true],
  'raft.snapshot.entries': [1, 10],
  'raft.snapshot.bytes': [1_024],
  'broker.session.timeout.ms': [900, 1_500],
  'broker.fence.on.connection.loss': [true, false],
  'broker.connection.loss.grace.ms': [0, 300],
  'leader.rebalance.delay.ms': [0, DAY_MS],
  'move.max.concurrent': [0, 1]
}

/** The live settings that a swarm changes for a short time. */
export const BRIEF_SETTINGS = Object.keys({ ...BROKER_VALUES, ...CLUSTER_VALUES })

export class ConfigOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [
    ['extreme settings', 1_000, (step) => this.#setExtremeBriefly(step)],
    ['changed settings', 3_000, (step) => this.#changeSettings(step)],
    ['topic defaults', 2_000, (step) => this.#changeDefaults(step)],
    ['live settings', 1_000, (step) => this.#setLiveBriefly(step)]
  ]
  readonly #operator: Operator
  readonly #swarm: Swarm

  constructor(operator: Operator) {
    this.#operator = operator
    this.#swarm = operator.swarm
  }

  /** Checks the settings, and then that further changes of the defaults take effect without a restart (M13). */
  async afterFaults(): Promise<void> {
    const swarm = this.#swarm
    const check = () =>
      swarm.expectNo('every replica uses its settings', APPLIED_WITHIN_MS, () => findStaleSetting(swarm))
    await check()
    if (!swarm.has('topic defaults')) return
    for (const [name, bytes] of Object.entries({ '': '100', 1: '200' })) {
      await this.#operator.admin.alterConfigs({ scope: 'broker', name }, { set: { 'log.index.interval.bytes': bytes } })
    }
    await check()
  }

  /**
   * Applies extreme settings for a short time only. Some settings, such as max.message.bytes=0, cause the broker to
   * reject every record.
   */
  async #setExtremeBriefly({ random, trace, topic: { configs, name } }: OperationStep): Promise<void> {
    const settings = Object.fromEntries(
      [1, 2, 3].map(() => drawExtremeSetting(name, this.#swarm.plan.features, random))
    )
    const keys = Object.keys(settings)
    trace(`${name} ${JSON.stringify(settings)}`)
    await this.#operator.admin.alterConfigs({ scope: 'topic', name }, { set: settings }).then(() => {
      this.#swarm.used('extreme settings', name)
    }, this.#swarm.note)
    await this.#swarm.world.sleep(random.below(4_000))
    await this.#operator.undo(() =>
      this.#operator.admin
        .alterConfigs(
          { scope: 'topic', name },
          {
            set: Object.fromEntries(Object.entries(configs).filter(([key]) => keys.includes(key))),
            unset: keys.filter((key) => !(key in configs))
          }
        )
        .catch(ignoreUnknownTopic)
    )
  }

  async #changeSettings({ random, trace, topic: { configs, name } }: OperationStep): Promise<void> {
    const set = drawSettings(name, this.#swarm.plan.features, random)
    trace(`${name} ${JSON.stringify(set)}`)
    await this.#operator.admin.alterConfigs({ scope: 'topic', name }, { set })
    if (Object.entries(set).some(([key, value]) => value !== configs[key])) this.#swarm.used('changed settings', name)
  }

  /** Sets or unsets topic defaults. The change remains, because the values are within their normal ranges. */
  async #changeDefaults({ random, trace }: OperationStep): Promise<void> {
    const swarm = this.#swarm
    const name = this.#drawBrokerOrCluster(random)
    const drawn = Object.entries(drawSettings('', swarm.plan.features, random)).filter(
      ([key]) => name === '' || key !== 'min.insync.replicas'
    )
    const set = asDefaults(Object.fromEntries(drawn))
    const isUnset = random.below(4) === 0
    trace(`${name || 'cluster'} ${isUnset ? 'unset ' : ''}${JSON.stringify(set)}`)
    await this.#operator.admin.alterConfigs({ scope: 'broker', name }, isUnset ? { unset: Object.keys(set) } : { set })
    for (const { configs, name: topic } of isUnset ? [] : swarm.plan.topics) {
      if (drawn.some(([key]) => !(key in configs))) swarm.used('topic defaults', topic)
    }
  }

  async #setLiveBriefly({ random, trace }: OperationStep): Promise<void> {
    const name = this.#drawBrokerOrCluster(random)
    const choices = Object.entries(name === '' ? { ...BROKER_VALUES, ...CLUSTER_VALUES } : BROKER_VALUES)
    const set = Object.fromEntries(
      [1, 2, 3].map(() => pick(random, choices)).map(([key, values]) => [key, String(pick(random, values))])
    )
    trace(`${name || 'cluster'} ${JSON.stringify(set)}`)
    await this.#operator.withSettings({ scope: 'broker', name }, set, async (isApplied) => {
      if (isApplied) this.#swarm.used('live settings')
      await this.#swarm.world.sleep(random.below(3_000))
    })
  }

  /** Returns the name of a configuration resource, which is empty for the cluster. */
  #drawBrokerOrCluster(random: Random): string {
    return random.below(2) === 0 ? '' : String(pick(random, this.#swarm.cluster.brokers).id)
  }
}

/** Describes a replica whose configuration differs from the metadata. It does not use the product's resolver. */
function findStaleSetting({ cluster, plan, topics }: Swarm): string | undefined {
  for (const { broker, id, name } of cluster.brokers) {
    for (const { config, topic, topicId } of broker?.replicas.partitions() ?? []) {
      for (const key of topics.includes(topic) ? (Object.keys(config) as (keyof TopicConfig)[]) : []) {
        const image = cluster.image!
        const expected = image.configs.topics.get(topicId)?.get(key) ?? defaultOn(image, plan.brokerConfig, id, key)
        const found = formatValue(config[key])
        if (found !== expected) return `${name} uses ${key}=${found} for ${topic} instead of ${expected}`
      }
    }
  }
  return undefined
}

/** Returns the value that a topic inherits on a broker. All brokers have the same `file`. */
function defaultOn(
  image: MetadataImage,
  file: Readonly<Record<string, string>>,
  brokerId: number,
  key: string
): string {
  const { brokers, cluster, files } = image.configs
  const name = defaultsOf(key)[0]?.name ?? key
  const configured = (id: number) =>
    brokers.get(id)?.get(name) ?? cluster.get(name) ?? file[name] ?? formatValue(lookup(ADMIN_KEYS.topic, key)!.default)
  const own = configured(brokerId)
  if (image.featureLevel < 2) return own
  const values = [own, ...[...image.brokers.keys()].map(configured), files.get(REMOVED_BROKER)?.get(name) ?? own]
  if (key === 'cleanup.policy') {
    const isCommon = (policy: string) => values.every((value) => value.includes(policy))
    return own.split(',').filter(isCommon).join()
  }
  if (!LARGEST_APPLIES.has(key)) return own
  return values.includes('-1') ? '-1' : values.reduce((a, b) => (Number(a) >= Number(b) ? a : b))
}
