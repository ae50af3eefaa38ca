// Rewrites a CSV cell from a database's spelling to the standard one. The field's type selects the function, so text
// is never changed. Each function returns any other cell as it is.

const ZONE = /(:\d\d(?:\.\d+)?) ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)$/

export function standardBoolean(cell: string): string {
  if (/^(t|y|yes|1)$/i.test(cell)) return 'true'
  return /^(f|n|no|0)$/i.test(cell) ? 'false' : cell
}

/** Adds the zero to `.50`. */
export function standardNumber(cell: string): string {
  return cell.replace(/^-?(?=\.\d)/, (sign) => `${sign}0`)
}

/** Rewrites the zones `+01`, `+0100` and `UTC`, which may follow a space. */
export function standardTime(cell: string): string {
  return cell.replace(ZONE, (_, time: string, hours?: string, minutes?: string) =>
    hours === undefined ? `${time}Z` : `${time}${hours}:${minutes ?? '00'}`
  )
}
