// Formats the text output of `weir mirror`.

import { printable } from '../../lib/base/printable.ts'
import { bytesText, durationText } from '../../lib/base/quantities.ts'
import { shellWord } from '../../lib/base/shell-word.ts'
import { count, named } from '../../client/diagnosis/wording.ts'
import type {
  MirrorListing,
  MirrorPlan,
  MirrorProblem,
  MirrorProgress,
  MirrorPromotion,
  MirrorSettings,
  MirrorStatus,
  MirrorVerification
} from '../../client/types.ts'
import { keyValueTable, table, type Cell } from './table.ts'

export function planText(name: string, plan: MirrorPlan, dryRun: boolean): string {
  const { acls, groups, problems, schemaVersions, sourceClusterId, topics } = plan
  const sum = (field: 'partitions' | 'sizeBytes') => topics.reduce((total, topic) => total + topic[field], 0)
  const size = topics.some(({ sizeBytes }) => sizeBytes < 0)
    ? 'size unknown'
    : `${bytesText(sum('sizeBytes'))} per replica`
  const selection =
    `${count(topics.length, 'topic')} (${count(sum('partitions'), 'partition')}, ${size}), ` +
    (schemaVersions === undefined ? '' : `${count(schemaVersions, 'schema version')}, `) +
    `${count(groups.length, 'group')} and ${count(acls, 'ACL')} of cluster ${printable(sourceClusterId)}`
  if (!dryRun) {
    const next = `to follow it, run \`weir mirror status ${name} --wait\``
    return blocks(findingLines(plan), `created mirror ${name} for ${selection}\n${next}\n`)
  }
  return blocks(
    tableIfAny(
      ['topic', 'partitions', 'offsets', 'size'],
      topics.map((one) => [
        one.name,
        one.partitions,
        known(one.offsets),
        one.sizeBytes < 0 ? '' : bytesText(one.sizeBytes)
      ])
    ),
    findingLines(plan),
    `mirror ${name} would select ${selection}\nfound ${count(problems.length, 'problem')}; nothing was changed\n`
  )
}

export function listText(mirrors: readonly MirrorListing[]): string {
  return table(
    ['mirror', 'state', 'source', 'copying', 'stopped', 'promoted'],
    mirrors.map((one) => [
      one.name,
      one.state,
      one.source.bootstrap.join(),
      one.copyingTopics,
      one.stoppedTopics,
      one.promotedTopics
    ])
  )
}

export function definitionText(mirror: MirrorListing & Pick<MirrorStatus, 'schemaVersions'>): string {
  const { name, schemaRegistryUrl, schemaVersions, settings, source, sourceClusterId, state } = mirror
  const copied = schemaVersions === undefined ? '' : ` (${count(schemaVersions, 'version')} copied)`
  const details = [`cluster ${sourceClusterId}`, source.tls && 'TLS', source.sasl?.mechanism].filter(Boolean)
  return keyValueTable([
    ['mirror', `${name} (${state})`],
    ['source', `${source.bootstrap.join()} (${details.join(', ')})`],
    ['topics', filterText(settings.topics)],
    ['groups', filterText(settings.groups)],
    ['ACLs', settings.copyAcls ? 'copied' : 'not copied'],
    ...(schemaRegistryUrl === undefined ? [] : [['schemas', schemaRegistryUrl + copied] as const]),
    ['throttle', settings.bytesPerSecond === 0 ? 'none' : `${bytesText(settings.bytesPerSecond)}/s`]
  ])
}

function filterText({ exclude, include }: MirrorSettings['topics']): string {
  return (include.join(', ') || 'all') + (exclude.length === 0 ? '' : `, except ${exclude.join(', ')}`)
}

export function statusText(status: MirrorStatus): string {
  const { groups, topics } = status
  return blocks(
    definitionText(status),
    tableIfAny(
      ['topic', 'state', 'partitions', 'copied', 'lag', 'behind', 'size'],
      topics.map(({ code, name, partitionCount, progress, state }) => [
        name,
        code === '' ? state : `${state} (${code})`,
        partitionCount,
        ...(state === 'promoted' ? [] : progressCells(progress))
      ])
    ),
    tableIfAny(
      ['partition', 'state', 'start', 'end', 'source end', 'reason'],
      topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [
          `${name}:${one.partition}`,
          one.state,
          ...[one.startOffset, one.endOffset, one.sourceEndOffset].map(known),
          one.reason
        ])
      )
    ),
    tableIfAny(
      ['group', 'state', 'at the source', 'reason'],
      groups.map(({ group, isActive, reason, state }) => [group, state, isActive ? 'active' : 'inactive', reason])
    ),
    findingLines(status),
    `${verdict(status)}\n`
  )
}

function progressCells({ copiedOffsets, lagMs, lagOffsets, sizeBytes }: MirrorProgress): Cell[] {
  return [
    copiedOffsets,
    known(lagOffsets),
    lagOffsets !== 0 && lagMs > 0 ? durationText(lagMs) : '',
    bytesText(sizeBytes)
  ]
}

