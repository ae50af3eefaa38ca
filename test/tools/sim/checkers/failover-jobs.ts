// The ledger of a queue's jobs across failovers (F4, F5). From the requests of workers and operators, it derives the
// states that each job can have at a promotion. The new primary must list one of them, and then act on it.

import { positionText, type LedgerContext, type ServedRecord } from './failover-records.ts'

/** `dueAt` is a Unix time in ms. A canceled job counts as finished. */
export type JobFate = { readonly is: 'finished' | 'dead' } | { readonly is: 'unfinished'; readonly dueAt: number }

export const READY: JobFate = { is: 'unfinished', dueAt: 0 }

/** A request that changes a job. One without a response can take effect at any later time. */
interface Change {
  readonly fate: JobFate
  /** True for a retry or redrive, which is the only way to run a dead job, or one that is not due. */
  readonly revives: boolean
  readonly beganMs: number
  endedMs: number
  isConfirmed: boolean
}

export interface ListedJob {
  readonly isDead: boolean
  readonly value: string | undefined
}

interface Job {
  /** The first change is the state in which the job was created, or in which the current primary received it. */
  readonly changes: Change[]
  readonly isInherited: boolean
}

export class JobFates {
  readonly #context: LedgerContext
  #jobs = new Map<string, Job>()
  #redrives: Change[] = []

  constructor(context: LedgerContext) {
    this.#context = context
  }

  added(id: string, dueAt: number): void {
    this.#jobs.set(id, { changes: [initial({ is: 'unfinished', dueAt })], isInherited: false })
  }

  /** Records a request by a worker, or a cancellation. Returns a function to call if it succeeds. */
  changing(id: string, fate: JobFate): () => void {
    return this.#begin(this.#jobs.get(id)?.changes ?? [], fate, false, true)
  }

  retrying(id: string): () => void {
    return this.#begin(this.#jobs.get(id)?.changes ?? [], READY, true, true)
  }

  /** A redrive does not say which jobs it has covered. */
  redriving(): () => void {
    return this.#begin(this.#redrives, READY, true, false)
  }

  /** Checks the start of a handler. `latestAt` is the latest time that the clock of any broker has shown. */
  started(id: string, latestAt: number): void {
    const job = this.#jobs.get(id)
    if (job === undefined) return this.#context.fail(`F4: job ${id} runs, but its record was not promoted`)
    const { fate } = job.changes[0]!
    const fail = (what: string) => this.#context.fail(`F4: job ${id} runs ${what}`)
    if (fate.is === 'finished') return fail('although it was finished or canceled before the promotion')
    if (job.changes.some(({ revives }) => revives)) return
    if (fate.is === 'dead' && this.#redrives.length === 0) fail('although it was dead at the promotion')
    if (fate.is === 'unfinished' && latestAt < fate.dueAt) fail(`${fate.dueAt - latestAt} ms early`)
  }

  /** `served` are the records in the queue's topic, and `listed` the new primary's jobs, keyed by `positionText`. */
  audit(served: readonly ServedRecord[], listed: ReadonlyMap<string, ListedJob>, keptUntilMs: number): void {
    const inherited = new Map<string, Job>()
    for (const record of served) {
      const job = this.#jobs.get(record.id)
      if (job === undefined) continue
      const found = listed.get(positionText(record))
      const is = found === undefined ? 'finished' : found.isDead ? 'dead' : 'unfinished'
      const possible = this.#possibleFates(job, keptUntilMs)
      const what = `job ${record.id} at ${positionText(record)}`
      if (!possible.some((fate) => fate.is === is)) {
        const expected = [...new Set(possible.map((fate) => fate.is))].join(' or ')
        this.#context.fail(`F4: ${what} is ${is} after the promotion, but was ${expected}`)
      }
      if (is === 'dead' && found!.value !== record.value) this.#context.fail(`F5: dead ${what} has lost its payload`)
      const dueAt = Math.min(...possible.map((fate) => (fate.is === 'unfinished' ? fate.dueAt : Infinity)))
      inherited.set(record.id, { changes: [initial({ is, dueAt })], isInherited: true })
    }
    this.#jobs = inherited
    this.#redrives = []
  }

  /** Describes a job from before the last promotion that has yet to run to completion. */
  findUnfinished(): string | undefined {
    for (const [id, { changes, isInherited }] of this.#jobs) {
      if (isInherited && !changes.some(({ fate }) => fate.is === 'finished')) return `F4: job ${id} has not run`
    }
    return undefined
  }

  #begin(changes: Change[], fate: JobFate, revives: boolean, confirms: boolean): () => void {
    const { nowMs } = this.#context
    const change = { fate, revives, beganMs: nowMs(), endedMs: Infinity, isConfirmed: false }
    changes.push(change)
    return () => void Object.assign(change, { endedMs: nowMs(), isConfirmed: confirms })
  }

  /** Returns the result of the last change that must have survived, and of those that may have followed it. */
  #possibleFates({ changes }: Job, keptUntilMs: number): readonly JobFate[] {
    const kept = changes.filter(({ endedMs, isConfirmed }) => isConfirmed && endedMs < keptUntilMs)
    const last = kept.findLast(({ fate }) => fate.is === 'finished') ?? kept.at(-1)!
    const mayFollow = ({ endedMs }: Change) => endedMs >= last.beganMs
    const open = changes.filter(mayFollow)
    const isDead = ({ fate }: Change) => fate.is === 'dead'
    // A redrive that a broker failure has interrupted can repeat a job, even if that has finished meanwhile.
    const isRepeatable =
      changes.some(isDead) && this.#redrives.some((one) => mayFollow(one) && one.beganMs <= last.endedMs)
    if (last.fate.is === 'finished' && !isRepeatable) return [last.fate]
    const isRedriven = isRepeatable || (open.some(isDead) && this.#redrives.some(mayFollow))
    return [...open.map(({ fate }) => fate), ...(isRedriven ? [READY] : [])]
  }
}

function initial(fate: JobFate): Change {
  return { fate, revives: false, beganMs: -Infinity, endedMs: -Infinity, isConfirmed: true }
}
