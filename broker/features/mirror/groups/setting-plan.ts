// Decides which settings a copied queue has here. It performs no I/O.
//
// The copied values are recorded in the same change that stores them. A setting that differs from its recorded value has
// therefore been changed in this cluster, and does not follow the source until it has that value again.
// That change also records the values of this cluster that it replaces, so that they can be reported and restored.

import { command, shellWord } from '../../../../src/lib/base/shell-word.ts'
import {
  COPIED_SETTINGS_KEY,
  GROUP_KEYS,
  lookup,
  parseValue,
  REPLACED_SETTINGS_KEY,
  WORKER_OPTIONS_KEY
} from '../../../../src/lib/config/keys.ts'
import type { ConfigEntries } from '../../../../src/lib/metadata/image.ts'

export interface SettingPlan {
  readonly settings: ConfigEntries
  /** Set if settings have been changed here. */
  readonly warning?: string | undefined
}

export const MIRROR_RECORDS: readonly string[] = [COPIED_SETTINGS_KEY, REPLACED_SETTINGS_KEY]
/** These describe other settings, and are not chosen by anyone. */
const RECORDS: ReadonlySet<string> = new Set([...MIRROR_RECORDS, WORKER_OPTIONS_KEY])

/** Without `keepsChanges`, every copy replaces all settings, as the first one does. */
export function planSettings(
  queue: string,
  mirrorId: number,
  source: ConfigEntries,
  stored: ConfigEntries,
  keepsChanges: boolean
): SettingPlan {
  const recorded = parsePairs(stored.get(COPIED_SETTINGS_KEY))
  // The first copy replaces everything, because the settings of a deleted queue remain.
  const isFirst = stored.get(COPIED_SETTINGS_KEY)?.split(',')[0] !== String(mirrorId)
  const changed = isFirst || !keepsChanges ? [] : differingKeys(recorded, stored)
  const settings = overlay(source, changed, stored)
  settings.set(COPIED_SETTINGS_KEY, [mirrorId, ...formatPairs(overlay(source, changed, recorded))].join())

  const workerOptions = parsePairs(stored.get(WORKER_OPTIONS_KEY))
  const chosenHere = replacedSettings(settings, stored).filter(
    ([key]) => !isSameValue(key, stored, recorded) && !isSameValue(key, stored, workerOptions)
  )
  const earlier = [...parsePairs(stored.get(REPLACED_SETTINGS_KEY))].filter(([key]) => !changed.includes(key))
  const replaced = new Map([...earlier, ...chosenHere])
  if (replaced.size > 0) settings.set(REPLACED_SETTINGS_KEY, formatPairs(replaced).join())

  if (changed.length === 0) return { settings }
  const options = changed.map((key) => (recorded.has(key) ? setOption([key, recorded.get(key)!]) : `--unset ${key}`))
  const remedy = `to follow it again, run ${command('config alter group', queue, options.join(' '))}`
  return { settings, warning: `changes that were made here to ${changed.join(', ')} override the source; ${remedy}` }
}

/** Returns the settings in `stored` that `source` would replace or remove. */
export function replacedSettings(source: ConfigEntries, stored: ConfigEntries): (readonly [string, string])[] {
  return differingKeys(source, stored).flatMap((key) => (stored.has(key) ? [[key, stored.get(key)!] as const] : []))
}

/** Warns of the replaced values that `settings` records, unless they are in effect again. */
export function replacementWarning(queue: string, settings: ConfigEntries, keepsChanges: boolean): string | undefined {
  const options = replacedSettings(settings, parsePairs(settings.get(REPLACED_SETTINGS_KEY))).map(setOption)
  if (options.length === 0) return undefined
  const restore = command('config alter group', queue, options.join(' '))
  const dismiss = command('config alter group', queue, `--unset ${REPLACED_SETTINGS_KEY}`)
  const remedy = keepsChanges ? `${restore}, or dismiss this warning with ${dismiss}` : `${restore} after the promotion`
  return `copying the queue has replaced settings that were stored here; to restore them, run ${remedy}`
}

export function setOption(setting: readonly [key: string, value: string]): string {
  return `--set ${shellWord(setting.join('='))}`
}

function differingKeys(a: ConfigEntries, b: ConfigEntries): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((key) => !RECORDS.has(key) && !isSameValue(key, a, b)).sort()
}

export function isSameValue(key: string, a: ConfigEntries, b: ConfigEntries): boolean {
  return parsed(key, a.get(key)) === parsed(key, b.get(key))
}

function parsed(key: string, text: string | undefined): unknown {
  const definition = lookup(GROUP_KEYS, key)
  const result = text === undefined || definition === undefined ? undefined : parseValue(key, definition, text)
  return result?.ok === true ? result.value : text
}

function parsePairs(text = ''): ConfigEntries {
  return new Map(Array.from(text.matchAll(/([^,=]+)=([^,]*)/g), ([, key, value]) => [key!, value!]))
}

function formatPairs(settings: ConfigEntries): string[] {
  return [...settings]
    .filter(([key]) => !RECORDS.has(key))
    .map((pair) => pair.join('='))
    .sort()
}

/** Returns `base`, except that `keys` are as in `other`. */
function overlay(base: ConfigEntries, keys: readonly string[], other: ConfigEntries): Map<string, string> {
  return new Map([
    ...[...base].filter(([key]) => !keys.includes(key)),
    ...[...other].filter(([key]) => keys.includes(key))
  ])
}
