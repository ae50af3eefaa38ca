// The rules for the settings that are stored for a group.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import {
  GROUP_KEYS,
  GROUP_RANGES,
  lookup,
  parseValue,
  unknownKey,
  type GroupLimits
} from '../../src/lib/config/keys.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'

/** Every node keeps these settings in memory, and they outlive their groups, so their total size is limited. */
const GROUPS_MAX = 10_000
const GROUP_ID_CHARS_MAX = 1_000

/** Returns an error if the group cannot have settings. */
export function checkGroup(image: MetadataImage, group: string): Fault | undefined {
  if (group === '')
    return fault('INVALID_REQUEST', 'the group id is empty', 'set defaults for all groups on the brokers')
  if (group.length <= GROUP_ID_CHARS_MAX)
    return checkFeatureLevel(image, FEATURE_LEVELS.liveConfig, 'changing group settings')
  return fault(
    'INVALID_REQUEST',
    `the group id is too long to have settings: ${group.length} characters, limit ${GROUP_ID_CHARS_MAX}`
  )
}

/** Returns an error if no further group can have settings once `count` groups have some. */
export function checkGroupCount(count: number): Fault | undefined {
  if (count < GROUPS_MAX) return undefined
  return fault(
    'POLICY_VIOLATION',
    `${count} groups already have settings, and the limit is ${GROUPS_MAX}`,
    'unset the settings of unused groups, which `weir config describe group` lists'
  )
}

export function checkGroupKey(name: string): Fault | undefined {
  return lookup(GROUP_KEYS, name) === undefined ? unknownKey(GROUP_KEYS, 'group', name) : undefined
}

export function checkGroupValue(
  image: MetadataImage,
  name: string,
  text: string,
  limits: GroupLimits | undefined
): Fault | undefined {
  const key = lookup(GROUP_KEYS, name)
  if (key === undefined) return checkGroupKey(name)
  const parsed = parseValue(name, key, text)
  if (!parsed.ok) return parsed.fault
  const tooNew = checkFeatureLevel(image, key.featureLevel ?? FEATURE_LEVELS.liveConfig, `setting ${name}`)
  if (tooNew !== undefined) return tooNew
  const range = GROUP_RANGES.get(name)
  if (range === undefined || limits === undefined) return undefined
  const [min, max] = range
  if (Number(text) >= limits[min] && Number(text) <= limits[max]) return undefined
  return fault(
    'INVALID_CONFIG',
    `${name}=${text}: expected ${limits[min]} (${min}) to ${limits[max]} (${max})`,
    'to change a limit, use `weir config alter broker`'
  )
}
