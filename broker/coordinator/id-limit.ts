// Limits the groups, or the transactional ids, that one broker coordinates. Only new ids are checked: a shard loads
// everything that is stored, and serves it.

import { fault, type ErrorName, type Fault } from '../../src/base/error-code.ts'
import type { Clock, Logger } from '../../src/ports.ts'

const LOG_INTERVAL_MS = 60_000

export interface IdLimitOptions {
  /** What the ids are, in the plural. */
  readonly noun: string
  readonly setting: string
  readonly max: number
  readonly error: ErrorName
  /** The ids in all shards of this broker. */
  count(): number
}

/** Returns why no id may be added now, if that is so. */
export type IdLimit = () => Fault | undefined

export function createIdLimit(
  options: IdLimitOptions,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger }
): IdLimit {
  const { error, max, noun, setting } = options
  let loggedMs = -Infinity
  return () => {
    const count = options.count()
    if (count < max) return undefined
    // Most of Kafka's responses carry only the error code.
    if (clock.monotonicMs() - loggedMs >= LOG_INTERVAL_MS) {
      loggedMs = clock.monotonicMs()
      logger.warn('coordinator limit reached, rejecting new ids', { setting, max, count })
    }
    return fault(
      error,
      `this broker coordinates ${count} ${noun}: at most ${setting}=${max}`,
      `use fewer ${noun}, or raise the setting`
    )
  }
}
