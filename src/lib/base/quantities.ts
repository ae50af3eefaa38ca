// Formats counts, sizes and durations for people to read.

/** Returns the form of a word that agrees with `count`. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? one : many
}

/** Returns, for example, `1 record` or `12000 records`. */
export function countText(count: number, one: string, many?: string): string {
  return `${count} ${plural(count, one, many)}`
}

/** Like `countText`, but with thousands separators: `12,000 records`. */
export function groupedCountText(count: number, noun: string): string {
  return `${String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',')} ${plural(count, noun)}`
}

export const BYTE_UNITS: readonly string[] = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

/** Formats a byte count for display, such as `1.5 MiB`. */
export function bytesText(bytes: number): string {
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < BYTE_UNITS.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${BYTE_UNITS[unit]!}`
}

export const TIME_UNITS: readonly (readonly [name: string, ms: number])[] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000]
]

/** Formats a duration in the largest unit that gives a value of at least 2, which limits the rounding error. */
export function durationText(ms: number): string {
  const unit = TIME_UNITS.find(([, unitMs]) => ms >= 2 * unitMs)
  return unit === undefined ? `${Math.round(ms)} ms` : `${Math.round(ms / unit[1])} ${unit[0]}`
}
