// The tabs of the group page: partitions, members and rebalances.

import type { GroupMemberRow, GroupPartitionRow, Rebalance } from '../../../api/groups.ts'
import { Badge } from '../../components/badge.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, Table, type Column } from '../../components/table.tsx'
import { Ago } from '../../components/text.tsx'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatCount, formatDuration, formatNumber, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { Lag, largest } from './group-parts.tsx'

export function PartitionsTab({ id }: { readonly id: string }) {
  const list = useList<ListPage<GroupPartitionRow>>('/group/partitions', { id }, { sort: 'partition' })
  const maxLag = largest(list.data?.items, ({ lag }) => lag)
  const columns: readonly Column<GroupPartitionRow>[] = [
    {
      header: 'Partition',
      sort: 'partition',
      cell: (row) => (
        <>
          <a href={paths.topic(row.topic)}>
            {row.topic}
            <span class="muted">:{row.partition}</span>
          </a>{' '}
          <PartitionProblem row={row} />
        </>
      )
    },
    {
      header: 'Member',
      sort: 'member',
      secondary: true,
      cell: ({ member }) =>
        member === undefined ? (
          <span class="muted">Unassigned</span>
        ) : (
          <a class="wrap" href={paths.group(id, 'members', { q: member.memberId.slice(-200) })}>
            {member.clientId || member.memberId}
          </a>
        )
    },
    { header: 'Committed', numeric: true, cell: ({ offset }) => formatNumber(offset) },
    { header: 'End', numeric: true, secondary: true, cell: ({ highWatermark }) => formatNumber(highWatermark) },
    {
      header: 'Time lag',
      sort: 'behind',
      numeric: true,
      secondary: true,
      cell: ({ behindMs }) => formatDuration(behindMs)
    },
    { header: 'Lag', sort: 'lag', numeric: true, cell: ({ lag }) => <Lag lag={lag} max={maxLag} /> }
  ]
  return (
    <ListTable
      list={list}
      label="Partitions"
      search="Filter by topic or member"
      columns={columns}
      rowKey={({ partition, topic }) => `${topic}:${partition}`}
      empty={
        <Empty icon="topic" title="No partitions">
          The group has no assignments and no committed offsets in topics that you may describe.
        </Empty>
      }
    />
  )
}

function PartitionProblem({ row }: { readonly row: GroupPartitionRow }) {
  const { error, highWatermark = Infinity, logStartOffset = 0, offset } = row
  if (error !== undefined)
    return (
      <Badge tone="danger" title={error}>
        unavailable
      </Badge>
    )
  if (offset === undefined) return <Badge>no commit</Badge>
  if (offset < logStartOffset) return <Badge tone="warn">{formatNumber(logStartOffset - offset)} deleted unread</Badge>
  return offset > highWatermark ? <Badge tone="warn">beyond the end</Badge> : null
}

export function MembersTab({ id }: { readonly id: string }) {
  const list = useList<ListPage<GroupMemberRow>>('/group/members', { id }, { sort: 'client' })
  const maxLag = largest(list.data?.items, ({ lag }) => lag)
  const columns: readonly Column<GroupMemberRow>[] = [
    {
      header: 'Client',
      sort: 'client',
      cell: ({ clientId, instanceId, memberId }) => (
        <div class="wrap">
          <strong>{clientId || 'No client id'}</strong> {instanceId !== '' && <span>(instance {instanceId})</span>}
          <div class="mono muted">{memberId}</div>
        </div>
      )
    },
    { header: 'Host', sort: 'host', secondary: true, cell: ({ host }) => <span class="mono">{host}</span> },
    { header: 'Assignment', cell: assignmentCell },
    {
      header: 'Partitions',
      sort: 'partitions',
      numeric: true,
      secondary: true,
      cell: (row) => formatNumber(row.partitions)
    },
    {
      header: 'Lag',
      sort: 'lag',
      numeric: true,
      cell: ({ lacksCommit, lag }) => (
        <>
          {lacksCommit && <Badge>no commit</Badge>} <Lag lag={lag} max={maxLag} />
        </>
      )
    }
  ]
  return (
    <ListTable
      list={list}
      label="Members"
      search="Filter members"
      columns={columns}
      rowKey={({ memberId }) => memberId}
      empty={
        <Empty icon="group" title="No members">
          No consumer has joined this group at the moment. Its next members resume at the committed offsets.
        </Empty>
      }
    />
  )
}

function assignmentCell({ assignment, topicCount }: GroupMemberRow) {
  if (topicCount === 0) return <span class="muted">None</span>
  return (
    <>
      {assignment.map(({ partitions, topic }) => (
        <div key={topic} class="chips">
          <a class="chip" href={paths.topic(topic)}>
            {topic}
          </a>
          {partitions}
        </div>
      ))}
      {topicCount > assignment.length && (
        <span class="muted">and {formatCount(topicCount - assignment.length, 'more topic')}</span>
      )}
    </>
  )
}

const CAUSES: Readonly<Record<string, string>> = {
  joined: 'A member joined',
  left: 'A member left',
  'timed out': 'A member timed out',
  disconnected: 'A member disconnected',
  restarted: 'A member restarted',
  'subscription changed': 'A subscription changed',
  'topics changed': 'The topics changed'
}

const REBALANCE_COLUMNS: readonly Column<Rebalance>[] = [
  { header: 'Started', cell: ({ started }) => <Ago timeMs={started} /> },
  { header: 'Cause', cell: ({ cause }) => CAUSES[cause] ?? cause },
  {
    header: 'Member',
    secondary: true,
    cell: ({ memberId }) => <span class="mono muted wrap">{memberId || NO_VALUE}</span>
  },
  { header: 'Members after', numeric: true, secondary: true, cell: ({ members }) => formatNumber(members) },
  {
    header: 'Duration',
    numeric: true,
    cell: ({ durationMs }) => (durationMs < 0 ? <Badge tone="warn">in progress</Badge> : formatDuration(durationMs))
  }
]

export function RebalancesTab({ rebalances }: { readonly rebalances: readonly Rebalance[] }) {
  return (
    <Table
      label="Rebalances"
      columns={REBALANCE_COLUMNS}
      rows={rebalances}
      rowKey={(row) => rebalances.length - rebalances.indexOf(row)}
      empty={
        <Empty icon="history" title="No recent rebalances">
          The list starts when the group’s current coordinator took over.
        </Empty>
      }
    />
  )
}
