// Decides which options of a starting worker become group settings. The latest change wins: an option that differs from
// the previous worker's is a deploy, while a setting that differs from an unchanged option is an operator's change.
// This module performs no I/O.

import { WORKER_OPTIONS_KEY } from '../../../../src/lib/config/keys.ts'
import type { ConfigEntries } from '../../../../src/lib/metadata/image.ts'
import type { ConfigEntry } from '../../../../src/lib/rpc/messages.ts'

export interface OptionFacts {
  readonly stored: ConfigEntries
  readonly mayAlter: boolean
  /** True if the feature level allows WORKER_OPTIONS_KEY. */
  readonly canRecord: boolean
  readonly hasOtherMembers: boolean
  isInForce(option: ConfigEntry): boolean
}

export interface OptionPlan {
  /** The options to store. */
  readonly set: readonly ConfigEntry[]
  /** The options that yield to the queue's settings. */
  readonly overruled: readonly ConfigEntry[]
  /** The new value of WORKER_OPTIONS_KEY, if it changes. */
  readonly record: ConfigEntry | undefined
}

export function planOptions(options: readonly ConfigEntry[], facts: OptionFacts): OptionPlan {
  const { canRecord, hasOtherMembers, mayAlter, stored } = facts
  const recorded = stored.get(WORKER_OPTIONS_KEY) ?? ''
  const previous = new Map([...recorded.matchAll(/([^,=]+)=([^,]*)/g)].map(([, key, value]) => [key!, value!]))
  const yields = ({ key, value }: ConfigEntry) => {
    if (previous.has(key)) return previous.get(key) === value
    // The origin of the stored value is unknown. That is no reason to run a handler without the order that it needs.
    return stored.has(key) && key !== 'share.ordering' && (hasOtherMembers || !mayAlter)
  }
  const overruled = options.filter((option) => yields(option) && !facts.isInForce(option))
  // A value that equals the default is stored too if possible, so that it survives a change of the default.
  const set = options.filter(
    (option) => !yields(option) && (!facts.isInForce(option) || (mayAlter && !stored.has(option.key)))
  )
  const next = new Map([...previous, ...options.map(({ key, value }) => [key, value] as const)])
  const value = [...next].map((pair) => pair.join('=')).join()
  const record = canRecord && mayAlter && value !== recorded ? { key: WORKER_OPTIONS_KEY, value } : undefined
  return { set, overruled, record }
}