function verdict(status: MirrorStatus): string {
  const { caughtUp, name, problems, progress, state } = status
  if (state === 'promoted')
    return `promoted; to remove the mirror and keep its topics, run \`weir mirror delete ${name}\``
  if (caughtUp)
    return `caught up: ${count(progress.copiedOffsets, 'offset')} and ${bytesText(progress.sizeBytes)} copied`
  const copied = progress.lagOffsets > 0 ? `${percentCopied(progress)}% copied, ` : ''
  return `not caught up: ${copied}${problems.length > 0 ? count(problems.length, 'problem') : waitText(status)}`
}

/** Returns 0 if the lag is unknown. */
export function percentCopied({ copiedOffsets, lagOffsets }: MirrorProgress): number {
  if (lagOffsets <= 0) return lagOffsets === 0 ? 100 : 0
  return Math.floor((100 * copiedOffsets) / (copiedOffsets + lagOffsets))
}

/** Describes what remains until the mirror has caught up. */
export function waitText({ problems, progress, reason }: MirrorStatus): string {
  const { bytesPerSecond, etaMs, lagOffsets } = progress
  if (problems.length > 0 || lagOffsets <= 0) return printable(reason) || 'caught up'
  const eta = etaMs < 0 ? 'unknown' : durationText(etaMs)
  return `${count(lagOffsets, 'offset')} left, ${bytesText(bytesPerSecond)}/s, ETA ${eta}`
}

export function verificationText(result: MirrorVerification): string {
  const { compacted, differences, identical, lagOffsets, missingTopics, partitions, records, schemas } = result
  const caveat = identical && result.clusterDifferences ? ', but not everything else is known to be equal' : ''
  const lines = [
    ...differences.map((one) => `${one.topic}:${one.partition} differs at offset ${one.offset}: ${one.reason}`),
    ...(result.holes ?? []).map(
      ({ offset, partition, topic }) =>
        `warning: the source skips offset ${offset} of ${topic}:${partition}; unless the topic was once compacted, ` +
        "the source's log is damaged and the copy may lack records"
    ),
    ...missingTopics.map((topic) => `${topic} has no copy`),
    ...(result.clusterDifferences ?? []).map((one) => problemText('warning', one)),
    ...(schemas
      ? [...schemas.problems.map(({ message }) => message), count(schemas.versions, 'equal schema version')]
      : []),
    ...(compacted > 0 ? [`not compared: ${count(compacted, 'record')} that compaction has removed on one side`] : []),
    ...(lagOffsets === 0
      ? []
      : [`not compared: ${lagOffsets < 0 ? 'any offsets' : `up to ${count(lagOffsets, 'offset')}`} not yet copied`]),
    `${identical ? 'identical' : 'not identical'}: ${count(records, 'equal record')} in ${count(partitions, 'partition')}${caveat}`
  ]
  return lines.map((line) => `${printable(line)}\n`).join('')
}

export function promotionQuestion({ topics, warnings }: MirrorPromotion, force: boolean): string {
  const loss = force ? '; records that were not copied will be missing, and open transactions are aborted' : ''
  const effect = `this makes ${count(topics.length, 'topic')} writable and permanently stops copying${loss}`
  return `${effect}\n${problemLines('warning', warnings)}`.trimEnd()
}

export function promotionText({ blockers, promoted, topics, warnings }: MirrorPromotion, dryRun: boolean): string {
  const subject = topics.length === 0 ? 'the mirror' : printable(named('topic', topics))
  const outlook = promoted ? 'already promoted' : blockers.length === 0 ? 'ready to promote' : 'not ready to promote'
  return blocks(
    findingLines({ problems: blockers, warnings }),
    dryRun
      ? `${outlook} ${subject}; nothing was changed\n`
      : `promoted ${subject}; restart the clients with this cluster's address\n`
  )
}

export function problemLines(label: string, problems: readonly MirrorProblem[]): string {
  return problems.map((one) => `${printable(problemText(label, one))}\n`).join('')
}

/** A difference is labeled with its effect. One that refuses a promotion says how to accept it. */
function problemText(label: string, { effect, message, name = '', needsAction }: MirrorProblem): string {
  if (effect === undefined) return `${label}: ${message}`
  const remedy = needsAction ? ` (to promote anyway: --accept ${shellWord(name)})` : ''
  return `${effect === 'unknown' ? effect : `would ${effect}`}: ${message}${remedy}`
}

function findingLines({ problems, warnings }: Pick<MirrorPlan, 'problems' | 'warnings'>): string {
  return problemLines('warning', warnings) + problemLines('problem', problems)
}

function known(value: number): Cell {
  return value < 0 ? undefined : value
}

function tableIfAny(headers: readonly string[], rows: readonly (readonly Cell[])[]): string {
  return rows.length === 0 ? '' : table(headers, rows)
}

function blocks(...texts: readonly string[]): string {
  return texts.filter((block) => block !== '').join('\n')
}
