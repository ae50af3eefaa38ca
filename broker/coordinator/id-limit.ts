// Limits the number of groups or transactional ids that one broker coordinates. The limit applies only to new ids: a
// shard always loads and serves everything in its log.

import { fault, type ErrorName, type Fault } from '../../src/lib/base/error-code.ts'
import type { Clock, Logger } from '../../src/lib/ports.ts'

const LOG_INTERVAL_MS = 60_000

export interface IdLimitOptions {
  /** The word that error messages use for the counted items, such as "groups". */
  readonly noun: string
  readonly setting: string
  readonly max: number
  readonly error: ErrorName
  /** Returns the number of ids in all shards of this broker. */
  count(): number
}

/** Returns an error if the limit has been reached and no id may be added. */
export type IdLimit = () => Fault | undefined

export function createIdLimit(
  options: IdLimitOptions,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger }
): IdLimit {
  const { error, noun, setting } = options
  let loggedMs = -Infinity
  return () => {
    const { max } = options
    const count = options.count()
    if (count < max) return undefined
    // Log the reason, because most Kafka responses carry only the error code.
    if (clock.monotonicMs() - loggedMs >= LOG_INTERVAL_MS) {
      loggedMs = clock.monotonicMs()
      logger.warn(
        'rejecting new group ids or transactional ids, because this broker already coordinates the maximum number',
        { setting, max, count }
      )
    }
    return fault(
      error,
      `this broker already coordinates ${count} ${noun} (limit: ${setting}=${max})`,
      `use fewer ${noun}, or increase ${setting}`
    )
  }
}
