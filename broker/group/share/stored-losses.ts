// The losses of jobs that the controller has not recorded yet. They are stored with the delivery state that drops the
// jobs, so a crash cannot forget them, and the queue need not wait for a controller.

import type { ByteReader, ByteWriter } from '../../../src/lib/base/bytes.ts'
import { JOB_LOSS_CAUSES, type JobLossReport } from '../../../src/lib/metadata/job-loss.ts'

export type PendingLoss = Pick<JobLossReport, 'cause' | 'fromOffset' | 'toOffset'>

/** Returns a list with one loss for each cause. */
export function withLoss(losses: readonly PendingLoss[], loss: PendingLoss): readonly PendingLoss[] {
  const known = losses.find(({ cause }) => cause === loss.cause) ?? loss
  const fromOffset = Math.min(known.fromOffset, loss.fromOffset)
  const toOffset = Math.max(known.toOffset, loss.toOffset)
  return [...losses.filter((other) => other !== known), { cause: loss.cause, fromOffset, toOffset }]
}

/** The losses must come last in a state of any format, where earlier releases ignore them. */
export function writeLosses(to: ByteWriter, losses: readonly PendingLoss[]): void {
  for (const { cause, fromOffset, toOffset } of losses) {
    to.string(cause)
    to.varlong(fromOffset)
    to.varlong(toOffset)
  }
}

export function readLosses(from: ByteReader): readonly PendingLoss[] {
  let losses: readonly PendingLoss[] = []
  while (from.remaining > 0 && from.fault === undefined) {
    const name = from.string()
    const cause = JOB_LOSS_CAUSES.find((known) => known === name)
    const fromOffset = from.varlong()
    const toOffset = from.varlong()
    if (cause === undefined || fromOffset < 0 || toOffset <= fromOffset) from.fail('invalid loss of jobs')
    else losses = withLoss(losses, { cause, fromOffset, toOffset })
  }
  return losses
}
