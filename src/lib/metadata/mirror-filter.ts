// Decides which topics and groups a mirror selects.

import type { MirrorImage, NameFilter } from './mirror.ts'
import { isReservedName, METADATA_TOPIC } from './topic-name.ts'

export function matchesFilter({ include, exclude }: NameFilter, name: string): boolean {
  const matches = (pattern: string) => matchesGlob(pattern, name)
  return (include.length === 0 || include.some(matches)) && !exclude.some(matches)
}

/** True if the mirror starts copying a topic with this name when it finds one at the source. */
export function selectsTopic(mirror: Pick<MirrorImage, 'state' | 'settings' | 'promotedNames'>, name: string): boolean {
  if (mirror.state === 'promoted' || mirror.promotedNames.has(name)) return false
  return !isReservedName(name) && name !== METADATA_TOPIC && matchesFilter(mirror.settings.topics, name)
}

/** Backtracks only to the last `*`. A regular expression could take exponential time. */
function matchesGlob(pattern: string, name: string): boolean {
  let inPattern = 0
  let inName = 0
  let star = -1
  let afterStar = 0
  while (inName < name.length) {
    if (pattern[inPattern] === '*') {
      star = inPattern++
      afterStar = inName
    } else if (pattern[inPattern] === '?' || pattern[inPattern] === name[inName]) {
      inPattern++
      inName++
    } else if (star >= 0) {
      inPattern = star + 1
      inName = ++afterStar
    } else return false
  }
  while (pattern[inPattern] === '*') inPattern++
  return inPattern === pattern.length
}
