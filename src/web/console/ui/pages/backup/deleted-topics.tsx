// Lists the deleted topics, and undeletes or purges them.

import { useState } from 'preact/hooks'

import { JOBS_OF_DELETED_TOPIC } from '../../../../../lib/base/job-count-text.ts'
import type { DeletedTopicListing } from '../../../api/backup.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { JobsNotice } from '../../components/jobs-notice.tsx'
import { Card } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Ago } from '../../components/text.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatCount, formatNumber, formatTime } from '../../format.ts'

const COLUMNS: readonly Column<DeletedTopicListing>[] = [
  {
    header: 'Name',
    wide: true,
    cell: ({ lostPartitions: { length }, name }) => (
      <>
        {name} {length > 0 && <Badge tone="danger">{formatCount(length, 'partition')} lost</Badge>}
      </>
    )
  },
  { header: 'Partitions', numeric: true, secondary: true, cell: ({ partitions }) => formatNumber(partitions) },
  { header: 'Deleted', cell: ({ deletedAtMs }) => <Ago timeMs={deletedAtMs} /> },
  {
    header: 'Kept until',
    secondary: true,
    cell: ({ expiresAtMs }) => (expiresAtMs === undefined ? 'purged' : formatTime(expiresAtMs))
  }
]

interface Choice {
  readonly action: 'undelete' | 'purge'
  readonly topic: DeletedTopicListing
}

export function DeletedTopics() {
  const list = useList<ListPage<DeletedTopicListing>>('/deleted-topics', {})
  const [choice, setChoice] = useState<Choice>()
  const actions = (topic: DeletedTopicListing) => (
    <span class="nowrap">
      <Button small writes onClick={() => setChoice({ action: 'undelete', topic })}>
        Undelete
      </Button>{' '}
      <Button small writes onClick={() => setChoice({ action: 'purge', topic })}>
        Purge
      </Button>
    </span>
  )
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Deleted topics"
        search="Filter by name"
        columns={[...COLUMNS, { header: 'Actions', cell: actions }]}
        rowKey={({ topicId }) => topicId}
        empty={
          <Empty icon="trash" title="No deleted topics">
            A deleted topic stays here for <code>delete.topic.grace.ms</code>.
          </Empty>
        }
      />
      {choice && <ActionDialog {...choice} onClose={() => setChoice(undefined)} />}
    </Card>
  )
}

function ActionDialog({ action, onClose, topic: { name, topicId } }: Choice & { readonly onClose: () => void }) {
  const submit = async () => {
    await api.post(`/deleted-topics/${action}`, { name, topicId })
    showToast(`${action === 'purge' ? 'Purged' : 'Undeleted'} topic ${name}`)
  }
  return action === 'purge' ? (
    <ConfirmDialog
      title="Purge this topic?"
      submitLabel="Purge topic"
      typeToConfirm={name}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>
        This erases the records of <strong>{name}</strong> from the brokers. It cannot be undone.
      </p>
      <JobsNotice jobs={JOBS_OF_DELETED_TOPIC} />
    </ConfirmDialog>
  ) : (
    <FormDialog title="Undelete this topic?" submitLabel="Undelete topic" onSubmit={submit} onClose={onClose}>
      <p>
        This brings back <strong>{name}</strong> with its records, settings and group offsets.
      </p>
    </FormDialog>
  )
}
