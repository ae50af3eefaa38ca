// Lists the unacknowledged losses of committed records, with the action to acknowledge each.

import { useState } from 'preact/hooks'

import { STATE_LOSS_WARNING } from '../../../../../lib/base/loss-text.ts'
import type { AcknowledgeRequest, DataLoss } from '../../../api/losses.ts'
import type { Page } from '../../../api/responses.ts'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog } from '../../components/dialog.tsx'
import { Card } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { Pager, Table, type Column } from '../../components/table.tsx'
import { api } from '../../data/api.ts'
import { useList } from '../../data/use-list.ts'
import { formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'

const formatOffset = (offset: number) => (offset < 0 ? 'Unknown' : formatNumber(offset))

const COLUMNS: readonly Column<DataLoss>[] = [
  {
    header: 'Partition',
    wide: true,
    cell: ({ topic, partition }) =>
      partition < 0 ? (
        'Further deleted topics'
      ) : (
        <a href={paths.topic(topic, '', { q: partition })}>{`${topic}:${partition}`}</a>
      )
  },
  { header: 'From offset', numeric: true, cell: ({ fromOffset }) => formatOffset(fromOffset) },
  { header: 'To offset', numeric: true, cell: ({ toOffset }) => formatOffset(toOffset - 1) },
  { header: 'Cause', secondary: true, cell: ({ cause, detail }) => (detail ?? cause).replaceAll('-', ' ') }
]

export function LossCard() {
  const list = useList<Page<DataLoss>>('/losses', {}, { limit: 10, intervalMs: 2000 })
  const [selected, setSelected] = useState<DataLoss>()
  const actions: Column<DataLoss> = {
    header: 'Actions',
    actions: true,
    cell: (loss) => (
      <Button small writes needs="alterCluster" onClick={() => setSelected(loss)}>
        Acknowledge
      </Button>
    )
  }
  return (
    <Card flush title="Lost records">
      <Loaded query={list}>
        {({ items }) => (
          <Table
            label="Losses"
            columns={[...COLUMNS, actions]}
            rows={items}
            rowKey={({ topicId, partition, leaderEpoch }) => `${topicId} ${partition} ${leaderEpoch}`}
            empty={<Empty icon="lock" title="No losses in the topics that you may describe" />}
          />
        )}
      </Loaded>
      <Pager list={list} label="Losses" />
      {selected && <AcknowledgeDialog loss={selected} onClose={() => setSelected(undefined)} />}
    </Card>
  )
}

function AcknowledgeDialog({ loss, onClose }: { readonly loss: DataLoss; readonly onClose: () => void }) {
  const { topic, partition, leaderEpoch } = loss
  const acknowledge = async () => {
    await api.post('/losses/acknowledge', { topic, partition, leaderEpoch } satisfies AcknowledgeRequest)
  }
  return (
    <ConfirmDialog
      title={`Acknowledge the loss in ${topic}:${partition}?`}
      submitLabel="Acknowledge"
      onSubmit={acknowledge}
      onClose={onClose}
    >
      <p>
        The loss then no longer makes the cluster unhealthy, and stays in the history. No records are restored.
        {loss.detail === undefined &&
          ' If you need them, export them from the quarantine of the brokers before it expires.'}
      </p>
      {topic === '__consumer_offsets' && <p>{STATE_LOSS_WARNING} Start the workers of every queue first.</p>}
    </ConfirmDialog>
  )
}
