// Formats the status and the verification of the backup, the plan of a restore, and the tiers of a topic.

import { backupState, damagedOffsets } from '../../lib/base/backup-text.ts'
import { bytesText, count, durationText } from '../../client/diagnosis/wording.ts'
import type {
  BackupDamage,
  BackupProblem,
  BackupStatus,
  BackupVerification,
  PartitionTier,
  RestorePlan,
  RestorePoint
} from '../../client/types.ts'
import { keyValueTable, table } from './table.ts'

const DEPTHS = {
  existence: 'existence and size; --content also reads the records',
  packs: 'checksums, except those of segments, which --content also reads',
  downloads: 'checksums, except those of tiered records, which --content also reads',
  content: 'all checksums'
}

export function backupText(status: BackupStatus): string {
  const { ageMs, archiveId, intervalMs, leftOut, newest, oldest, problems, retentionMs, url } = status
  if (url === '') return `there is no backup: set remote.storage.url on the brokers\n${lines('problem', problems)}`
  const state = backupState(status)
  const damaged = state === 'damaged' ? ', and the damaged records' : ''
  const doubt = status.damage.length === 0 ? '' : '; some points are damaged, so verify the one that you need'
  const omitted = leftOut.map(({ message, topic }) => [topic, message])
  const earlier = status.earlierArchives.map((one) => [`${one.url}/${one.archiveId}`, one.needed ? 'keep' : 'unused'])
  return (
    keyValueTable([
      ['backup', state],
      ['bucket', url],
      ['archive', archiveId === '' ? 'none' : archiveId],
      ['newest restore point', pointText(newest)],
      ['oldest restore point', pointText(oldest) + doubt],
      ['a restore would lose', ageMs < 0 ? 'everything' : `the last ${durationText(ageMs)}${damaged}`],
      ['existence verified', verifiedText(status.existenceVerifiedMs)],
      ['content verified', verifiedText(status.contentVerifiedMs)],
      ['schedule', `every ${durationText(intervalMs)}, kept for ${durationText(retentionMs)}`]
    ]) +
    (omitted.length === 0 ? '' : `\n${table(['topic left out', 'reason'], omitted)}`) +
    (earlier.length === 0 ? '' : `\n${table(['earlier archive', 'state'], earlier)}`) +
    damageText(status) +
    (status.damageIncomplete ? 'more objects may be damaged than are listed; verify the point that you need\n' : '') +
    lines('problem', problems)
  )
}

function verifiedText(timeMs: number | undefined): string {
  return timeMs === undefined ? 'not yet' : new Date(timeMs).toISOString()
}

export function verificationText(found: BackupVerification): string {
  const { archiveId, earlierPoint, intact, point } = found
  const earlier = earlierPoint
    ? `an earlier point passes this check: --at ${pointText(earlierPoint)}`
    : 'no earlier point was found that passes this check'
  return (
    keyValueTable([
      ['result', intact ? 'passed' : 'damaged'],
      ['archive', archiveId],
      ['restore point', pointText(point)],
      ['verified', checkedText(found)]
    ]) +
    (intact ? '' : `${damageText(found)}${earlier}\n`) +
    lines('warning', found.warnings)
  )
}

function checkedText({ bytes, depth, objects }: BackupVerification): string {
  return `${count(objects, 'object')} (${bytesText(bytes)}): ${DEPTHS[depth]}`
}

export function damageText({
  damage,
  omittedDamage = 0
}: {
  readonly damage: readonly BackupDamage[]
  readonly omittedDamage?: number
}): string {
  if (damage.length === 0) return ''
  const rows = damage.map((one) => [
    one.topic || '-',
    one.partition < 0 ? '-' : one.partition,
    damagedOffsets(one),
    one.code,
    one.key
  ])
  const more = omittedDamage > 0 ? `and ${omittedDamage} more\n` : ''
  return `\n${table(['topic', 'partition', 'offsets', 'damage', 'object'], rows)}${more}${[...new Set(damage.map(furtherLossText))].join('')}`
}

function furtherLossText({
  fromOffset,
  lostFromOffset,
  lostToOffset,
  partition,
  toOffset,
  topic
}: BackupDamage): string {
  if (partition < 0 || (lostFromOffset === fromOffset && lostToOffset === toOffset)) return ''
  if (lostFromOffset === undefined || lostToOffset === undefined)
    return 'a restore may lose more, because it aborts the transactions that are open where damage begins; a verification with --content shows the offsets\n'
  const offsets = damagedOffsets({ fromOffset: lostFromOffset, toOffset: lostToOffset })
  return `a restore records offsets ${offsets} of ${topic}-${partition} as lost, including any transactions that are open at the damage\n`
}

export function restorePlanText(plan: RestorePlan, found: BackupVerification | undefined): string {
  return (
    keyValueTable([
      ['old cluster', plan.sourceClusterId],
      ['archive', plan.archiveId],
      ['restore point', pointText(plan.point)],
      ...(found ? [['verified', checkedText(found)] as const] : []),
      ['users', plan.users],
      ['ACLs', plan.acls]
    ]) + plannedTopicsText(plan)
  )
}

export function topicPlanText(plan: RestorePlan): string {
  return (
    keyValueTable([
      ['restore point', pointText(plan.point)],
      ['ACLs', plan.acls]
    ]) + plannedTopicsText(plan)
  )
}

function plannedTopicsText(plan: RestorePlan): string {
  const rows = plan.topics.map(({ downloadBytes, name, partitions, replicationFactor, tieredBytes }) => [
    name,
    partitions,
    replicationFactor,
    bytesText(downloadBytes),
    bytesText(tieredBytes)
  ])
  return (
    `\n${table(['topic', 'partitions', 'replicas', 'to download', 'stays in the bucket'], rows)}` +
    damageText(plan) +
    lines('warning', plan.warnings)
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
export function pointText(point: RestorePoint | undefined): string {
  return point === undefined ? 'none' : new Date(point.timeMs).toISOString()
}

function lines(label: string, problems: readonly BackupProblem[]): string {
  return problems.map(({ message }) => `${label}: ${message}\n`).join('')
}
