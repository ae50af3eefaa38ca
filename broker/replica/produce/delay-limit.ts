// The limit on delays that a broker announces to producers, and applies to jobs.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { DELAY_MS_MAX, maxDelayMs, type DelayLimits } from '../../../src/lib/base/due-time.ts'
import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { TOPIC_KEYS } from '../../../src/lib/config/keys.ts'
import {
  mayBeCompacted,
  publishedLayers,
  resolve,
  topicLayers,
  topicSetting
} from '../../../src/lib/config/resolver.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { NO_CONFIGS, type MetadataImage, type TopicImage } from '../../../src/lib/metadata/image.ts'
import type { Partition } from '../partition.ts'

/** Returns undefined if the cluster cannot delay jobs. */
export function topicMaxDelayMs(
  { access, brokerId }: { readonly access: Access; readonly brokerId: number },
  image: MetadataImage,
  principal: Principal,
  { id, name }: TopicImage
): number | undefined {
  if (!supports(image, 'jobQueues')) return undefined
  // The exact limit reveals the topic's settings. The leader enforces it in any case.
  if (!access.isAuthorized(principal, 'describeTopicConfigs', name)) return DELAY_MS_MAX
  const layers = topicLayers(
    isInternalTopic(image, name),
    image.configs.topics.get(id) ?? NO_CONFIGS,
    publishedLayers(image, brokerId)
  )
  const retentionMs = Number(resolve('retention.ms', TOPIC_KEYS['retention.ms'], layers))
  return maxDelayMs({
    retentionMs,
    isCompacted: mayBeCompacted(layers),
    isHeld: isHeld(image, topicSetting(image, id, 'queue.hold.enable'))
  })
}

export function delayLimitsOf(
  image: MetadataImage,
  { config, log }: Partition,
  settings: { readonly isHoldEnabled: boolean }
): DelayLimits {
  const { isCompacted, retentionMs } = log.retention
  return { isCompacted, retentionMs, isHeld: settings.isHoldEnabled && isHeld(image, config['queue.hold.enable']) }
}

/** Below the level, a broker of an older release could become the leader, and delete the job. */
function isHeld({ featureLevel }: MetadataImage, isEnabled: boolean): boolean {
  return isEnabled && featureLevel >= FEATURE_LEVELS.queueHolds
}
