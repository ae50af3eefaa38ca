// The lowest letter that a share partition's redriven jobs have in each partition of letters. These positions follow the
// number of those jobs in the totals of their pages, where release 0.4 ignores them, and drops them with its next write.

import { PageKind, startOffsetOf, totalsOf, type DeliveryState } from './delivery-state.ts'

export interface HeldLetter {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
}

export function redrivenCounts(jobs: number, letters: readonly HeldLetter[]): readonly number[] {
  const encode = ({ offset, partition, topicId }: HeldLetter) => [
    partition,
    offset,
    topicId.length,
    ...Buffer.from(topicId)
  ]
  return [jobs, letters.length, ...letters.flatMap(encode)]
}

/** Returns undefined if the state has redriven jobs, but does not say where their letters are. */
export function heldLettersOf(state: DeliveryState): readonly HeldLetter[] | undefined {
  // Only a loaded share partition removes its finished jobs from the pages.
  if (startOffsetOf(state) === state.endOffset && totalsOf(state, PageKind.blockedKeys) === undefined) return []
  const [, length, ...rest] = totalsOf(state, PageKind.redriven)?.counts ?? [0, 0]
  const letters: HeldLetter[] = []
  while (rest.length > 3) {
    const [partition, offset, idBytes] = rest.splice(0, 3) as [number, number, number]
    letters.push({ topicId: Buffer.from(rest.splice(0, idBytes)).toString(), partition, offset })
  }
  return letters.length === length ? letters : undefined
}
