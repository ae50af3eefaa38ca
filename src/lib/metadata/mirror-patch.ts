// A change to some settings of a mirror. The controller applies it, so that concurrent updates are all kept.

import type { MirrorSettings, NameFilter } from './mirror.ts'

export interface MirrorPatch {
  readonly topics: NameFilter | null
  readonly groups: NameFilter | null
  /** Patterns to add. They take precedence over `topics` and `groups`. */
  readonly addTopics?: NameFilter | null | undefined
  readonly addGroups?: NameFilter | null | undefined
  readonly copyAcls?: boolean | undefined
  readonly bytesPerSecond?: number | undefined
  readonly replicationFactor?: number | undefined
}

export function applyPatch(old: MirrorSettings, patch: MirrorPatch): MirrorSettings {
  return {
    topics: patch.addTopics ? addPatterns(old.topics, patch.addTopics) : (patch.topics ?? old.topics),
    groups: patch.addGroups ? addPatterns(old.groups, patch.addGroups) : (patch.groups ?? old.groups),
    copyAcls: patch.copyAcls ?? old.copyAcls,
    bytesPerSecond: patch.bytesPerSecond ?? old.bytesPerSecond,
    replicationFactor: patch.replicationFactor ?? old.replicationFactor
  }
}

/** Including a pattern takes back its exclusion, and never deselects other names. */
export function addPatterns(old: NameFilter, { exclude, include }: NameFilter): NameFilter {
  return {
    include: old.include.length === 0 ? [] : [...new Set([...old.include, ...include])],
    exclude: [...new Set([...old.exclude.filter((pattern) => !include.includes(pattern)), ...exclude])]
  }
}
