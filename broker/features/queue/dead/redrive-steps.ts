// The last step of each recent redrive in a share partition. It is stored together with the jobs that it has sent back. So
// after a timeout or a failover, the next attempt gets the same result, instead of sending back further jobs.
//
// Each redrive has one page, and the latest step has the highest number.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { RedriveStepId } from '../../../../src/lib/rpc/messages.ts'
import type { IndexEntry, RedriveOutcome } from '../share-types.ts'
import type { PageSource } from '../state-pages.ts'
import { MORE_TO_READ } from './due-times.ts'

/** Other redrives can run between two attempts. */
export const REDRIVES_MAX = 8
export const OUTDATED = fault('INVALID_REQUEST', 'the redrive has already advanced past this cursor', 'redrive again')

type Step = RedriveStepId & Omit<RedriveOutcome, 'fault' | 'offsets'>

export class RedriveSteps implements PageSource {
  readonly #onPageChanged: (page: number) => void
  readonly #steps = new Map<number, Step>()

  constructor(onPageChanged: (page: number) => void) {
    this.#onPageChanged = onPageChanged
  }

  /**
   * Runs `redrive`, unless this step or a later one has already handled some jobs. Earlier releases send no id. `expired`
   * jobs were removed in preparation.
   */
  once(id: RedriveStepId | undefined, expired: number, redrive: () => Omit<RedriveOutcome, 'expired'>): RedriveOutcome {
    if (id === undefined) return { ...redrive(), expired }
    const [page, last] = [...this.#steps].find(([, { redriveId }]) => redriveId === id.redriveId) ?? []
    if (last !== undefined && last.position > id.position)
      return { redriven: 0, deleted: [], expired, offsets: [], fault: OUTDATED }
    // The attempt may have a higher limit, so it must not conclude that no job is left.
    if (last?.position === id.position)
      return { ...last, expired: last.expired + expired, offsets: [], fault: MORE_TO_READ }
    const outcome = { ...redrive(), expired }
    const { deleted, redriven } = outcome
    if (redriven + deleted.length + expired === 0) return outcome
    const pages = [...this.#steps.keys()]
    this.#set((pages.at(-1) ?? -1) + 1, { redriveId: id.redriveId, position: id.position, redriven, deleted, expired })
    if (page !== undefined || pages.length >= REDRIVES_MAX) this.#set(page ?? pages[0]!, undefined)
    return outcome
  }

  #set(page: number, step: Step | undefined): void {
    if (step === undefined) this.#steps.delete(page)
    else this.#steps.set(page, step)
    this.#onPageChanged(page)
  }

  totals(): ReturnType<PageSource['totals']> {
    return { unfinished: 0, firstOffset: -1, counts: [] }
  }

  encodePage(page: number): Uint8Array | undefined {
    const step = this.#steps.get(page)
    if (step === undefined) return undefined
    const to = new ByteWriter()
    for (const value of [step.redriveId, step.position, step.redriven, step.expired]) to.varlong(value)
    for (const { letter, offset } of step.deleted) {
      to.varlong(offset)
      to.string(letter.topicId)
      to.varint(letter.partition)
      to.varlong(letter.offset)
    }
    return to.finish()
  }

  loadPage(page: number, bytes: Uint8Array): Fault | undefined {
    const from = new ByteReader(bytes)
    const id = { redriveId: from.varlong(), position: from.varlong() }
    const counts = { redriven: from.varlong(), expired: from.varlong() }
    const deleted: Omit<IndexEntry, 'hasCopy'>[] = []
    while (from.remaining > 0 && from.fault === undefined) {
      const offset = from.varlong()
      deleted.push({ offset, letter: { topicId: from.string(), partition: from.varint(), offset: from.varlong() } })
    }
    if (from.fault !== undefined) return fault('INVALID_RECORD', `invalid step of a redrive: ${from.fault}`)
    this.#steps.set(page, { ...id, ...counts, deleted })
    return undefined
  }
}
