// The inputs and the output of `decidePartition`.

import type { MetadataImage, PartitionImage } from '../../../src/lib/metadata/image.ts'
import { replicationFactor } from '../../../src/lib/metadata/reassignment.ts'
import type { PartitionChangeRecord } from '../../../src/lib/metadata/records.ts'

/** What the active controller knows from heartbeats, mostly as lists of broker ids. None of it is stored. */
export interface Observations {
  /** These brokers are silent or miss the controller's responses, and may soon be fenced. */
  readonly unresponsive: readonly number[]
  /** Maps each broker to the brokers that it cannot reach. The relation is symmetric, and no list is empty. */
  readonly disconnections: ReadonlyMap<number, readonly number[]>
  readonly hung: readonly number[]
  readonly recentlyHung: readonly number[]
  /** These brokers' test writes succeed. Any other disk may be hung too, but idle. */
  readonly tested: readonly number[]
  readonly full: readonly number[]
  readonly recentlyFull: readonly number[]
  readonly corrupt: readonly { readonly brokerId: number; readonly topic: string; readonly partition: number }[]
}

export const NO_FAULTS: Observations = {
  unresponsive: [],
  disconnections: new Map(),
  hung: [],
  recentlyHung: [],
  tested: [],
  full: [],
  recentlyFull: [],
  corrupt: []
}

export interface PartitionFacts {
  readonly image: MetadataImage
  /** `corrupt` has only the replicas of this partition. */
  readonly observed: Observations
  readonly topicId: string
  /** The topic's min.insync.replicas. Use `minIsrOf`. */
  readonly minIsr: number
}

export function minIsrOf(partition: PartitionImage, facts: PartitionFacts): number {
  return Math.min(facts.minIsr, replicationFactor(partition))
}

/** The changes to one partition. Absent fields are left unchanged. */
export type PartitionUpdate = Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition' | 'partitionEpoch'>

export interface OffsetRange {
  readonly fromOffset: number
  /** Exclusive, or -1 if it is unknown. */
  readonly toOffset: number
}

/** Why a running replica should not lead. Each reason is also a cause in the history. */
export type Handicap = 'disk-hung' | 'disconnection' | 'disk-full' | 'corrupt-replica' | 'standby'

export interface PartitionDecision {
  readonly change?: PartitionUpdate | undefined
  /** The committed records that an unclean election may lose. */
  readonly loss?: OffsetRange | undefined
  /** Why `reconcile` makes its change. */
  readonly reason?: Handicap | undefined
}
