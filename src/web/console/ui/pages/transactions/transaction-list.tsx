// The list of transactional ids, with the transaction that has been open the longest first.

import type { TransactionList, TransactionRow } from '../../../api/transactions.ts'
import { Status, type Tone } from '../../components/badge.tsx'
import { Segmented } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { useList } from '../../data/use-list.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatDuration, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'

const STATES: Readonly<Record<string, { readonly label: string; readonly tone: Tone }>> = {
  Empty: { label: 'Idle', tone: 'neutral' },
  Ongoing: { label: 'Open', tone: 'info' },
  PrepareCommit: { label: 'Committing', tone: 'info' },
  PrepareAbort: { label: 'Aborting', tone: 'warn' },
  CompleteCommit: { label: 'Committed', tone: 'ok' },
  CompleteAbort: { label: 'Aborted', tone: 'warn' }
}

export function transactionState(state: string): { readonly label: string; readonly tone: Tone } {
  return STATES[state] ?? { label: state, tone: 'neutral' }
}

const COLUMNS: readonly Column<TransactionRow>[] = [
  {
    header: 'Transactional id',
    sort: 'id',
    cell: ({ transactionalId }) => <a href={paths.transaction(transactionalId)}>{transactionalId}</a>
  },
  {
    header: 'Latest transaction',
    sort: 'state',
    cell: ({ state }) => (
      <Status tone={transactionState(state).tone} title={state}>
        {transactionState(state).label}
      </Status>
    )
  },
  { header: 'Producer id', sort: 'producer', numeric: true, secondary: true, cell: ({ producerId }) => producerId },
  { header: 'Open for', sort: 'age', numeric: true, cell: ({ openMs }) => formatDuration(openMs) }
]

export function TransactionsPage() {
  const [{ open = '' }] = useUrlState()
  const list = useList<TransactionList>('/transactions', { open }, { sort: '-age' })
  const { data } = list
  const options = [
    { value: '', label: data ? `All ${formatNumber(data.ids)}` : 'All' },
    { value: 'true', label: data ? `Open ${formatNumber(data.open)}` : 'Open' }
  ]
  return (
    <Page
      title="Transactions"
      description="An open transaction holds back the read_committed consumers of its partitions."
    >
      <Card flush>
        <ListTable
          list={list}
          label="Transactions"
          search="Filter by id"
          toolbar={
            <Segmented label="State" value={open} options={options} onChange={(to) => list.setFilter({ open: to })} />
          }
          columns={COLUMNS}
          rowKey={({ transactionalId }) => transactionalId}
          empty={
            open === '' ? (
              <Empty icon="transaction" title="No transactional producers">
                A producer appears here when it first uses a transactional id. You see only ids that you may describe.
              </Empty>
            ) : (
              <Empty icon="ok" tone="ok" title="No transaction is open" />
            )
          }
        />
      </Card>
    </Page>
  )
}
