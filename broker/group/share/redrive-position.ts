// How far a share group has redriven the partitions of its dead-letter topic.

export interface RedrivePosition {
  /** All of the group's dead letters before this offset have been handled. */
  readonly offset: number
  /**
   * The later dead letters that have been handled too, in ascending order. They occur when one source partition has no
   * room or no leader, and the others do.
   */
  readonly handled: readonly number[]
  /** The last step of each recent redrive, which is repeated if its response was lost. The latest comes last. */
  readonly steps?: readonly ScanStep[] | undefined
}

export interface ScanStep {
  readonly redriveId: number
  /** See `RedriveRange.steps`. */
  readonly step: number
  readonly redriven: number
  readonly expiredOffsets: number
  readonly skipped: readonly { readonly offset: number; readonly reason: string }[]
}

/** Other redrives can run between two attempts. Four steps with 1,000 skipped letters each fit in one batch. */
const STEPS_MAX = 4

/** `read` has all of the group's letters from the position up to `nextOffset`, and `done` those that were just handled. */
export function advancePosition(
  position: RedrivePosition,
  read: { readonly letters: readonly number[]; readonly nextOffset: number },
  done: readonly number[],
  step?: ScanStep
): RedrivePosition {
  const handled = new Set([...position.handled, ...done])
  const offset = read.letters.find((letter) => !handled.has(letter)) ?? Math.max(read.nextOffset, position.offset)
  const others = position.steps?.filter(({ redriveId }) => redriveId !== step?.redriveId)
  const steps = step === undefined ? others : [...(others ?? []), step].slice(-STEPS_MAX)
  const later = [...handled].filter((letter) => letter >= offset).sort((a, b) => a - b)
  return { offset, handled: later, ...(steps && { steps }) }
}

/** `topicId` and `partition` are those of the dead-letter topic. */
export interface PositionRecord {
  readonly kind: 'shareRedrive'
  readonly group: string
  readonly topicId: string
  readonly partition: number
  readonly value: RedrivePosition | null
}

/** The stored positions of one group. */
export class RedrivePositions {
  readonly #records = new Map<string, PositionRecord>()

  get(topicId: string, partition: number): RedrivePosition | undefined {
    return this.#records.get(`${topicId} ${partition}`)?.value ?? undefined
  }

  replay(record: PositionRecord): void {
    const key = `${record.topicId} ${record.partition}`
    if (record.value === null) this.#records.delete(key)
    else this.#records.set(key, record)
  }

  tombstones(isSelected: (topicId: string) => boolean): readonly PositionRecord[] {
    return [...this.#records.values()].flatMap((record) =>
      isSelected(record.topicId) ? [{ ...record, value: null }] : []
    )
  }
}
