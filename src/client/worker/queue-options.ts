// Converts the worker options that apply to the whole queue into group settings.

import { fault, weirError } from '../../lib/base/error-code.ts'
import type { QueueSettings } from '../../lib/rpc/messages.ts'
import type { QueueOptions } from './worker-types.ts'

const DAY_MS = 24 * 3_600_000
const MAX_DELAY_MS_DEFAULT = 300_000

export const SETTINGS_IGNORED = fault(
  'UNSUPPORTED_VERSION',
  'the broker does not support the worker options attempts, backoff, deadLetterTopic, ordering and rateLimit',
  'upgrade every node to release 0.4 or later, or use `weir config alter group`'
)

/** Returns undefined if there are no such options. Throws INVALID_REQUEST if one is invalid. */
export function toQueueSettings(options: QueueOptions): QueueSettings | undefined {
  const { attempts, backoff, blockKeyOnDead, deadLetterTopic, ordering, rateLimit } = options
  if (![undefined, 'key', 'none'].includes(ordering ?? undefined)) {
    throw weirError('INVALID_REQUEST', `ordering=${ordering}: expected 'key' or 'none'`)
  }
  if (blockKeyOnDead === true && ordering !== 'key') {
    throw weirError('INVALID_REQUEST', 'blockKeyOnDead has no effect without order by key', "add ordering: 'key'")
  }
  const maxDelayMs = backoff && (backoff.maxDelayMs ?? Math.max(backoff.delayMs, MAX_DELAY_MS_DEFAULT))
  const entries = Object.entries({
    'share.delivery.count.limit': checkInteger('attempts', attempts, 1, 1_000),
    'share.retry.backoff.ms': checkInteger('backoff.delayMs', backoff?.delayMs, 0, DAY_MS),
    'share.retry.backoff.max.ms': checkInteger('backoff.maxDelayMs', maxDelayMs, backoff?.delayMs ?? 0, DAY_MS),
    'errors.deadletterqueue.topic.name': deadLetterTopic,
    'share.ordering': ordering,
    'share.ordering.block.on.dead': blockKeyOnDead,
    'share.rate.limit.max': checkInteger('rateLimit.max', rateLimit?.max, 1, 1_000_000_000),
    'share.rate.limit.duration.ms': checkInteger('rateLimit.durationMs', rateLimit?.durationMs, 1, DAY_MS)
  }).flatMap(([key, value]) => (value === undefined || value === null ? [] : [{ key, value: String(value) }]))
  return entries.length === 0 ? undefined : { entries }
}

function checkInteger(name: string, value: number | null | undefined, min: number, max: number): number | undefined {
  if (value === undefined || value === null) return undefined
  if (Number.isInteger(value) && value >= min && value <= max) return value
  throw weirError('INVALID_REQUEST', `${name}=${value}: expected an integer from ${min} to ${max}`)
}
