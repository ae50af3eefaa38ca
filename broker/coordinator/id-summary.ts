// Says which groups or transactional ids fill a broker, so that an operator can find the client that creates them.

import { groupByKey } from '../../src/lib/base/maps.ts'

const NAME_MAX = 100
/** Generated ids usually continue with a counter, a time or a UUID. */
const GENERATED_PART = /(?<![a-z])[a-f]*\d.*$|\d.*$/is

export interface SampledId {
  readonly id: string
  readonly bytes: number
  readonly isActive: boolean
}

/** `idle` is the predicate for the ids that are not active, such as "have no members". */
export function describeIds(
  samples: readonly SampledId[],
  totalBytes: number,
  idle: string,
  isVisible: (id: string) => boolean
): string | undefined {
  if (samples.length === 0) return undefined
  const percent = (part: number, whole = samples.length) => `${Math.round((part * 100) / whole)}%`
  const clauses = [`${percent(samples.filter(({ isActive }) => !isActive).length)} ${idle}`]
  const byPrefix = groupByKey(samples, ({ id }) => id.slice(0, NAME_MAX).replace(GENERATED_PART, ''))
  const [prefix, sharing] = [...byPrefix].sort(([, a], [, b]) => b.length - a.length)[0]!
  if (prefix !== '' && sharing.length > 1 && isVisible(sharing[0]!.id))
    clauses.push(`${percent(sharing.length)} start with ${JSON.stringify(prefix)}`)
  const { bytes, id } = samples.reduce((largest, one) => (one.bytes > largest.bytes ? one : largest))
  if (bytes > totalBytes / 2 && isVisible(id))
    clauses.push(`${JSON.stringify(id.slice(0, NAME_MAX))} uses ${percent(bytes, totalBytes)} of the memory`)
  return clauses.join(', ')
}
