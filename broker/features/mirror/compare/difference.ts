// A difference between the two clusters of a mirror, which would change what applications see after a promotion.

import { printable } from '../../../../src/lib/base/printable.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { problem, type Findings } from '../manager/problems.ts'
import type { SelectedTopic, Selector } from '../manager/topic-selection.ts'

/** `deny` locks clients out. `unknown` means that the two sides could not be compared. */
export type Effect = 'lose' | 'repeat' | 'expose' | 'deny' | 'unknown'

/** `needsAction` is true if a promotion is refused until the operator accepts `name`. */
export interface Difference extends MirrorProblem {
  readonly name: string
  readonly effect: Effect
}

/** The two clusters, and the part of them that is compared. */
export interface Sides {
  readonly deps: MirrorDependencies
  readonly source: KafkaSource
  readonly mirror: Selector & Pick<MirrorImage, 'awaitsSchemas' | 'mayCopyAllAcls' | 'registry'>
  /** True if the mirror does not exist yet. The comparison then predicts what would remain once it has caught up. */
  readonly isPlanned: boolean
  /** The unpromoted topics that the request covers, with the source's high watermarks if they were read. */
  readonly topics: readonly (SelectedTopic & { readonly ends?: readonly number[] | undefined })[]
  /** The selected groups and queues of the source that use these topics. For a planned mirror, all selected ones. */
  readonly groups: readonly { readonly group: string; readonly isQueue: boolean; readonly isActive: boolean }[]
  /** The pass over a followed registry that began with the request. For a planned mirror, its dry run. */
  readonly schemas: Promise<Findings & { readonly schemaDifferences?: readonly Difference[] | undefined }>
  /** False if the request names topics, so that the mirror continues afterwards. */
  readonly isWhole: boolean
  /** On the monotonic clock. */
  readonly deadlineMs: number
}

/**
 * Compares one area. It resolves with an `unknown` difference for what cannot be known, such as ACLs that the mirror may
 * not read. It rejects with a WeirError if a retry may help, and a promotion then waits.
 */
export type CompareArea = (sides: Sides) => Promise<readonly Difference[]>

interface Details {
  readonly topic?: string
  readonly group?: string
  /** Set if the difference causes only a warning. Programs rely on that where release 0.4 allowed the promotion. */
  readonly isAdvisory?: boolean
}

const REFUSED: ReadonlySet<Effect> = new Set(['lose', 'repeat', 'expose'])

/** `name` starts with its area, as in `group:billing`. Several differences can share one. */
export function difference(effect: Effect, name: string, text: string, details: Details = {}): Difference {
  const { isAdvisory = false, ...subject } = details
  const needsAction = REFUSED.has(effect) && !isAdvisory
  return { ...problem('difference', text, { ...subject, needsAction }), name: printable(name), effect }
}

export function areaOf({ name }: Pick<MirrorProblem, 'name'>): string | undefined {
  return name?.split(':', 1)[0]
}
