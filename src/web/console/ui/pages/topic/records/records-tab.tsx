// The Records tab of a topic: browsing, search, live tail, download and produce.

import './records.css'

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'

import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/page.tsx'
import { Empty, ErrorNotice, Failure, Loading, Notice } from '../../../components/states.tsx'
import { useStore } from '../../../data/store.ts'
import { useUrlState } from '../../../data/use-url-state.ts'
import { formatCount } from '../../../format.ts'
import { DownloadDialog } from './download-dialog.tsx'
import { EMPTY_DRAFT, ProduceDialog } from './produce-dialog.tsx'
import { FilterControls, PositionControls } from './record-controls.tsx'
import { RecordLoader, type LoaderState } from './record-loader.ts'
import { LiveStatus, RecordPager, SearchStatus, SearchWarnings } from './record-status.tsx'
import { RecordTable } from './record-table.tsx'
import { viewOf, type RecordView } from './record-view.ts'

const NAMED_PARTITIONS_MAX = 10

interface ResultProps {
  readonly view: RecordView
  readonly loader: RecordLoader
  readonly state: LoaderState
}

function NoRecords({ view, state }: ResultProps) {
  const { hasFilter, selection, start } = view
  if (start === 'live' && state.response !== undefined) {
    return (
      <Empty title={hasFilter ? 'Waiting for matching records' : 'Waiting for records'}>
        New records appear here as they are written.
      </Empty>
    )
  }
  if (state.phase === 'running') return <Loading rows={8} />
  if (state.phase !== 'done') return <Empty icon="search" title="Nothing found so far" />
  if (state.position > 0) return <Empty title="No more records" />
  const hidden = selection.isolation === undefined && ' “Read committed” hides open and aborted transactions.'
  if (hasFilter) {
    return (
      <Empty icon="search" title="No matches">
        No record in the selected range matches every filter.{hidden}
      </Empty>
    )
  }
  return (
    <Empty title="No records">
      {start === 'offset' || start === 'time'
        ? `There is no record at or after this ${start}.`
        : 'Nothing has been written yet, or retention has deleted it.'}
      {hidden}
    </Empty>
  )
}

function Results(props: ResultProps) {
  const { loader, state, view } = props
  const { error, phase, records, response } = state
  const failure = phase === 'failed' ? error : undefined
  const restart = () => loader.restart()
  if (failure?.code === 'UNKNOWN_TOPIC_ID') {
    return (
      <Empty
        icon="warn"
        tone="warn"
        title="This topic was deleted and re-created"
        action={<Button onClick={restart}>Show the new topic</Button>}
      >
        The records that were listed here no longer exist.
      </Empty>
    )
  }
  if (failure?.status === 400) return <ErrorNotice error={failure} />
  if (failure && (response === undefined || failure.status === 403 || failure.status === 404)) {
    return <Failure error={failure} onRetry={restart} />
  }
  const isLive = view.start === 'live'
  const unavailable = response?.unavailablePartitions ?? []
  return (
    <>
      {isLive ? <LiveStatus {...props} /> : <SearchStatus {...props} />}
      <ErrorNotice error={failure} />
      <SearchWarnings warnings={state.warnings} />
      {unavailable.length > 0 && (
        <Notice
          tone="warn"
          title={`Records may be missing from ${formatCount(unavailable.length, 'partition')} without a leader:`}
        >
          {unavailable.slice(0, NAMED_PARTITIONS_MAX).join(', ')}
          {unavailable.length > NAMED_PARTITIONS_MAX && ' and others'}
        </Notice>
      )}
      {response === undefined || records.length === 0 ? (
        <NoRecords {...props} />
      ) : (
        // The tail pauses when a record is opened, because new records would push it off the screen.
        <RecordTable
          view={view}
          topicId={response.topicId}
          records={records}
          onExpand={() => isLive && loader.stop()}
        />
      )}
      {!isLive && <RecordPager {...props} />}
    </>
  )
}

export function RecordsTab({ topic }: { readonly topic: string }) {
  const view = viewOf(topic, useUrlState()[0])
  const viewKey = JSON.stringify(view)
  const loader = useMemo(() => new RecordLoader(view), [viewKey])
  useLayoutEffect(() => {
    loader.run()
    return () => loader.stop()
  }, [loader])
  const state = useStore(loader.state)
  const { records, response } = state
  const [dialog, setDialog] = useState<'produce' | 'download'>()
  const [draft, setDraft] = useState(EMPTY_DRAFT)
  // The count is kept while another view loads, so that the partition menu does not lose its options.
  const partitionCount = useRef(0)
  partitionCount.current = response?.partitionCount ?? partitionCount.current
  const isLive = view.start === 'live'
  const close = () => setDialog(undefined)
  return (
    <Card flush>
      <PositionControls
        view={view}
        partitionCount={Math.max(partitionCount.current, Math.min((view.selection.partition ?? -1) + 1, 10_000))}
      >
        {!isLive && <Button icon="refresh" label="Reload" onClick={() => loader.restart()} />}
        <Button icon="download" disabled={response === undefined} onClick={() => setDialog('download')}>
          Download
        </Button>
        <Button variant="primary" icon="plus" writes needs="produce" onClick={() => setDialog('produce')}>
          Produce
        </Button>
      </PositionControls>
      <FilterControls view={view} onRepeat={() => loader.restart()} />
      <Results key={viewKey} view={view} loader={loader} state={state} />
      {dialog === 'download' && response && (
        <DownloadDialog
          view={view}
          topicId={response.topicId}
          records={records}
          warnings={state.warnings}
          hasSkipped={state.skippedOffsets > 0}
          onClose={close}
        />
      )}
      {dialog === 'produce' && (
        <ProduceDialog
          topic={topic}
          partitionCount={partitionCount.current}
          hasSchema={records.some(({ key, value }) => [key, value].some((part) => part?.decoded?.status === 'decoded'))}
          initial={draft}
          onClose={close}
          onProduced={(sent) => {
            setDraft(sent)
            if (!isLive) loader.restart()
          }}
        />
      )}
    </Card>
  )
}
