// Formats the status of the backup, the plan of a restore, and the tiers of a topic.

import { bytesText, durationText } from '../../client/diagnosis/wording.ts'
import type { BackupProblem, BackupStatus, PartitionTier, RestorePlan, RestorePoint } from '../../client/types.ts'
import { keyValueTable, table } from './table.ts'

export function backupText(status: BackupStatus): string {
  const { ageMs, archiveId, current, intervalMs, leftOut, newest, oldest, problems, retentionMs, url } = status
  if (url === '') return `there is no backup: set remote.storage.url on the brokers\n${lines('problem', problems)}`
  const state = current ? 'current' : problems.length > 0 ? 'failing' : newest === undefined ? 'starting' : 'late'
  const omitted = leftOut.map(({ message, topic }) => [topic, message])
  const earlier = status.earlierArchives.map((one) => [`${one.url}/${one.archiveId}`, one.needed ? 'keep' : 'unused'])
  return (
    keyValueTable([
      ['backup', state],
      ['bucket', url],
      ['archive', archiveId === '' ? 'none' : archiveId],
      ['newest restore point', pointText(newest)],
      ['oldest restore point', pointText(oldest)],
      ['a restore would lose', ageMs < 0 ? 'everything' : `the last ${durationText(ageMs)}`],
      ['schedule', `every ${durationText(intervalMs)}, kept for ${durationText(retentionMs)}`]
    ]) +
    (omitted.length === 0 ? '' : `\n${table(['topic left out', 'reason'], omitted)}`) +
    (earlier.length === 0 ? '' : `\n${table(['earlier archive', 'state'], earlier)}`) +
    lines('problem', problems)
  )
}

export function restorePlanText({
  acls,
  archiveId,
  point,
  sourceClusterId,
  topics,
  users,
  warnings
}: RestorePlan): string {
  const rows = topics.map(({ downloadBytes, name, partitions, replicationFactor, tieredBytes }) => [
    name,
    partitions,
    replicationFactor,
    bytesText(downloadBytes),
    bytesText(tieredBytes)
  ])
  return (
    keyValueTable([
      ['old cluster', sourceClusterId],
      ['archive', archiveId],
      ['restore point', pointText(point)],
      ['users', users],
      ['ACLs', acls]
    ]) +
    `\n${table(['topic', 'partitions', 'replicas', 'to download', 'stays in the bucket'], rows)}` +
    lines('warning', warnings)
  )
}

export function tierText(partitions: readonly PartitionTier[]): string {
  const range = (start: number, end: number, bytes: number) =>
    end > start ? `${start} to ${end - 1} (${bytesText(bytes)})` : 'none'
  return table(
    ['partition', 'offsets in the bucket', 'offsets on the leader'],
    partitions.map((one) => [
      one.partition,
      range(one.logStartOffset, one.remoteEndOffset, one.remoteBytes),
      range(one.localStartOffset, one.highWatermark, one.localBytes)
    ])
  )
}

/** Keeps the milliseconds, so that the text selects this point when it is passed to --at. */
function pointText(point: RestorePoint | undefined): string {
  return point === undefined ? 'none' : new Date(point.timeMs).toISOString()
}

function lines(label: string, problems: readonly BackupProblem[]): string {
  return problems.map(({ message }) => `${label}: ${message}\n`).join('')
}
