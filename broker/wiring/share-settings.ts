// Resolves the settings of a share group from its stored settings and the broker configuration.

import { groupConfig, type GroupConfig } from '../../src/lib/config/group-config.ts'
import { BY_DURATION, DEAD_LETTER_TOPIC_KEY, GROUP_KEYS } from '../../src/lib/config/group-keys.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { groupLayers } from '../../src/lib/config/resolver.ts'
import { SHARE_KEYS } from '../../src/lib/config/share-keys.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { ShareGroupSettings, ShareMembershipSettings } from '../group/share/share-settings.ts'

const HEARTBEATS_PER_SESSION_MIN = 3
const INHERITED = Object.keys(SHARE_KEYS) as (keyof typeof SHARE_KEYS)[]

/**
 * The returned function reads the current values on every call, and is cheap enough to call for each request.
 * `isWorkerQueue` selects the defaults for a share partition that a worker has used, instead of Kafka's.
 */
export function createShareSettings(
  config: BrokerConfig,
  image: () => MetadataImage
): (groupId: string, isWorkerQueue?: boolean) => ShareMembershipSettings {
  let checked: MetadataImage | undefined
  let inherited: readonly unknown[] = []
  let cache = new WeakMap<ConfigEntries, Record<'kafka' | 'worker', ShareMembershipSettings>>()
  const resolveFor = (groupId: string, isWorkerQueue: boolean) => {
    const broker = new Map(INHERITED.map((name) => [name, String(config[name])]))
    const values = groupConfig(groupLayers(image(), groupId, [['broker', broker]]), isWorkerQueue)
    return toSettings(values, isWorkerQueue, config['group.share.max.size'])
  }
  return (groupId, isWorkerQueue = false) => {
    const current = image()
    // The broker's settings change only with the image, and this runs many times for each acquisition.
    if (current !== checked && INHERITED.some((name, index) => config[name] !== inherited[index])) {
      inherited = INHERITED.map((name) => config[name])
      cache = new WeakMap()
    }
    checked = current
    const entries = current.configs.groups.get(groupId) ?? NO_CONFIGS
    let resolved = cache.get(entries)
    if (resolved === undefined) {
      resolved = { kafka: resolveFor(groupId, false), worker: resolveFor(groupId, true) }
      cache.set(entries, resolved)
    }
    return isWorkerQueue ? resolved.worker : resolved.kafka
  }
}

function toSettings(values: GroupConfig, isWorkerQueue: boolean, membersMax: number): ShareMembershipSettings {
  const sessionTimeoutMs = values['share.session.timeout.ms']
  const rateMax = values['share.rate.limit.max']
  const backoffMs = values['share.retry.backoff.ms']
  const defaultBackoffMs = isWorkerQueue ? GROUP_KEYS['share.retry.backoff.ms'].workerDefault : 0
  return {
    lockDurationMs: values['share.record.lock.duration.ms'],
    deliveryCountLimit: values['share.delivery.count.limit'],
    maxRecordLocks: values['share.partition.max.record.locks'],
    sessionTimeoutMs,
    heartbeatIntervalMs: Math.min(
      values['share.heartbeat.interval.ms'],
      Math.floor(sessionTimeoutMs / HEARTBEATS_PER_SESSION_MIN)
    ),
    autoOffsetReset: parseOffsetReset(values['share.auto.offset.reset']),
    isolation: values['share.isolation.level'] === 'read_committed' ? 'committed' : 'uncommitted',
    canRenew: values['share.renew.acknowledge.enable'],
    retryBackoffMs: backoffMs < 0 ? defaultBackoffMs : backoffMs,
    retryBackoffMaxMs: values['share.retry.backoff.max.ms'],
    deadLetterTopic: values[DEAD_LETTER_TOPIC_KEY],
    copiesDeadLetters: values['errors.deadletterqueue.copy.record.enable'],
    keepsDeadJobs: values['share.dead.jobs.keep'],
    isDelayEnabled: values['share.delay.enable'],
    isHoldEnabled: values['share.hold.enable'],
    ordering: values['share.ordering'],
    blocksKeyOnDead: values['share.ordering'] === 'key' && values['share.ordering.block.on.dead'],
    maxWaitingRecords: values['share.partition.max.waiting.records'],
    isPaused: values['share.paused'],
    rateLimit: rateMax === 0 ? undefined : { max: rateMax, durationMs: values['share.rate.limit.duration.ms'] },
    assignmentIntervalMs: values['share.assignment.interval.ms'],
    membersMax
  }
}

function parseOffsetReset(text: string): ShareGroupSettings['autoOffsetReset'] {
  if (text === 'earliest' || text === 'latest') return text
  const [, days = 0, hours = 0, minutes = 0, seconds = 0] = BY_DURATION.exec(text) ?? []
  const totalSeconds = ((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)
  return { durationMs: Math.round(totalSeconds * 1000) }
}
