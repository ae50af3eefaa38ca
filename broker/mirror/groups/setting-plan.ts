// Decides which settings a copied queue has here. It performs no I/O.
//
// The copied values are recorded in the same change that stores them. A setting that differs from its recorded value has
// therefore been changed in this cluster, and does not follow the source until it has that value again.

import { command, shellWord } from '../../../src/base/shell-word.ts'
import { COPIED_SETTINGS_KEY, GROUP_KEYS, lookup, parseValue, WORKER_OPTIONS_KEY } from '../../../src/config/keys.ts'
import type { ConfigEntries } from '../../../src/metadata/image.ts'

export interface SettingPlan {
  readonly settings: ConfigEntries
  /** Set if settings have been changed here. */
  readonly warning?: string | undefined
}

/** These describe other settings, and are not chosen by anyone. */
const RECORDS: ReadonlySet<string> = new Set([COPIED_SETTINGS_KEY, WORKER_OPTIONS_KEY])

export function planSettings(
  queue: string,
  mirrorId: number,
  source: ConfigEntries,
  stored: ConfigEntries
): SettingPlan {
  const [id, ...pairs] = (stored.get(COPIED_SETTINGS_KEY) ?? '').split(',')
  // The first copy replaces everything, because the settings of a deleted queue remain.
  const recorded = id === String(mirrorId) ? new Map(pairs.map(parsePair)) : stored
  const changed = [...new Set([...recorded.keys(), ...stored.keys()])]
    .filter((key) => !RECORDS.has(key) && !isSameValue(key, recorded, stored))
    .sort()
  const record = [...overlay(source, changed, recorded)]
    .filter(([key]) => !RECORDS.has(key))
    .map((pair) => pair.join('='))
  const settings = overlay(source, changed, stored).set(COPIED_SETTINGS_KEY, [mirrorId, ...record.sort()].join())
  if (changed.length === 0) return { settings }
  const options = changed.map((key) =>
    recorded.has(key) ? `--set ${shellWord(`${key}=${recorded.get(key)}`)}` : `--unset ${key}`
  )
  const remedy = `to follow it again, run ${command('config alter group', queue, options.join(' '))}`
  return { settings, warning: `changes that were made here to ${changed.join(', ')} override the source; ${remedy}` }
}

/** Returns the settings that a queue's first copy would replace or remove. */
export function replacedSettings(source: ConfigEntries, stored: ConfigEntries): (readonly [string, string])[] {
  return [...stored.keys()]
    .filter((key) => !RECORDS.has(key) && !isSameValue(key, source, stored))
    .sort()
    .map((key) => [key, stored.get(key)!])
}

export function isSameValue(key: string, a: ConfigEntries, b: ConfigEntries): boolean {
  return parsed(key, a.get(key)) === parsed(key, b.get(key))
}

function parsed(key: string, text: string | undefined): unknown {
  const definition = lookup(GROUP_KEYS, key)
  const result = text === undefined || definition === undefined ? undefined : parseValue(key, definition, text)
  return result?.ok === true ? result.value : text
}

function parsePair(pair: string): [string, string] {
  const at = pair.indexOf('=')
  return [pair.slice(0, at), pair.slice(at + 1)]
}

/** Returns `base`, except that `keys` are as in `other`. */
function overlay(base: ConfigEntries, keys: readonly string[], other: ConfigEntries): Map<string, string> {
  return new Map([
    ...[...base].filter(([key]) => !keys.includes(key)),
    ...[...other].filter(([key]) => keys.includes(key))
  ])
}
