// The limit on delays that a broker announces to producers.

import type { Access } from '../../src/access/authorizer.ts'
import { DELAY_MS_MAX, maxDelayMs } from '../../src/base/due-time.ts'
import type { Principal } from '../../src/base/principal.ts'
import { TOPIC_KEYS } from '../../src/config/keys.ts'
import { mayBeCompacted, publishedLayers, resolve, topicLayers } from '../../src/config/resolver.ts'
import { isInternalTopic } from '../../src/metadata/coordinator-topic.ts'
import { NO_CONFIGS, type MetadataImage, type TopicImage } from '../../src/metadata/image.ts'
import { JOB_QUEUE_LEVEL } from '../group/share/delivery-state.ts'

/** Returns undefined if the cluster cannot delay jobs. */
export function topicMaxDelayMs(
  { access, brokerId }: { readonly access: Access; readonly brokerId: number },
  image: MetadataImage,
  principal: Principal,
  { id, name }: TopicImage
): number | undefined {
  if (image.featureLevel < JOB_QUEUE_LEVEL) return undefined
  // The exact limit reveals the topic's settings. The leader enforces it in any case.
  if (!access.isAuthorized(principal, 'describeTopicConfigs', name)) return DELAY_MS_MAX
  const layers = topicLayers(
    isInternalTopic(image, name),
    image.configs.topics.get(id) ?? NO_CONFIGS,
    publishedLayers(image, brokerId)
  )
  const retentionMs = Number(resolve('retention.ms', TOPIC_KEYS['retention.ms'], layers))
  return maxDelayMs({ retentionMs, isCompacted: mayBeCompacted(layers) })
}
