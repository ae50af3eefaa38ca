// The dialogs that send a queue's dead letters back, and that delete a queue.

import { useLocation } from 'preact-iso/router'
import { useState } from 'preact/hooks'

import { countUnfinished, releaseText, replayText } from '../../../../../lib/base/job-state.ts'
import type { QueueOverview, RedriveOutcome } from '../../../api/queues.ts'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { TextField } from '../../components/form.tsx'
import { Notice } from '../../components/states.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { formatCount, formatSentence } from '../../format.ts'
import { paths } from '../../paths.ts'

interface Props {
  readonly queue: QueueOverview
  readonly onClose: () => void
}

function outcomeText({ redriven, skipped }: RedriveOutcome): string {
  const lost = skipped > 0 ? `, and skipped ${formatCount(skipped, 'dead job')} without a source record` : ''
  return `Sent back ${formatCount(redriven, 'job')}${lost}`
}

export function RedriveDialog({ queue: { dead, group: id }, onClose }: Props) {
  const [limit, setLimit] = useState('')
  const [partial, setPartial] = useState<RedriveOutcome>()
  const redrive = async () => {
    const outcome = await api.post<RedriveOutcome>('/queue/redrive', { id, ...(limit && { limit: Number(limit) }) })
    const isDone = outcome.remainingOffsets === 0 || outcome.redriven === Number(limit || -1)
    if (isDone) showToast(outcomeText(outcome), outcome.skipped > 0 ? 'warn' : undefined)
    else setPartial(outcome)
    return isDone
  }
  return (
    <FormDialog title="Redrive dead jobs" submitLabel="Send back" onSubmit={redrive} onClose={onClose}>
      <p>
        The workers of <strong>{id}</strong> receive its {formatCount(dead, 'dead job')} again, starting at the first
        attempt. Other readers of the topic see no duplicates.
      </p>
      <TextField
        label="Maximum number of jobs"
        type="number"
        min={1}
        placeholder="All"
        value={limit}
        onChange={setLimit}
      />
      {partial && (
        <Notice tone="warn" title="The redrive is not complete">
          {outcomeText(partial)}. {partial.error && formatSentence(partial.error)} Select “Send back” to continue.
        </Notice>
      )}
    </FormDialog>
  )
}

export function DeleteDialog({ queue, onClose }: Props) {
  const { route } = useLocation()
  const { group: id, workerCount } = queue
  const remove = async () => {
    await api.delete('/queue', { id })
    showToast(`Deleted queue ${id}`)
    route(paths.queues)
  }
  return (
    <ConfirmDialog
      title="Delete this queue?"
      submitLabel="Delete queue"
      typeToConfirm={workerCount === 0 && /^[ -~]{1,100}$/.test(id) ? id : undefined}
      disabled={workerCount > 0}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This permanently deletes <strong>{id}</strong>, which has{' '}
        {formatCount(countUnfinished(queue), 'unfinished job')} and {formatCount(queue.dead, 'dead job')}. Its topics
        and settings are not changed.
      </p>
      {countUnfinished(queue) > 0 && (
        <Notice tone="warn">Without the queue, {releaseText(countUnfinished(queue))}.</Notice>
      )}
      <Notice tone={queue.replayedIfDeleted === 0 ? 'info' : 'warn'}>
        If its workers restart, {replayText(queue.replayedIfDeleted)}.
      </Notice>
      {workerCount > 0 && (
        <Notice tone="warn">The queue has {formatCount(workerCount, 'worker')}. Stop all workers first.</Notice>
      )}
    </ConfirmDialog>
  )
}
