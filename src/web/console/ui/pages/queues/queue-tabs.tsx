// The tabs of the queue page: partitions and workers.

import type { QueuePartitionRow, QueueWorkerRow } from '../../../api/queues.ts'
import { Badge } from '../../components/badge.tsx'
import { Card } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { COUNT_COLUMNS, ExpiringBadge } from './queue-parts.tsx'

const formatOffset = (offset: number) => formatNumber(offset < 0 ? undefined : offset)

const PARTITION_COLUMNS: readonly Column<QueuePartitionRow>[] = [
  {
    header: 'Partition',
    sort: 'partition',
    cell: (row) => (
      <>
        <a href={paths.topic(row.topic)}>
          {row.topic}
          <span class="muted">:{row.partition}</span>
        </a>{' '}
        <PartitionProblem row={row} /> <ExpiringBadge expiring={row.expiring} />
      </>
    )
  },
  { header: 'Start', numeric: true, secondary: true, cell: ({ startOffset }) => formatOffset(startOffset) },
  { header: 'End', numeric: true, secondary: true, cell: ({ endOffset }) => formatOffset(endOffset) },
  ...COUNT_COLUMNS
]

function PartitionProblem({ row: { atLimit, deadLetterError, error } }: { readonly row: QueuePartitionRow }) {
  if (error !== undefined || deadLetterError !== undefined) {
    return (
      <Badge tone="danger" title={error ?? deadLetterError}>
        {error === undefined ? 'dead-letter topic failing' : 'unavailable'}
      </Badge>
    )
  }
  return atLimit ? <Badge title="share.partition.max.record.locks records are unfinished">at its limit</Badge> : null
}

export function PartitionsTab({ id }: { readonly id: string }) {
  const list = useList<ListPage<QueuePartitionRow>>('/queue/partitions', { id }, { sort: 'partition' })
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Partitions"
        search="Filter partitions"
        columns={PARTITION_COLUMNS}
        rowKey={({ partition, topic }) => `${topic}:${partition}`}
        empty={
          <Empty icon="topic" title="No partitions">
            The queue has no position in any topic that you may describe.
          </Empty>
        }
      />
    </Card>
  )
}

const WORKER_COLUMNS: readonly Column<QueueWorkerRow>[] = [
  {
    header: 'Client',
    sort: 'client',
    cell: ({ clientId, memberId }) => (
      <div class="wrap">
        <strong>{clientId || 'No client id'}</strong>
        <div class="mono muted">{memberId}</div>
      </div>
    )
  },
  { header: 'Host', sort: 'host', secondary: true, cell: ({ host }) => <span class="mono">{host}</span> },
  { header: 'Partitions', numeric: true, cell: ({ partitions }) => formatNumber(partitions) }
]

export function WorkersTab({ id }: { readonly id: string }) {
  const list = useList<ListPage<QueueWorkerRow>>('/queue/workers', { id }, { sort: 'client' })
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Workers"
        search="Filter workers"
        columns={WORKER_COLUMNS}
        rowKey={({ memberId }) => memberId}
        empty={
          <Empty icon="queue" title="No workers">
            The next worker continues with the jobs that are not finished.
          </Empty>
        }
      />
    </Card>
  )
}
