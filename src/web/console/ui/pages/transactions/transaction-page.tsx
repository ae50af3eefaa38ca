// The page of one transactional id: its producer, the partitions of its open transaction, and the action to abort it.

import { useState } from 'preact/hooks'

import type { AbortRequest, TopicPartition, TransactionDetail } from '../../../api/transactions.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog } from '../../components/dialog.tsx'
import { Card, Page, Stat, Stats } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { Pager, Table, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList } from '../../data/use-list.ts'
import { formatCount, formatDuration, formatNumber, formatTime } from '../../format.ts'
import { paths } from '../../paths.ts'
import { transactionState } from './transaction-list.tsx'

const COLUMNS: readonly Column<TopicPartition>[] = [
  { header: 'Topic', cell: ({ topic }) => <a href={paths.topic(topic)}>{topic}</a> },
  {
    header: 'Contents',
    cell: ({ topic }) => <span class="muted">{topic === '__consumer_offsets' ? 'Consumer offsets' : 'Records'}</span>
  },
  { header: 'Partition', numeric: true, cell: ({ partition }) => partition }
]

export function TransactionPage({ id }: { readonly id: string }) {
  const list = useList<TransactionDetail>('/transaction', { id }, { intervalMs: 2000 })
  /** The transaction as it was when the dialog opened. Polling must not replace it with a later one. */
  const [aborting, setAborting] = useState<TransactionDetail>()
  const { data } = list
  const state = data && transactionState(data.state)
  return (
    <Page
      title={id}
      parent={{ label: 'Transactions', href: paths.transactions }}
      badges={state && <Badge tone={state.tone}>{state.label}</Badge>}
      actions={
        data?.state === 'Ongoing' && (
          <Button icon="close" writes needs="useTransaction" onClick={() => setAborting(data)}>
            Abort
          </Button>
        )
      }
    >
      <Loaded query={list}>
        {({ items, openMs, partitions, producerEpoch, producerId, startTime, timeoutMs }) => (
          <>
            <Stats>
              <Stat
                label="Open for"
                value={formatDuration(openMs)}
                detail={startTime >= 0 && `since ${formatTime(startTime)}`}
              />
              <Stat
                label="Timeout"
                value={formatDuration(timeoutMs)}
                detail={openMs !== undefined && `${formatDuration(Math.max(timeoutMs - openMs, 0))} left`}
              />
              <Stat label="Partitions" value={formatNumber(partitions)} />
              <Stat label="Producer id" value={producerId} detail={`epoch ${producerEpoch}`} />
            </Stats>
            <Card flush title="Partitions in the open transaction">
              <Table
                label="Partitions"
                columns={COLUMNS}
                rows={items}
                rowKey={({ partition, topic }) => `${topic}:${partition}`}
                empty={
                  <Empty
                    icon="transaction"
                    title={openMs === undefined ? 'No transaction is open' : 'No partitions that you may describe'}
                  />
                }
              />
              <Pager list={list} label="Partitions" />
            </Card>
          </>
        )}
      </Loaded>
      {aborting && <AbortDialog transaction={aborting} onClose={() => setAborting(undefined)} />}
    </Page>
  )
}

function AbortDialog({
  onClose,
  transaction
}: {
  readonly transaction: TransactionDetail
  readonly onClose: () => void
}) {
  const { partitions, startTime, transactionalId: id } = transaction
  const abort = async () => {
    await api.post('/transaction/abort', { id, startTime } satisfies AbortRequest)
    showToast('Aborted the transaction')
  }
  return (
    <ConfirmDialog title="Abort this transaction?" submitLabel="Abort transaction" onSubmit={abort} onClose={onClose}>
      <p>
        This discards what <strong>{id}</strong> has written to {formatCount(partitions, 'partition')} in this
        transaction. Its producer is fenced, and may have to be restarted.
      </p>
    </ConfirmDialog>
  )
}
