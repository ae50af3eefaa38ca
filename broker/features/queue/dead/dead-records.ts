// Finishes the dead records of one share partition, which were rejected or have reached the delivery limit. Their letters
// are written, with retries for as long as it takes, unless the group discards them.

import { sleep } from '../../../../src/lib/base/async.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { backoffMs } from '../../../../src/lib/base/retry.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import { RECORD_DELETED, sizeOf, totalSize, type Run } from '../record-runs.ts'
import type { RecordStates } from '../record-states.ts'
import type { OffsetRange } from '../share-types.ts'
import { DeadJobs, type DeadJobsDependencies, type DeadJobsOwner } from './dead-jobs.ts'
import { DeadLetterWriter, type DeadLetterDependencies, type DeadLetterSource } from './letter-writer.ts'

export interface DeadRecordsDependencies extends DeadLetterDependencies, DeadJobsDependencies, Pick<Ports, 'random'> {
  settingsOf(groupId: string, isWorkerQueue?: boolean): ShareGroupSettings
}

/** Its `onChanged` must call `finish`. */
export type DeadRecordsOwner = DeadLetterSource & DeadJobsOwner

const RETRY_BACKOFF = { firstMs: 50, maxMs: 2_000 }
const EXPIRE_EVERY_MS = 5_000

export class DeadRecords {
  readonly #deps: DeadRecordsDependencies
  readonly #owner: DeadRecordsOwner
  readonly jobs: DeadJobs
  #isWriting = false
  /** The number of dead ranges that an earlier leader has kept without a dead-letter topic, while any are dead. */
  #inherited = 0
  #nextExpiryMs = -Infinity
  /** The error of the last attempt to write dead letters. */
  fault: Fault | undefined
  /** The number of dead records that wait for the end of an upgrade without counting toward the limit on locks. */
  held = 0

  constructor(deps: DeadRecordsDependencies, owner: DeadRecordsOwner) {
    this.#deps = deps
    this.#owner = owner
    this.jobs = new DeadJobs(deps, owner)
  }

  /** A share partition stays loaded to report the expiry of dead jobs, and to release the letters of redriven ones. */
  get isIdle(): boolean {
    return !this.#isWriting && this.jobs.isEmpty && this.jobs.redriven.size === 0
  }

