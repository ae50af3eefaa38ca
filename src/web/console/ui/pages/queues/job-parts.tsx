// The columns of a list of jobs, and the expanded view of one job.

import type { JobState } from '../../../../../lib/base/job-state.ts'
import { printable, printableLines } from '../../../../../lib/base/printable.ts'
import type { JobPosition, JobRow } from '../../../api/queues.ts'
import { Badge } from '../../components/badge.tsx'
import { Facts } from '../../components/page.tsx'
import { ErrorNotice } from '../../components/states.tsx'
import type { Column } from '../../components/table.tsx'
import { useQuery } from '../../data/use-query.ts'
import { formatAgo, formatDuration, formatSentence, formatTime, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { ContentView, DecodeBadge, HeaderList, Preview } from '../topic/records/content-view.tsx'

type TimeOf = (job: JobRow) => number | undefined

const addedAt: TimeOf = ({ content }) => (content && content.timestamp >= 0 ? content.timestamp : undefined)
const TIMES: Readonly<Record<JobState, readonly [string, TimeOf]>> = {
  running: ['Started', ({ since }) => since],
  ready: ['Added', addedAt],
  scheduled: ['Due', ({ dueAt }) => dueAt],
  retrying: ['Next attempt', ({ dueAt }) => dueAt],
  blocked: ['Added', addedAt],
  dead: ['Dead since', ({ since }) => since]
}

export function positionOf({ offset, partition, topic }: JobPosition) {
  return { topic, partition, offset }
}

export function jobColumns(state: JobState): readonly Column<JobRow>[] {
  const [header, timeOf] = TIMES[state]
  return [
    { header: 'Payload', cell: (job) => <Summary job={job} /> },
    { header: 'Attempts', numeric: true, secondary: true, cell: ({ attempts }) => attempts },
    {
      header: 'Worker',
      secondary: true,
      cell: (job) => <div class="truncate job-worker">{workerOf(job) ?? NO_VALUE}</div>
    },
    { header, secondary: true, cell: (job) => <RelativeTime timeMs={timeOf(job)} /> }
  ]
}

function workerOf({ memberId, worker = memberId }: JobRow): string | undefined {
  return worker && printable(worker)
}

function RelativeTime({ timeMs }: { readonly timeMs: number | undefined }) {
  if (timeMs === undefined) return <>{NO_VALUE}</>
  const leftMs = timeMs - Date.now()
  return <span title={formatTime(timeMs)}>{leftMs >= 1000 ? `in ${formatDuration(leftMs)}` : formatAgo(timeMs)}</span>
}

function Summary({ job: { canceled, content, contentError = '', lastError } }: { readonly job: JobRow }) {
  return (
    <>
      <div class="record-line">
        {canceled && (
          <Badge tone="warn" title="The worker has not stopped this job yet">
            canceled
          </Badge>
        )}
        {content && <DecodeBadge record={content} />}
        {content?.key && (
          <span class="truncate mono muted job-key" title="Key">
            <Preview bytes={content.key} />
          </span>
        )}
        {content ? (
          <span class="truncate mono">
            <Preview bytes={content.value} />
          </span>
        ) : (
          <span class="truncate record-absent">{formatSentence(contentError)}</span>
        )}
      </div>
      {lastError && <div class="truncate job-error tone-danger">{printable(lastError.split('\n')[0]!)}</div>}
    </>
  )
}

export function JobDetail({ id, job }: { readonly id: string; readonly job: JobRow }) {
  const { contentError, lastError, offset, partition, topic } = job
  const path = job.content?.truncated ? '/queue/job' : undefined
  const longer = useQuery<JobRow>(path, { id, decode: true, ...positionOf(job) }, { intervalMs: 0 })
  const content = longer.data?.content ?? job.content
  const time = (ms: number | undefined) => (ms === undefined ? undefined : formatTime(ms, { millis: true }))
  return (
    <div class="record-detail">
      <div class="stack">
        <ErrorNotice error={longer.error} />
        {lastError && (
          <div class="record-content">
            <strong>Last error</strong>
            <pre class="job-error tone-danger" role="group" aria-label="Last error" tabIndex={0}>
              {printableLines(lastError)}
            </pre>
          </div>
        )}
        {contentError && <p class="muted">{formatSentence(contentError)}</p>}
        {content?.value && <ContentView label="Value" bytes={content.value} />}
        {content?.key && <ContentView label="Key" bytes={content.key} />}
      </div>
      <div class="stack">
        <Facts
          facts={[
            ['Added', time(addedAt(job))],
            ['Due', time(job.dueAt)],
            [job.state === 'dead' ? 'Dead since' : 'Started', time(job.since)],
            ['Attempts', job.attempts],
            ['Worker', workerOf(job)],
            ['Member id', job.memberId && printable(job.memberId)]
          ]}
        />
        {content && content.headers.length > 0 && (
          <div class="record-content">
            <strong>Headers</strong>
            <HeaderList headers={content.headers} />
          </div>
        )}
        {content?.headersTruncated && <p class="muted">Some headers are omitted.</p>}
        {content && (
          <a href={paths.topic(topic, 'records', { from: 'offset', partition, offset })}>Show in the topic</a>
        )}
      </div>
    </div>
  )
}
