// The page that lists the queues with their total counts.

import type { QueueRow } from '../../../api/queues.ts'
import { Badge } from '../../components/badge.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatCount, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { COUNT_COLUMNS, ExpiringBadge } from './queue-parts.tsx'

const COLUMNS: readonly Column<QueueRow>[] = [
  {
    header: 'Queue',
    sort: 'name',
    cell: ({ expiring, group, paused, unavailablePartitions }) => (
      <>
        <a href={paths.queue(group)}>{group}</a> <ExpiringBadge expiring={expiring} />{' '}
        {paused && <Badge tone="warn">paused</Badge>}{' '}
        {unavailablePartitions > 0 && (
          <Badge tone="warn" title={`The counts of ${formatCount(unavailablePartitions, 'partition')} are unknown`}>
            incomplete
          </Badge>
        )}
      </>
    )
  },
  {
    header: 'Topics',
    secondary: true,
    cell: ({ topicCount, topics }) => (
      <span class="chips">
        {topics.map((topic) => (
          <a key={topic} class="chip" href={paths.topic(topic)}>
            {topic}
          </a>
        ))}
        {topicCount > topics.length && <span class="muted">+{formatNumber(topicCount - topics.length)}</span>}
      </span>
    )
  },
  { header: 'Workers', sort: 'workers', numeric: true, secondary: true, cell: (row) => formatNumber(row.workerCount) },
  ...COUNT_COLUMNS
]

export function QueuesPage() {
  const list = useList<ListPage<QueueRow>>('/queues', {}, { sort: 'name' })
  return (
    <Page title="Queues" description="Share groups, whose workers accept, retry or reject each record on its own.">
      <Card flush>
        <ListTable
          list={list}
          label="Queues"
          search="Filter by queue or topic"
          columns={COLUMNS}
          rowKey={({ group }) => group}
          empty={
            <Empty icon="queue" title="No queues">
              A queue appears when its first worker or share consumer starts. You see only queues that you may describe.
            </Empty>
          }
        />
      </Card>
    </Page>
  )
}
