// The line above the records: the progress of a search or the state of a live tail, and the buttons that control them.

import { Meter, Status } from '../../../components/badge.tsx'
import { Button } from '../../../components/button.tsx'
import { Notice } from '../../../components/states.tsx'
import { Prose } from '../../../components/text.tsx'
import { formatBytes, formatCount, formatDuration, formatNumber, formatSentence } from '../../../format.ts'
import { LIVE_RECORDS, SEARCH_BYTES, SEARCH_MS, type LoaderState, type RecordLoader } from './record-loader.ts'
import type { RecordView } from './record-view.ts'

interface Props {
  readonly view: RecordView
  readonly loader: RecordLoader
  readonly state: LoaderState
}

export function LiveStatus({ loader, state }: Props) {
  const { error, phase, skippedOffsets } = state
  const isRunning = phase === 'running'
  return (
    <div class="record-status">
      <span role="status">
        <Status tone={!isRunning ? 'neutral' : error ? 'warn' : 'ok'}>
          {!isRunning ? 'Paused' : error ? 'Retrying' : 'Live'}
        </Status>
      </span>
      <span class="muted record-summary">
        {isRunning && error ? formatSentence(error.message) : `Keeps the latest ${LIVE_RECORDS} records.`}
        {skippedOffsets > 0 && ` Skipped ${formatCount(skippedOffsets, 'offset')} to keep up.`}
      </span>
      <Button small icon={isRunning ? 'pause' : 'play'} onClick={() => (isRunning ? loader.stop() : loader.run())}>
        {isRunning ? 'Pause' : 'Resume'}
      </Button>
    </div>
  )
}

function titleOf({ error, phase, response }: LoaderState): string {
  if (phase === 'running') return error ? 'Waiting for other searches' : 'Searching'
  if (phase === 'stopped') return 'Search canceled'
  if (phase === 'failed') return 'Search failed'
  if (phase === 'done') return response?.cursor === undefined ? 'Search complete' : 'Page full'
  if (response?.stoppedBy === 'unavailable') return 'Search incomplete'
  return `Stopped at the limit of ${formatBytes(SEARCH_BYTES)} or ${formatDuration(SEARCH_MS)}`
}

const TONES = { running: 'info', done: 'ok', limited: 'warn', stopped: 'neutral', failed: 'danger' } as const

export function SearchStatus({ loader, state, view }: Props) {
  const { phase, position, records, response, scannedBytes, scannedOffsets } = state
  // Loading a page without a filter usually takes one request, which needs no progress report.
  if (!view.hasFilter && (phase === 'done' || (phase === 'running' && !state.error && records.length === 0)))
    return null
  const total = scannedOffsets + (response?.remainingOffsets ?? 0)
  const isRunning = phase === 'running'
  return (
    <div class="record-status">
      <span role="status">
        <Status tone={TONES[phase]}>{titleOf(state)}</Status>
      </span>
      <span class="muted record-summary">
        {response &&
          `${formatCount(position + records.length, 'match', 'matches')} in ${formatNumber(scannedOffsets)} of ` +
            `${formatCount(total, 'offset')} · ${formatBytes(scannedBytes)} read`}
      </span>
      {phase !== 'done' && <Meter label="Search progress" value={scannedOffsets} max={total} />}
      {phase !== 'done' && (
        <Button small icon={isRunning ? 'close' : 'play'} onClick={() => (isRunning ? loader.stop() : loader.run())}>
          {isRunning ? 'Cancel' : 'Continue from here'}
        </Button>
      )}
    </div>
  )
}

export function SearchWarnings({ warnings }: Pick<LoaderState, 'warnings'>) {
  return (
    <>
      {warnings.map(({ message }) => (
        <Notice key={message} tone="warn" title="Records may be missing.">
          <Prose text={formatSentence(message)} />
        </Notice>
      ))}
    </>
  )
}

export function RecordPager({ loader, state }: Props) {
  const { phase, position, records, response } = state
  const hasNext = phase === 'done' && response?.cursor !== undefined
  if (!hasNext && !loader.hasPrevious) return null
  return (
    <nav class="pager" aria-label="Pages of records">
      <span aria-live="polite">
        {records.length > 0 && `${formatNumber(position + 1)}–${formatNumber(position + records.length)}`}
      </span>
      <Button
        small
        icon="left"
        label="Previous page"
        disabled={!loader.hasPrevious}
        onClick={() => loader.previousPage()}
      />
      <Button small icon="right" label="Next page" disabled={!hasNext} onClick={() => loader.nextPage()} />
    </nav>
  )
}
