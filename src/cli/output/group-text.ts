// Formats the text output of `weir group describe`, including the consumer lag of each partition.

import { lacksCommit } from '../../lib/base/consumer-lag.ts'
import { durationText } from '../../lib/base/quantities.ts'
import type { GroupDescription, GroupLag, Rebalance } from '../../client/types.ts'
import { keyValueTable, table } from './table.ts'

/** Text output shows only this many of the latest rebalances. JSON output is not limited. */
const REBALANCES_SHOWN = 8

export function groupText(group: GroupDescription): string {
  const { assignor, coordinator, members, partitions, rebalances, state, type } = group
  const hostOf = new Map(members.map(({ clientId, host, memberId }) => [memberId, { clientId, host }]))
  return [
    keyValueTable([
      ['group', group.group],
      ['state', state],
      ['protocol', type],
      ['assignor', assignor],
      ['coordinator', `broker ${coordinator}`],
      ['members', members.length]
    ]),
    table(
      ['topic', 'partition', 'committed', 'end', 'lag', 'time lag', 'state', 'client', 'host'],
      partitions.map((one) => {
        const { highWatermark, memberId, offset, partition, topic } = one
        const member = hostOf.get(memberId)
        return [
          topic,
          partition,
          omitIfNegative(offset),
          omitIfNegative(highWatermark),
          lacksCommit(one) ? undefined : omitIfNegative(one.records),
          lacksCommit(one) ? '' : timeLagText(one),
          lagStateText(one),
          member?.clientId ?? '',
          member?.host ?? ''
        ]
      })
    ),
    table(
      ['member', 'client', 'host', 'instance', 'partitions'],
      members.map((one) => [one.memberId, one.clientId, one.host, one.instanceId, one.partitions.length])
    ),
    table(
      ['rebalance', 'cause', 'duration', 'members', 'member'],
      rebalances.slice(-REBALANCES_SHOWN).map(rebalanceRow)
    )
  ].join('\n')
}

/** Returns the `state` field of a partition in JSON output. Scripts may match these values, so they must not change. */
export function lagState({ error, highWatermark, logStartOffset, offset, records }: GroupLag): string {
  if (error !== undefined) return error.name
  if (offset < 0) return 'no commit'
  if (offset < logStartOffset) return `before log start: ${logStartOffset - offset} records gone`
  if (offset > highWatermark) return `beyond the end by ${offset - highWatermark}`
  return records === 0 ? 'idle' : 'behind'
}

/**
 * Returns the state of a partition for text output. If the committed offset is outside the log, the text says by how
 * much.
 */
function lagStateText(lag: GroupLag): string {
  const { error, highWatermark, logStartOffset, offset } = lag
  if (error === undefined && offset >= 0) {
    if (offset < logStartOffset) return `committed offset is below the log start offset by ${logStartOffset - offset}`
    if (offset > highWatermark) return `committed offset is above the high watermark by ${offset - highWatermark}`
  }
  return lagState(lag)
}

function omitIfNegative(number: number): number | undefined {
  return number < 0 ? undefined : number
}

function timeLagText({ behindMs, records }: GroupLag): string {
  return behindMs < 0 || records <= 0 ? '' : durationText(behindMs)
}

function rebalanceRow({ cause, durationMs, memberId, members, started }: Rebalance) {
  const at = new Date(started).toISOString().replace('T', ' ').replace(/\..*/, '')
  return [at, cause, durationMs < 0 ? 'in progress' : durationText(durationMs), members, memberId]
}

export { durationText }
