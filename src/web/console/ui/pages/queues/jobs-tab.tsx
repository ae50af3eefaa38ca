// The Jobs tab of a queue: one list for each state, with buttons that retry or cancel a job.

import './jobs.css'

import { useState } from 'preact/hooks'

import {
  canRetryJob,
  countJobs,
  isJobState,
  JOB_STATES,
  jobName,
  parseJobName,
  type JobState
} from '../../../../../lib/base/job-state.ts'
import type { JobPosition, JobRow, JobRows, QueueOverview } from '../../../api/queues.ts'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog } from '../../components/dialog.tsx'
import { SearchBox } from '../../components/form.tsx'
import { Card, Tabs } from '../../components/page.tsx'
import { Empty, ErrorNotice, Loaded, Notice } from '../../components/states.tsx'
import { Table, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useAction } from '../../data/use-action.ts'
import { useQuery } from '../../data/use-query.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatCount } from '../../format.ts'
import { paths, withQuery } from '../../paths.ts'
import { jobColumns, JobDetail, positionOf } from './job-parts.tsx'
import { STATES } from './job-states.ts'

const POLL_MS = 3000

export function JobsTab({ queue }: { readonly queue: QueueOverview }) {
  const [{ state: chosen = '' }] = useUrlState()
  const [initial] = useState(() => JOB_STATES.find((one) => countJobs(queue, one) > 0) ?? 'running')
  const state = isJobState(chosen) ? chosen : initial
  const tabs = JOB_STATES.map((id) => ({
    ...STATES[id],
    id,
    count: countJobs(queue, id),
    href: withQuery(paths.queue(queue.group), { state: id })
  }))
  return (
    <Card flush>
      <div class="jobs">
        <Tabs label="Job states" current={state} tabs={tabs} />
        <JobList key={`${state} ${queue.group}`} id={queue.group} state={state} />
      </div>
    </Card>
  )
}

function JobList({ id, state }: { readonly id: string; readonly state: JobState }) {
  // The start of each page after the first, up to the current one.
  const [starts, setStarts] = useState<readonly JobPosition[]>([])
  const [open, setOpen] = useState<string>()
  const [canceling, setCanceling] = useState<JobRow>()
  const query = useQuery<JobRows>('/queue/jobs', { id, state, decode: true, ...starts.at(-1) }, { intervalMs: POLL_MS })
  const retry = useAction(async (job: JobRow) => {
    await api.post('/queue/job/retry', { id, ...positionOf(job) })
    showToast(`Job ${jobName(job)} is due now`)
  })
  const columns: readonly Column<JobRow>[] = [
    {
      header: 'Job',
      cell: (job) => {
        const isOpen = open === jobName(job)
        return (
          <Button
            variant="ghost"
            small
            icon="right"
            expanded={isOpen}
            onClick={() => setOpen(isOpen ? undefined : jobName(job))}
          >
            {jobName(job)}
          </Button>
        )
      }
    },
    ...jobColumns(state),
    {
      header: 'Actions',
      actions: true,
      cell: (job) => (
        <div class="row">
          {canRetryJob(state) && (
            <Button small writes needs="alterJob" disabled={retry.pending} onClick={() => retry.run(job)}>
              {state === 'dead' ? 'Retry' : 'Run now'}
            </Button>
          )}
          <Button
            small
            icon="trash"
            label="Cancel job"
            writes
            needs="alterJob"
            disabled={job.canceled}
            onClick={() => setCanceling(job)}
          />
        </div>
      )
    }
  ]
  const { next, unavailable = [] } = query.data ?? {}
  const isPaged = next !== undefined || starts.length > 0
  const empty = (
    <Empty icon="queue" title={`No ${state} jobs${isPaged || unavailable.length > 0 ? ' on this page' : ''}`}>
      {STATES[state].meaning}
    </Empty>
  )
  return (
    <div aria-busy={query.loading}>
      <ErrorNotice error={retry.error} />
      {unavailable.length > 0 && (
        <Notice tone="warn" title={`The jobs of ${formatCount(unavailable.length, 'partition')} are missing.`}>
          {unavailable.slice(0, 3).join(', ')}
        </Notice>
      )}
      <Loaded query={query}>
        {({ items }) => (
          <Table
            label={`${STATES[state].label} jobs`}
            columns={columns}
            rows={items}
            rowKey={jobName}
            detail={(job) => open === jobName(job) && <JobDetail id={id} job={job} />}
            empty={empty}
          />
        )}
      </Loaded>
      {isPaged && <JobPager starts={starts} next={query.loading ? undefined : next} onChange={setStarts} />}
      {canceling && <CancelDialog id={id} job={canceling} onClose={() => setCanceling(undefined)} />}
    </div>
  )
}

function JobPager(props: {
  readonly starts: readonly JobPosition[]
  readonly next: JobPosition | undefined
  readonly onChange: (starts: readonly JobPosition[]) => void
}) {
  const { next, onChange, starts } = props
  const [text, setText] = useState('')
  const goTo = (typed: string) => {
    const job = parseJobName(typed.trim())
    setText(typed)
    if (job !== undefined || typed === '') onChange(job ? [job] : [])
  }
  return (
    <nav class="pager" aria-label="Pages of jobs">
      <SearchBox label="Go to topic:partition:offset" value={text} onChange={goTo} />
      <span aria-live="polite">Page {starts.length + 1}</span>
      <Button
        small
        icon="left"
        label="Previous page"
        disabled={starts.length === 0}
        onClick={() => onChange(starts.slice(0, -1))}
      />
      <Button small icon="right" label="Next page" disabled={!next} onClick={() => onChange([...starts, next!])} />
    </nav>
  )
}

function CancelDialog({
  id,
  job,
  onClose
}: {
  readonly id: string
  readonly job: JobRow
  readonly onClose: () => void
}) {
  const cancel = async () => {
    await api.delete('/queue/job', { id, ...positionOf(job) })
    showToast(`Canceled job ${jobName(job)}`)
  }
  return (
    <ConfirmDialog title="Cancel this job?" submitLabel="Remove job" onSubmit={cancel} onClose={onClose}>
      <p>
        This permanently removes <strong>{jobName(job)}</strong> from the queue, but not from its topic. If the job is
        running, its worker is told to stop.
      </p>
    </ConfirmDialog>
  )
}
