// Resolves the settings of a group. Brokers act on `groupConfig`, and admin requests describe `groupKeys` with the same
// layers, so a default must be declared in GROUP_KEYS and nowhere else.

import { GROUP_KEYS } from './group-keys.ts'
import type { ConfigOf, Key, KeyTable } from './key.ts'
import { resolve, type Layer } from './resolver.ts'

export type GroupConfig = ConfigOf<typeof GROUP_KEYS>

/** Whether workers use a group. If an earlier release has not stored that, the group gets only their hold. */
export type WorkerUse = boolean | 'unclaimed'

/** Returns the group settings with the defaults that apply to the group that has these `groupLayers`. */
export function groupKeys(layers: readonly Layer[], isWorkerQueue: WorkerUse): KeyTable {
  const table: KeyTable = GROUP_KEYS
  const defaultOf = (name: string, { default: value, defaultFrom, workerDefault }: Key) => {
    const isAsWorker = isWorkerQueue === 'unclaimed' ? name === 'share.hold.enable' : isWorkerQueue
    if (isAsWorker && workerDefault !== undefined) return workerDefault
    return defaultFrom === undefined ? value : resolve(defaultFrom, table[defaultFrom]!, layers)
  }
  return Object.fromEntries(
    Object.entries(table).map(([name, key]) => [name, { ...key, default: defaultOf(name, key) } as Key])
  )
}

export function groupConfig(layers: readonly Layer[], isWorkerQueue: boolean): GroupConfig {
  const keys = Object.entries(groupKeys(layers, isWorkerQueue))
  return Object.fromEntries(keys.map(([name, key]) => [name, resolve(name, key, layers)])) as GroupConfig
}
