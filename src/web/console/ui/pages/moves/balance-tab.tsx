// The balance plan: its effect on each broker, its moves, and the action that executes it.

import { useLocation } from 'preact-iso/router'
import { useState } from 'preact/hooks'

import type { BalancePlan, BrokerShare, PlannedBroker, PlannedMove } from '../../../api/moves.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/dialog.tsx'
import { Card, Stat, Stats } from '../../components/page.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { ListTable, Table, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList } from '../../data/use-list.ts'
import { useQuery } from '../../data/use-query.ts'
import { formatBytes, formatCount, formatDuration, formatNumber, formatSentence, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { PartitionLink, ReplicaChange } from './replica-change.tsx'

function shareColumn(
  header: string,
  field: keyof BrokerShare,
  format: (value: number) => string
): Column<PlannedBroker> {
  return {
    header,
    numeric: true,
    cell: ({ after, before }) => {
      const from = format(before[field])
      const to = format(after[field])
      if (from === to) return from
      return (
        <>
          <span class="muted">{from} →</span> <strong>{to}</strong>
        </>
      )
    }
  }
}

const BROKER_COLUMNS: readonly Column<PlannedBroker>[] = [
  { header: 'Broker', cell: ({ id }) => <a href={paths.broker(id)}>Broker {id}</a> },
  { header: 'Rack', secondary: true, cell: ({ rack }) => <span class="muted">{rack || NO_VALUE}</span> },
  shareColumn('Replicas', 'replicas', formatNumber),
  shareColumn('Leaders', 'leaders', formatNumber),
  { ...shareColumn('Size', 'sizeBytes', formatBytes), secondary: true },
  { ...shareColumn('Leader traffic', 'leaderBytesPerSecond', (rate) => `${formatBytes(rate)}/s`), secondary: true }
]

const MOVE_COLUMNS: readonly Column<PlannedMove>[] = [
  { header: 'Partition', sort: 'partition', cell: (move) => <PartitionLink {...move} /> },
  { header: 'Replicas', cell: (move) => <ReplicaChange {...move} /> },
  {
    header: 'Change',
    secondary: true,
    cell: ({ after, before }) => (
      <span class="muted">{after.every((id) => before.includes(id)) ? 'Preferred leader only' : 'Copies data'}</span>
    )
  },
  { header: 'Size', sort: 'size', numeric: true, cell: ({ sizeBytes }) => formatBytes(sizeBytes) }
]

export function BalanceTab() {
  // Planning keeps the controller busy, so the plan is not polled.
  const list = useList<BalancePlan>('/balance', {}, { sort: 'partition', intervalMs: 0 })
  const [isConfirming, setConfirming] = useState(false)
  return (
    <Loaded query={list}>
      {(plan) => (
        <>
          <Verdict plan={plan} />
          <Card
            flush
            title="Brokers"
            description={plan.moveCount > 0 && 'Before and after the plan. Nothing changes until you execute it.'}
            actions={
              <>
                <Button icon="refresh" onClick={list.refresh}>
                  Plan again
                </Button>
                {plan.moveCount > 0 && (
                  <Button variant="primary" icon="play" writes needs="alterCluster" onClick={() => setConfirming(true)}>
                    Execute
                  </Button>
                )}
              </>
            }
          >
            <Table label="Brokers" columns={BROKER_COLUMNS} rows={plan.brokers} rowKey={({ id }) => id} />
          </Card>
          {plan.moveCount > 0 && (
            <Card flush title="Planned moves">
              <ListTable
                list={list}
                label="Planned moves"
                search="Filter by topic"
                columns={MOVE_COLUMNS}
                rowKey={({ partition, topic }) => `${topic}:${partition}`}
              />
            </Card>
          )}
          {isConfirming && <ExecuteDialog shown={plan} onClose={() => setConfirming(false)} />}
        </>
      )}
    </Loaded>
  )
}

function Verdict({ plan }: { readonly plan: BalancePlan }) {
  const { copyBytes, durationMs, imbalance, moveCount, pendingMoves, skippedPartitions, warnings } = plan
  return (
    <>
      {moveCount === 0 ? (
        <Notice tone={skippedPartitions > 0 ? 'info' : 'ok'} title="No moves are needed.">
          {skippedPartitions > 0
            ? `The plan leaves out ${formatCount(skippedPartitions, 'partition')}.`
            : 'The cluster is balanced.'}
        </Notice>
      ) : (
        <>
          <Notice title={imbalance === '' ? 'The plan makes only small improvements.' : 'The cluster is unbalanced.'}>
            {imbalance !== '' && formatSentence(imbalance)}
          </Notice>
          <Stats>
            <Stat label="Partitions to change" value={formatNumber(moveCount)} />
            <Stat label="Data to copy" value={formatBytes(copyBytes)} />
            <Stat label="Estimated duration" value={durationMs < 0 ? 'Unknown' : formatDuration(durationMs)} />
          </Stats>
        </>
      )}
      {pendingMoves > 0 && (
        <Notice>The plan counts {formatCount(pendingMoves, 'move')} in progress as finished.</Notice>
      )}
      {warnings.length > 0 && (
        <Notice tone="warn">
          {warnings.map((warning) => (
            <p key={warning}>{formatSentence(warning)}</p>
          ))}
        </Notice>
      )}
    </>
  )
}

function ExecuteDialog({ onClose, shown }: { readonly shown: BalancePlan; readonly onClose: () => void }) {
  const { route } = useLocation()
  // The plan on the page is as old as the page.
  const current = useQuery<BalancePlan>('/balance', { limit: 1 }, { intervalMs: 0 })
  const execute = async () => {
    const { moveCount } = await api.post<BalancePlan>('/balance')
    showToast(`Queued ${formatCount(moveCount, 'move')}`)
    route(paths.moves)
  }
  return (
    <FormDialog
      title="Balance the cluster?"
      submitLabel="Start the moves"
      disabled={!current.data?.moveCount}
      onSubmit={execute}
      onClose={onClose}
    >
      <Loaded query={current} rows={2}>
        {({ copyBytes, moveCount }) => (
          <>
            {moveCount !== shown.moveCount && (
              <Notice tone="warn" title="The plan has changed.">
                The one on the page has {formatCount(shown.moveCount, 'move')}.
              </Notice>
            )}
            <p>
              This queues about {formatCount(moveCount, 'move')} with {formatBytes(copyBytes)} to copy. Partitions stay
              available, and you can cancel the moves at any time.
            </p>
          </>
        )}
      </Loaded>
      <p class="muted">The cluster plans again from its current state, so the moves may differ from this preview.</p>
    </FormDialog>
  )
}
