// Defines the damage matrix of the `restore` drill, and what each damage may cost. It performs no I/O.

import type { TopicPartition } from '../../lib/base/topic-partition.ts'

export const DAMAGES = ['delete', 'flip', 'truncate'] as const
export type DamageName = (typeof DAMAGES)[number]

/** `toOffset` is exclusive. Both offsets are -1 if they are unknown. */
export interface OffsetRange extends TopicPartition {
  readonly fromOffset: number
  readonly toOffset: number
}

/** Bytes that have one checksum. */
export interface Piece {
  readonly key: string
  /** Absent for a whole object. */
  readonly span?: { readonly position: number; readonly bytes: number }
  /** Absent if the object belongs to no partition. */
  readonly records?: OffsetRange
}

export interface ObjectDamage {
  readonly damage: DamageName
  readonly key: string
  /** The flipped byte, or the first one that is cut off. */
  readonly position: number
}

export interface DamageOutcome {
  readonly outcome: 'repaired' | 'reported' | 'harmless' | 'failed'
  /** The records that the damage costs. */
  readonly records: number
  /** Empty unless the case failed. */
  readonly problem: string
}

export interface DamageCase extends DamageOutcome {
  /** In a `cold` case, the cluster is running but no replica has the records. */
  readonly cluster: 'running' | 'cold' | 'destroyed'
  readonly kind: string
  readonly damage: DamageName
}

/** Returns the directory and the suffix of a key, such as `tier/part`, so that a new kind joins the matrix by itself. */
export function kindOf(key: string): string {
  const directory = key.split('/')[1]!
  const suffixes = key
    .split('.')
    .slice(1)
    .filter((suffix) => !/^\d+$/.test(suffix))
  return suffixes.length > 0 ? `${directory}/${suffixes.join('.')}` : directory
}

/** Damage to any other kind must cost nothing. */
export function hasRecords(kind: string): boolean {
  return kind === 'backup/pack' || kind === 'tier/part'
}

/** Returns the new content of the object, or undefined to delete it. */
export function damagedBytes(bytes: Uint8Array, damage: DamageName, position: number): Uint8Array | undefined {
  if (damage === 'delete') return undefined
  return damage === 'flip' ? bytes.with(position, bytes[position]! ^ 1) : bytes.subarray(0, position)
}

export function costOf(pieces: readonly Piece[], { damage, key, position }: ObjectDamage): OffsetRange[] {
  const isHit = ({ span }: Piece) =>
    span === undefined ||
    damage === 'delete' ||
    (position < span.position + span.bytes && (damage === 'truncate' || position >= span.position))
  return pieces.filter((piece) => piece.key === key && isHit(piece)).flatMap(({ records }) => records ?? [])
}

export function recordName({ partition, topic }: TopicPartition, offset: number): string {
  return `${topic}-${partition}@${offset}`
}

export function recordsIn(
  ranges: readonly OffsetRange[],
  isCounted: (topic: string, offset: number) => boolean = () => true
): ReadonlySet<string> {
  const names = new Set<string>()
  for (const range of ranges) {
    for (let offset = range.fromOffset; offset < range.toOffset; offset++)
      if (isCounted(range.topic, offset)) names.add(recordName(range, offset))
  }
  return names
}

/** Fails unless each of the sets in `found` has exactly the records that the damage costs. */
export function judgeCost(
  cost: ReadonlySet<string>,
  found: Readonly<Record<string, ReadonlySet<string>>>
): DamageOutcome {
  for (const [what, records] of Object.entries(found)) {
    const wrong = [...cost, ...records].find((name) => cost.has(name) !== records.has(name))
    if (wrong !== undefined)
      return failed(`the damage costs ${cost.size} records, but ${what} ${records.size}; they differ in ${wrong}`)
  }
  return { outcome: cost.size > 0 ? 'reported' : 'harmless', records: cost.size, problem: '' }
}

export function failed(problem: string): DamageOutcome {
  return { outcome: 'failed', records: 0, problem }
}
