// Tells which records and jobs were lost, and which records the replicas disagree about. This module performs no I/O.

import { BACKUP_DAMAGE, conflictText, jobLossText, lossText, STATE_LOSS_WARNING } from '../../lib/base/loss-text.ts'
import { shellWord } from '../../lib/base/shell-word.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../lib/metadata/topic-name.ts'
import { classify } from '../findings/catalog.ts'
import type { DataLoss, Finding, JobLoss, LogConflict } from '../types.ts'
import { groupBy } from './findings.ts'
import type { TopicObservation } from './topic-observer.ts'
import { command, sentence } from './wording.ts'

export function assessLosses({ losses, partition, unhealthy }: TopicObservation): Finding[] {
  const conflicts = [...unhealthy.values()]
    .filter((listing) => partition === undefined || listing.partition === partition)
    .flatMap((listing) => listing.conflicts ?? [])
  return [...conflicts.map(conflictFinding), ...groupBy(losses, (loss) => String(loss.partition)).map(lossFinding)]
}

const JOB_LOSSES_SHOWN = 3

export function assessJobLosses(losses: readonly JobLoss[]): Finding[] {
  return groupBy(losses, ({ group, topic }) => `${topic} ${group}`).map((same) => {
    const { group, topic } = same[0]!
    const queue = group === '' ? '' : `--queue=${shellWord(group)}`
    const texts = same.slice(0, JOB_LOSSES_SHOWN).map((loss) => sentence(jobLossText(loss)))
    if (same.length > texts.length) texts.push(`There are ${same.length} such losses in all.`)
    return {
      ...classify('job-loss', 'error'),
      topic,
      partitions: [...new Set(same.map(({ partition }) => partition))],
      message: texts.join(' '),
      nextStep: `Send the jobs again if they are still needed. Then run ${command('loss acknowledge', topic, queue)}.`
    }
  })
}

function lossFinding(losses: readonly DataLoss[]): Finding {
  const { topic, partition } = losses[0]!
  const skipped = losses.filter(({ detail }) => detail === BACKUP_DAMAGE)
  const texts = losses.map((loss) => sentence(lossText(loss)))
  const steps: string[] = []
  // A restore pads the offsets that it knows.
  if (skipped.length < losses.length || skipped.some(({ toOffset }) => toOffset < 0))
    texts.push('New records may reuse offsets that were lost from the end of the log.')
  if (skipped.length > 0) {
    steps.push(
      'Putting the objects back does not add the skipped records to this topic. If you need them, restore another ' +
        'point or an intact copy of the bucket into a new topic or cluster, or send them again.'
    )
  }
  if (skipped.length < losses.length) {
    steps.push(
      'If a replica still had the records, it keeps them for a limited time: on each broker of the partition, ' +
        'see `weir log quarantine DATA_DIR` and `weir log export DIR`.'
    )
  }
  if (topic === OFFSETS_TOPIC) {
    texts.push(STATE_LOSS_WARNING)
    steps.push('Start the workers of every queue.')
  }
  if (topic === TRANSACTIONS_TOPIC) {
    steps.push(
      'Restart the transactional producers. Run `weir explain TOPIC` for each topic that they write to, and for ' +
        `${OFFSETS_TOPIC}, and abort the transactions that no coordinator lists.`
    )
  }
  return {
    ...classify('data-loss'),
    topic,
    partitions: [partition],
    message: texts.join(' '),
    nextStep: `${steps.join(' ')} Then run ${command('loss acknowledge', `${topic}:${partition}`)}.`
  }
}

function conflictFinding(conflict: LogConflict): Finding {
  const { topic, partition, brokerId, leader, fromOffset } = conflict
  const elect = (id: number) => command('partition elect', `${topic}:${partition}`, `--unclean --broker ${id}`)
  return {
    ...classify('log-conflict'),
    topic,
    partitions: [partition],
    broker: brokerId,
    message: `${sentence(conflictText(conflict))} It keeps them, and does not replicate until you choose a log.`,
    nextStep:
      `${elect(brokerId)} restores these records, and discards what the leader has from offset ${fromOffset} on. ` +
      `${elect(leader)} keeps the leader's log, and discards these records. Discarded records are quarantined.`
  }
}
