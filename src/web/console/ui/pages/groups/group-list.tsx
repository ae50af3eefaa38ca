// The list of consumer groups: as a page for all groups, and as a tab for the groups of one topic.

import type { GroupList, GroupRow } from '../../../api/groups.ts'
import { Badge, Status } from '../../components/badge.tsx'
import { Segmented } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Command, shellQuote } from '../../components/text.tsx'
import { useList } from '../../data/use-list.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatCount, formatNumber, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { groupState, Lag, largest } from './group-parts.tsx'

export function GroupsPage() {
  return (
    <Page title="Groups" description="Consumer groups, and how many records each has yet to read.">
      <GroupTable />
    </Page>
  )
}

export function TopicGroupsTab({ topic }: { readonly topic: string }) {
  return <GroupTable topic={topic} />
}

function GroupTable({ topic }: { readonly topic?: string }) {
  const [{ state = '' }] = useUrlState()
  const list = useList<GroupList>('/groups', { topic, state }, { sort: 'name' })
  const counts = list.data?.counts
  const option = (value: string, label: string, count: number | undefined) => ({
    value,
    label: count === undefined ? label : `${label} ${formatNumber(count)}`
  })
  const states = [
    option('', 'All', counts && counts.stable + counts.rebalancing + counts.empty),
    option('stable', 'Stable', counts?.stable),
    option('rebalancing', 'Rebalancing', counts?.rebalancing),
    option('empty', 'Empty', counts?.empty)
  ]
  const empty =
    state === '' ? (
      <Empty icon="group" title={topic === undefined ? 'No consumer groups' : 'No group reads this topic'}>
        <p>
          A group appears when its first member joins or commits an offset. You see only groups that you may describe.
        </p>
        <Command text={`weir consume ${topic === undefined ? 'TOPIC' : shellQuote(topic)} --group readers`} />
      </Empty>
    ) : (
      <Empty icon="group" title={`No group is ${state}`} />
    )
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Groups"
        search="Filter groups"
        toolbar={
          <Segmented label="State" value={state} options={states} onChange={(to) => list.setFilter({ state: to })} />
        }
        columns={columnsOf(
          topic,
          largest(list.data?.items, ({ summary }) => summary?.lag)
        )}
        rowKey={({ group }) => group}
        empty={empty}
      />
    </Card>
  )
}

function columnsOf(topic: string | undefined, maxLag: number): readonly Column<GroupRow>[] {
  return [
    {
      header: 'Group',
      sort: 'name',
      cell: ({ group }) => <a href={paths.group(group)}>{group === '' ? '(empty id)' : group}</a>
    },
    {
      header: 'State',
      sort: 'state',
      cell: ({ state }) => <Status tone={groupState(state).tone}>{groupState(state).label}</Status>
    },
    { header: 'Protocol', secondary: true, cell: ({ type }) => <span class="muted">{type}</span> },
    ...(topic === undefined ? [{ header: 'Topics', secondary: true, cell: topicsCell }] : []),
    {
      header: 'Members',
      sort: 'members',
      numeric: true,
      secondary: true,
      cell: (row) => formatNumber(row.summary?.members)
    },
    { header: 'Partitions', numeric: true, secondary: true, cell: (row) => formatNumber(row.summary?.partitions) },
    {
      header: topic === undefined ? 'Lag' : 'Lag in this topic',
      sort: 'lag',
      numeric: true,
      cell: ({ summary }) => (
        <>
          {summary !== undefined && summary.unavailablePartitions > 0 && (
            <Badge
              tone="warn"
              title={`The lag of ${formatCount(summary.unavailablePartitions, 'partition')} is unknown`}
            >
              incomplete
            </Badge>
          )}{' '}
          {summary !== undefined && summary.uncommittedPartitions > 0 && (
            <Badge title={`The lag of ${formatCount(summary.uncommittedPartitions, 'partition')} is unknown`}>
              no commit
            </Badge>
          )}{' '}
          <Lag lag={summary?.lag} max={maxLag} />
        </>
      )
    }
  ]
}

function topicsCell({ summary }: GroupRow) {
  if (summary === undefined || summary.topicCount === 0) return <span class="muted">{NO_VALUE}</span>
  const more = summary.topicCount - summary.topics.length
  return (
    <span class="chips">
      {summary.topics.map((topic) => (
        <a key={topic} class="chip" href={paths.topic(topic, 'groups')}>
          {topic}
        </a>
      ))}
      {more > 0 && <span class="muted">+{formatNumber(more)}</span>}
    </span>
  )
}
