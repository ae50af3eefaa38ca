// Summarizes the ACLs that apply to a topic name, so that an undelete can tell whether they have changed.

import { getOrCreate, groupByKey } from '../../src/lib/base/maps.ts'
import { aclKey, WILDCARD } from '../../src/lib/metadata/acl.ts'
import { hashOf } from '../../src/lib/metadata/hash.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'

/** The returned function hashes each ACL at most once, because one request can delete thousands of topics. */
export function topicAclHasher({ acls }: MetadataImage): (name: string) => string {
  const topicAcls = [...acls.values()].filter(({ resourceType }) => resourceType === 'TOPIC')
  const byPattern = groupByKey(topicAcls, ({ patternType, resourceName }) => `${patternType} ${resourceName}`)
  const hashes = new Map<string, string>()
  const hashOfPattern = (pattern: string) =>
    getOrCreate(hashes, pattern, () => hashOfTexts(byPattern.get(pattern)!.map(aclKey).sort()))
  return (name) => {
    const prefixes = Array.from(name, (_char, index) => `PREFIXED ${name.slice(0, index + 1)}`)
    const patterns = [`LITERAL ${name}`, `LITERAL ${WILDCARD}`, ...prefixes]
    return hashOfTexts(patterns.filter((pattern) => byPattern.has(pattern)).map(hashOfPattern))
  }
}

function hashOfTexts(texts: readonly string[]): string {
  return hashOf([Buffer.from(JSON.stringify(texts))])
}
