// Validates the settings of a topic that is, was or becomes tiered.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { TopicConfig } from '../../../src/lib/config/keys.ts'
import { clusterLayers, topicConfig, topicLayers } from '../../../src/lib/config/resolver.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { hasRemoteRecords, isTieringEnabled } from '../../../src/lib/metadata/remote.ts'

/** `topicId` is empty for a new topic. A conflict that a changed default has caused does not block other changes. */
export function checkTierSettings(
  image: MetadataImage,
  name: string,
  after: ConfigEntries,
  { isForMirror, topicId = '' }: { readonly topicId?: string; readonly isForMirror?: true | undefined } = {}
): Fault | undefined {
  const before = image.configs.topics.get(topicId) ?? NO_CONFIGS
  const wasEnabled = isTieringEnabled(before)
  const isEnabled = isTieringEnabled(after)
  const isTiered = isEnabled || hasRemoteRecords(image, topicId)
  if (!wasEnabled && !isTiered) return undefined
  const config = topicConfig(topicLayers(isInternalTopic(image, name), after, clusterLayers(image)))
  const isTurnedOn = isEnabled && !wasEnabled
  const changes = (...keys: string[]) => isTurnedOn || keys.some((key) => before.get(key) !== after.get(key))
  if (wasEnabled && !isEnabled && !config['remote.log.delete.on.disable']) {
    return fault(
      'INVALID_CONFIG',
      `turning remote.storage.enable off deletes the records of topic ${name} that are only in the bucket`,
      'confirm with remote.log.delete.on.disable=true, or keep them and set remote.log.copy.disable=true instead'
    )
  }
  if (isTiered && changes('cleanup.policy') && config['cleanup.policy'].includes('compact')) {
    return fault(
      'INVALID_CONFIG',
      `topic ${name} cannot be both compacted and tiered`,
      isEnabled
        ? 'set cleanup.policy=delete or remote.storage.enable=false'
        : 'retry once its remote tier has been deleted'
    )
  }
  // The source of a mirror knows nothing of the local limits. The lower limit applies.
  const limits = (['retention.ms', 'retention.bytes'] as const).filter(
    (key) => isEnabled && !isForMirror && changes(key, `local.${key}`)
  )
  return (
    (isTurnedOn ? checkAvailable(image, name) : undefined) ??
    limits.map((key) => checkLocalLimit(config, key)).find(Boolean)
  )
}

function checkAvailable(image: MetadataImage, name: string): Fault | undefined {
  if (isInternalTopic(image, name)) return fault('INVALID_CONFIG', `the internal topic ${name} cannot be tiered`)
  if ([...image.configs.files.values()].some((file) => file.has('remote.storage.url'))) return undefined
  return fault('INVALID_CONFIG', 'remote.storage.enable=true needs a bucket', 'set remote.storage.url on every broker')
}

function checkLocalLimit(config: TopicConfig, key: 'retention.ms' | 'retention.bytes'): Fault | undefined {
  const local = config[`local.${key}`]
  const total = config[key]
  if (total < 0 || (local !== -1 && local <= total)) return undefined
  return fault(
    'INVALID_CONFIG',
    `local.${key}=${local} exceeds ${key}=${total}`,
    `lower local.${key}, or set it to -2 to follow ${key}`
  )
}
