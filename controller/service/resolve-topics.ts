// Resolves the topic names in a request.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { findTopic, visibleTopics } from '../../src/lib/access/visible-topics.ts'
import { valueOf } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { repeatedTopicChecker } from '../../src/lib/metadata/repeated-names.ts'

/**
 * Returns the named topics, or all topics that `principal` may describe if `names` is empty. Throws if a named topic
 * does not exist or `principal` is not authorized to describe it.
 */
export function resolveTopics(
  access: Access,
  principal: Principal,
  image: MetadataImage,
  names: readonly string[]
): readonly TopicImage[] {
  if (names.length === 0) return visibleTopics(access, principal, image)
  // One pass stops at the first unknown name, so the work is bounded by the existing topics and not by the request.
  const checkRepeated = repeatedTopicChecker(image)
  return names.map((name) => {
    checkRepeated(name)
    return valueOf(findTopic(access, principal, image, name))
  })
}
