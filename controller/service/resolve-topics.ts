// Finds the topics that a request names.

import type { Access } from '../../src/access/authorizer.ts'
import { findTopic, visibleTopics } from '../../src/access/visible-topics.ts'
import { valueOf } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { MetadataImage, TopicImage } from '../../src/metadata/image.ts'
import { checkRepeatedTopics } from '../../src/metadata/repeated-names.ts'

/** No names = all that `who` may see. Throws when one of them does not exist, or is not for `who`. */
export function resolveTopics(
  access: Access,
  who: Principal,
  image: MetadataImage,
  names: readonly string[]
): readonly TopicImage[] {
  if (names.length === 0) return visibleTopics(access, who, image)
  checkRepeatedTopics(image, names)
  return names.map((name) => valueOf(findTopic(access, who, image, name)))
}
