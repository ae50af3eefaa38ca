// Checks that cleanup removes no unfinished job (Q11), and decides which losses of jobs the cluster must record (V5) and
// may record (V6).

import type { JobLossReport } from '../../../../src/lib/metadata/job-loss.ts'
import type { CommittedLog } from './committed-log.ts'
import type { JobHistories } from './job-histories.ts'

export class JobLosses {
  /** The earliest time at which the queue can count as abandoned. */
  abandonedFromMs = Infinity
  /** True if a restore may have cut a log before the queue's position. */
  isRestored = false
  /** True once a loss in the coordinators' topic is recorded, even if it is only a possible one. */
  isStateSuspect = false
  readonly #jobs: JobHistories
  readonly #checkedStarts = new Map<CommittedLog, number>()

  constructor(jobs: JobHistories) {
    this.#jobs = jobs
  }

  /** Must be called after each event in which a replica's log start offset may have advanced. */
  checkLogStart(log: CommittedLog, node: string): void {
    const jobs = this.#jobs
    for (let offset = this.#checkedStarts.get(log) ?? 0; offset < log.startOffset; offset++) {
      this.#checkedStarts.set(log, offset + 1)
      const record = log.records.get(offset)
      if (record === undefined || !jobs.needsRecord(log, record)) continue
      jobs.fail(`Q11: retention deletes an unfinished job: ${record.id} at ${log.name}@${offset} on ${node}`)
    }
  }

  recorded(loss: JobLossReport): void {
    const log = this.#logOf(loss)
    if (log === undefined) return
    const hold = this.#jobs.holdOf(log)
    hold.recorded(loss, this.#jobs.nowMs())
    if (loss.cause !== 'abandoned') return
    if (this.wasPossible(loss)) hold.yielded(loss.toOffset)
    else this.#jobs.fail(`V6: a queue counts as abandoned too early: ${JSON.stringify(loss)}`)
  }

  /** Describes a job that an operator has deleted, and that is neither finished, dead with its payload nor recorded. */
  findUnrecorded(): string | undefined {
    const jobs = this.#jobs
    for (const log of jobs.checkedLogs) {
      const hold = jobs.holdOf(log)
      for (const record of log.records.values()) {
        if (!hold.isGivenUp(record.offset)) break
        const job = jobs.of(log, record.offset)
        if (!jobs.isOwed(log, record) || job.mayBeFinished || job.hasCopy) continue
        if (!hold.isRecordedAsLost(record.offset)) return `${record.id} at ${log.name}@${record.offset}`
      }
    }
    return undefined
  }

  /** Q1 and Q11 cover the jobs after the first one. */
  wasPossible(loss: JobLossReport): boolean {
    const jobs = this.#jobs
    const log = this.#logOf(loss)
    if (loss.cause === 'abandoned') return jobs.nowMs() >= this.abandonedFromMs
    // The queue no longer knows which of the deleted jobs were finished.
    if (jobs.hasLostState() || this.isStateSuspect) return true
    // A restored cluster may have the losses of a topic that was left out.
    if (log === undefined || !jobs.checkedLogs.includes(log)) return true
    if (loss.cause === 'truncated') return this.isRestored
    const hold = jobs.holdOf(log)
    // A loss may be recorded before a removal that then fails.
    if (hold.isReleased(loss.fromOffset) || hold.beganAfter(loss.fromOffset)) return true
    const record = log.records.get(loss.fromOffset)
    return record !== undefined && !jobs.isProtected(log, record)
  }

  #logOf({ partition, topicId }: JobLossReport): CommittedLog | undefined {
    return this.#jobs.logs.find(({ identity }) => identity.topicId === topicId && identity.partition === partition)
  }
}
