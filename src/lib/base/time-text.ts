// Formats a time for a message, in code that has no access to the host's clock.

const TIME_MS_MAX = 8.64e15

/** Returns the time in UTC, rounded down to the second, such as `2026-03-01T08:05:00Z`. */
export function timeText(ms: number): string {
  if (Math.abs(ms) > TIME_MS_MAX) return `${ms} ms`
  const digits = '2-digit'
  const fields = { year: 'numeric', month: digits, day: digits, hour: digits, minute: digits, second: digits } as const
  const parts = new Intl.DateTimeFormat('en-US', { ...fields, hourCycle: 'h23', timeZone: 'UTC' }).formatToParts(ms)
  const { day, hour, minute, month, second, year } = Object.fromEntries(parts.map(({ type, value }) => [type, value]))
  return `${year}-${month}-${day}T${hour}:${minute}:${second}Z`
}

/** Like `timeText`, with milliseconds. */
export function exactTimeText(ms: number): string {
  return timeText(ms).replace('Z', `.${String(ms % 1000).padStart(3, '0')}Z`)
}