  /** Call this as soon as the state is loaded. */
  start(states: RecordStates<unknown>): void {
    // Below the feature level, the state does not say whether workers use the queue.
    if (this.#owner.settings().deadLetterTopic === '') this.#inherited = states.dead.length
    this.jobs.start(states)
    this.sweep()
  }

  /** Call this periodically. */
  sweep(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs < this.#nextExpiryMs) return
    this.#nextExpiryMs = nowMs + EXPIRE_EVERY_MS
    this.jobs.prune()
    if (!this.jobs.isEmpty) this.#owner.boundary.spawn(this.jobs.expire())
  }

  /** Discards the dead records, or starts writing their dead letters. */
  finish(states: RecordStates<unknown>): void {
    if (!states.hasDead) this.#inherited = 0
    this.held = 0
    if (!states.hasDead) return
    const { deadLetterTopic } = this.#owner.settings()
    if (this.#discards()) this.#discard(states, states.dead)
    else if (deadLetterTopic === '' && !this.#owner.writer.pages.isEnabled) this.#hold(states)
    if (states.hasDead && !this.#isWriting) this.#owner.boundary.spawn(this.#writeAll(states))
  }

  #discards(): boolean {
    const owner = this.#owner
    const settings = this.#inherited > 0 ? this.#deps.settingsOf(owner.groupId, true) : owner.settings()
    return settings.deadLetterTopic === '' && !settings.keepsDeadJobs && !settings.blocksKeyOnDead
  }

  /**
   * Keeps the dead records in the main state, whose size is limited. Neighbors share a range if they give up their
   * errors. Further ranges count toward the limit on locks, which eventually stops the partition. Only rejected jobs are
   * discarded to make room, because a program for release 0.3 rejects the jobs that it wants to drop.
   */
  #hold(states: RecordStates<unknown>): void {
    const { deliveryCountLimit, keepsDeadJobs, maxRecordLocks } = this.#owner.settings()
    const rangesMax = keepsDeadJobs ? maxRecordLocks : Math.max(maxRecordLocks, this.#inherited)
    const deadRuns = () => states.runs.filter(({ isDead }) => isDead)
    const isRejected = ({ failures }: Run<unknown>) => failures < deliveryCountLimit
    const bySize = () => deadRuns().sort((a, b) => sizeOf(a) - sizeOf(b))
    const runs = deadRuns()
    if (runs.length > rangesMax) {
      for (const [index, run] of runs.entries()) {
        const previous = runs[index - 1]
        if (previous?.last !== run.first - 1) continue
        if (isRejected(previous) !== isRejected(run)) continue
        previous.reason = previous.worker = ''
        Object.assign(run, previous, { first: run.first, last: run.last })
      }
      states.commit()
      this.#discard(
        states,
        bySize()
          .filter(isRejected)
          .slice(0, Math.max(deadRuns().length - rangesMax, 0))
      )
      // Until a worker attaches, the group may consist of Kafka consumers, which dead records must not stop.
      if (!keepsDeadJobs) this.#discard(states, deadRuns().slice(rangesMax))
    }
    this.held = totalSize(runs.length > rangesMax ? bySize().slice(-rangesMax) : runs)
  }

  #discard(states: RecordStates<unknown>, dead: readonly OffsetRange[]): void {
    const records = totalSize(dead)
    if (records === 0) return
    states.finishDead(dead)
    this.#owner.writer.markChanged()
    this.#deps.metrics.count('weir_queue_jobs_discarded_total', records)
    this.#owner.warn('discarding failed records, because the queue has no errors.deadletterqueue.topic.name', {
      records,
      offset: dead[0]!.first
    })
  }

  async #writeAll(states: RecordStates<unknown>): Promise<void> {
    const owner = this.#owner
    this.#isWriting = true
    for (let failures = 0; owner.states()?.hasDead === true;) {
      this.fault = await this.#write(states)
      failures = this.fault === undefined ? 0 : failures + 1
      if (this.fault === undefined || owner.states() === undefined) continue
      owner.warn('failed to write dead letters, retrying', { error: this.fault.message })
      await sleep(owner.boundary, backoffMs(RETRY_BACKOFF, failures - 1, this.#deps.random))
    }
    this.#isWriting = false
  }

  async #write(states: RecordStates<unknown>): Promise<Fault | undefined> {
    const owner = this.#owner
    // Store first that the records are dead. Otherwise a deposed leader could write dead letters for accepted records.
    const { dead } = states
    const unconfirmed = await owner.writer.confirm()
    if (unconfirmed !== undefined) return unconfirmed
    if (this.#discards()) {
      owner.onChanged()
      return undefined
    }
    const { blocksKeyOnDead, copiesDeadLetters: copiesRecords, deadLetterTopic } = owner.settings()
    const hasPages = owner.writer.pages.isEnabled
    // A job that blocks its key must stay in the index, or it could not be listed and canceled.
    if (blocksKeyOnDead && this.jobs.memoryFault !== undefined) return this.jobs.memoryFault
    const isIndexed = hasPages && (blocksKeyOnDead || !this.jobs.isFull)
    if (!isIndexed && deadLetterTopic === '')
      return hasPages ? this.jobs.spill(this.#deps.clock.wallMs()) : notUpgraded(owner.settings())
    return new DeadLetterWriter(this.#deps, owner, {
      deadLetterTopic,
      copiesRecords,
      isIndexed,
      // A redriven job that waited for these letters could never release its own.
      canWait: !this.jobs.hasActiveRedrive,
      onWritten: (written) => {
        // A job may have been canceled, retried or discarded during the write.
        const entries = written.filter(({ offset }) => states.runAt(offset)?.isDead === true)
        this.#deps.metrics.count('weir_queue_dead_letters_total', written.length)
        // If the share partition has closed meanwhile, its successor writes the letters again.
        if (owner.states() !== undefined) this.jobs.add(entries, isIndexed)
      },
      onGaps: (offsets) => {
        states.finishDead(offsets.map((offset) => ({ first: offset, last: offset })))
        this.jobs.reportExpired(offsets.length)
        owner.onChanged()
      },
      onMissing: (offset) => {
        // The loss of a job that died because its record was missing has been noted already.
        if ((states.runAt(offset)?.reason ?? RECORD_DELETED) === RECORD_DELETED) return
        states.noteLost(offset < owner.logStartOffset() ? 'deleted' : 'compacted', { first: offset, last: offset })
      },
      onRestricted: () =>
        owner.warn('withholding records from a dead-letter topic whose readers may not read the source topic', {
          deadLetterTopic
        })
    }).write(dead)
  }
}

function notUpgraded({ maxRecordLocks }: ShareGroupSettings): Fault {
  return fault(
    'INVALID_CONFIG',
    `keeping dead jobs without a dead-letter topic needs feature level ${FEATURE_LEVELS.jobQueues}; ` +
      'until then, the partition can stop once it has more ranges of them than ' +
      `share.partition.max.record.locks=${maxRecordLocks}`,
    'run `weir cluster upgrade finalize`, or set errors.deadletterqueue.topic.name'
  )
}
