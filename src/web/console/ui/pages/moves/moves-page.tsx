// The page for partition moves: those in progress, with their stalls and cancellation, and the balance plan.

import { useState } from 'preact/hooks'

import type { CancelRequest, CancelResult, MoveList, PartitionMove } from '../../../api/moves.ts'
import { Meter, Status } from '../../components/badge.tsx'
import { Button, LinkButton } from '../../components/button.tsx'
import { ConfirmDialog } from '../../components/dialog.tsx'
import { Card, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Empty, Notice } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList } from '../../data/use-list.ts'
import { formatBytes, formatCount, formatDuration, formatNumber, formatSentence, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { BalanceTab } from './balance-tab.tsx'
import { PartitionLink, ReplicaChange } from './replica-change.tsx'

const TABS = [
  { id: '', label: 'In progress', href: paths.moves },
  { id: 'balance', label: 'Balance plan', href: `${paths.moves}/balance` }
]

export function MovesPage({ tab = '' }: { readonly tab?: string }) {
  return (
    <Page title="Moves" description="A move copies a partition to other brokers while it stays available.">
      <Tabs label="Moves" tabs={TABS} current={tab} />
      {tab === 'balance' ? <BalanceTab /> : <ProgressTab />}
    </Page>
  )
}

const COLUMNS: readonly Column<PartitionMove>[] = [
  { header: 'Partition', sort: 'partition', cell: (move) => <PartitionLink {...move} /> },
  {
    header: 'Replicas',
    secondary: true,
    cell: ({ adding, removing, replicas }) => (
      <ReplicaChange
        before={replicas.filter((id) => !adding.includes(id))}
        after={replicas.filter((id) => !removing.includes(id))}
      />
    )
  },
  {
    header: 'State',
    sort: 'state',
    cell: ({ queued, stall }) => (
      <Status tone={stall ? 'warn' : queued ? 'neutral' : 'info'} title={stall?.message}>
        {stall ? 'Stalled' : queued ? 'Queued' : 'Copying'}
      </Status>
    )
  },
  { header: 'Remaining', sort: 'remaining', numeric: true, cell: remainingCell },
  {
    header: 'Rate',
    numeric: true,
    secondary: true,
    cell: ({ progress, queued }) => (progress && !queued ? `${formatBytes(progress.bytesPerSecond)}/s` : NO_VALUE)
  },
  { header: 'Time left', numeric: true, secondary: true, cell: ({ progress }) => formatDuration(progress?.etaMs) }
]

function remainingCell({ progress, stall }: PartitionMove) {
  if (progress === undefined) return NO_VALUE
  const { remainingBytes, totalBytes } = progress
  return (
    <span class="with-meter" title={`of ${formatBytes(totalBytes)}`}>
      {formatBytes(remainingBytes)}
      <Meter value={totalBytes - remainingBytes} max={totalBytes} label="Copied" tone={stall ? 'warn' : 'info'} />
    </span>
  )
}

function ProgressTab() {
  const list = useList<MoveList>('/moves', {}, { sort: 'state', intervalMs: 2000 })
  const [canceling, setCanceling] = useState<CancelRequest>()
  const { stalls = [], summary } = list.data ?? {}
  const count = summary === undefined ? 0 : summary.running + summary.queued
  const cancelColumn: Column<PartitionMove> = {
    header: 'Actions',
    actions: true,
    cell: ({ partition, topic }) => (
      <Button
        variant="ghost"
        small
        writes
        needs="alterCluster"
        icon="close"
        label={`Cancel the move of ${topic}:${partition}`}
        onClick={() => setCanceling({ topic, partition })}
      />
    )
  }
  const toolbar = (
    <>
      <span class="spacer" />
      <Button writes needs="alterCluster" onClick={() => setCanceling({ all: true })}>
        Cancel all
      </Button>
    </>
  )
  return (
    <>
      {summary && count > 0 && (
        <Stats>
          <Stat
            label="Running"
            value={formatNumber(summary.running)}
            detail={`${formatNumber(summary.queued)} queued`}
          />
          <Stat label="Stalled" value={formatNumber(summary.stalled)} tone={summary.stalled > 0 ? 'warn' : undefined} />
          <Stat
            label="Left to copy"
            value={formatBytes(summary.remainingBytes)}
            detail={`of ${formatBytes(summary.totalBytes)}`}
          />
          <Stat
            label="Rate"
            value={`${formatBytes(summary.bytesPerSecond)}/s`}
            detail={`producers add ${formatBytes(summary.inflowBytesPerSecond)}/s`}
          />
          <Stat label="Time left" value={formatDuration(summary.etaMs)} />
        </Stats>
      )}
      {stalls.map(({ message, moves, reason }) => (
        <Notice key={reason} tone="warn" title={`${formatCount(moves, 'move is', 'moves are')} stalled.`}>
          {formatSentence(message)}
        </Notice>
      ))}
      <Card flush>
        <ListTable
          list={list}
          label="Moves"
          {...((count > 0 || list.q !== '') && { search: 'Filter by topic', toolbar })}
          columns={[...COLUMNS, cancelColumn]}
          rowKey={({ partition, topic }) => `${topic}:${partition}`}
          empty={
            <Empty
              icon="move"
              title="No partition is being moved"
              action={<LinkButton href={`${paths.moves}/balance`}>Check the balance</LinkButton>}
            >
              Moves appear here when you balance the cluster, decommission a broker or change a replication factor.
            </Empty>
          }
        />
      </Card>
      {canceling && <CancelDialog request={canceling} count={count} onClose={() => setCanceling(undefined)} />}
    </>
  )
}

function CancelDialog(props: {
  readonly request: CancelRequest
  readonly count: number
  readonly onClose: () => void
}) {
  const { count, onClose, request } = props
  const cancel = async () => {
    const { canceled } = await api.post<CancelResult>('/moves/cancel', request)
    showToast(canceled === 0 ? 'Nothing was left to cancel' : `Canceled ${formatCount(canceled, 'move')}`)
  }
  const isAll = 'all' in request
  return (
    <ConfirmDialog
      title={isAll ? 'Cancel all moves?' : `Cancel the move of ${request.topic}:${request.partition}?`}
      submitLabel={isAll ? `Stop ${formatCount(count, 'move')}` : 'Stop the move'}
      onSubmit={cancel}
      onClose={onClose}
    >
      <p>{isAll ? 'Each' : 'The'} partition keeps its original replicas, and the data copied so far is discarded.</p>
    </ConfirmDialog>
  )
}
