// Computes the ticks of a schedule. The result can depend on a node's time zone data, so it must not be used while
// metadata records are replayed.

import { Cron } from 'croner'

import { fault, type Fault } from '../base/error-code.ts'
import { quoteValue } from '../base/secrets.ts'

/** Either `cron` and `timeZone` are empty, or `everyMs` is 0. */
export interface Timing {
  readonly cron: string
  readonly timeZone: string
  /** The ticks are the multiples of this interval since the Unix epoch, so all clusters agree on them. */
  readonly everyMs: number
}

export interface DueTick {
  readonly tickMs: number
  /** The number of earlier ticks that get no job of their own. */
  readonly missed: number
}

export const INTERVAL_MS_MIN = 1_000
export const INTERVAL_MS_MAX = 365 * 86_400_000
export const CRON_CHARS_MAX = 200
/** A tick that is at most this late still gets its own job. */
export const LATE_MS_MAX = 60_000
/** The missed ticks of a cron expression are counted one by one, up to this number. */
export const MISSED_COUNT_MAX = 100
const ZONE_CHARS_MAX = 64
const CRON_HINT = 'use five fields (minute, hour, day of month, month, day of week), such as "30 2 * * *"'

export function checkTiming({ cron, everyMs, timeZone }: Timing, nowMs: number): Fault | undefined {
  const invalid = (message: string, hint?: string) => fault('INVALID_REQUEST', message, hint)
  if ((cron === '') === (everyMs === 0)) return invalid('a schedule needs either a cron expression or an interval')
  if (cron === '') {
    if (timeZone !== '') return invalid('a time zone applies only to a cron expression, not to an interval')
    if (Number.isInteger(everyMs) && everyMs >= INTERVAL_MS_MIN && everyMs <= INTERVAL_MS_MAX) return undefined
    return invalid(`invalid interval of ${everyMs} ms: expected ${INTERVAL_MS_MIN} to ${INTERVAL_MS_MAX} ms`)
  }
  if (cron.length > CRON_CHARS_MAX)
    return invalid(`the cron expression has ${cron.length} characters, but the limit is ${CRON_CHARS_MAX}`)
  // Only newer Node.js releases accept an offset such as +02:00.
  const isZoneName = timeZone.length <= ZONE_CHARS_MAX && /^[A-Za-z][\w+/-]*$/.test(timeZone)
  if (!isZoneName || nextTick({ cron: '* * * * *', timeZone, everyMs }, nowMs) === undefined)
    return invalid(`unknown time zone ${quoteValue(timeZone, ZONE_CHARS_MAX)}`, 'use a name such as Europe/Berlin')
  const shown = `invalid cron expression ${quoteValue(cron, CRON_CHARS_MAX)}`
  // The library would take a text with a colon for a date.
  if (!/^[ -9;-~]+$/.test(cron)) return invalid(shown, CRON_HINT)
  const next = evaluate(cron, timeZone, nowMs)
  if (typeof next === 'string') return invalid(`${shown}: ${next}`, CRON_HINT)
  return next === undefined ? invalid(`${shown}: it matches no date`) : undefined
}

/** Returns the first tick after `afterMs`, or undefined if there is none or this node does not know the time zone. */
export function nextTick({ cron, everyMs, timeZone }: Timing, afterMs: number): number | undefined {
  if (cron === '') return (Math.floor(afterMs / everyMs) + 1) * everyMs
  const next = evaluate(cron, timeZone, afterMs)
  return typeof next === 'string' ? undefined : next
}

/** Returns the tick that gets the next job. `firstMs` is the first tick without a job, and must not be after `nowMs`. */
export function dueTick(timing: Timing, firstMs: number, nowMs: number): DueTick {
  const lateMs = nowMs - LATE_MS_MAX
  if (firstMs >= lateMs) return { tickMs: firstMs, missed: 0 }
  if (timing.cron === '') {
    const missed = Math.ceil((lateMs - firstMs) / timing.everyMs) - 1
    return { tickMs: firstMs + missed * timing.everyMs, missed }
  }
  const nextLateTick = (afterMs: number) => {
    const tickMs = nextTick(timing, afterMs)
    return tickMs !== undefined && tickMs < lateMs ? tickMs : undefined
  }
  let tickMs = firstMs
  for (let missed = 0; missed < MISSED_COUNT_MAX; missed++) {
    const nextMs = nextLateTick(tickMs)
    if (nextMs === undefined) return { tickMs, missed }
    tickMs = nextMs
  }
  // A binary search for the last late tick. There is none after `endMs`.
  for (let endMs = lateMs; tickMs < endMs;) {
    const middleMs = Math.floor((tickMs + endMs) / 2)
    const nextMs = nextLateTick(middleMs)
    if (nextMs === undefined) endMs = middleMs
    else tickMs = nextMs
  }
  return { tickMs, missed: MISSED_COUNT_MAX }
}

/** Returns the next tick, or the library's error message. Without a callback, the library starts no timer. */
function evaluate(cron: string, timezone: string, afterMs: number): number | string | undefined {
  try {
    // By default, daylight saving would skip or double the times of a list or a range, such as `30 2,14 * * *`.
    return new Cron(cron, { timezone, mode: '5-part', fixedTimeRule: 'no-wildcard' })
      .nextRun(new Date(afterMs))
      ?.getTime()
  } catch (error) {
    return (error as Error).message.replace(/^CronPattern: |\.$/g, '')
  }
}
