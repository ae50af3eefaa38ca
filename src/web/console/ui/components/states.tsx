// The states of a view other than its data: loading, empty, failed, forbidden and stale.

import type { ComponentChildren } from 'preact'

import type { ApiError } from '../data/api.ts'
import type { QueryState } from '../data/use-query.ts'
import { formatSentence, formatTime } from '../format.ts'
import type { Tone } from './badge.tsx'
import { Button } from './button.tsx'
import { Icon, type IconName } from './icon.tsx'

export function Loading({ rows = 4 }: { readonly rows?: number | undefined }) {
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      {Array.from({ length: rows }, (_, row) => (
        <span key={row} />
      ))}
    </div>
  )
}

/** Says that there is nothing to show, and what would make something appear. */
export function Empty(props: {
  readonly title: string
  readonly icon?: IconName
  readonly tone?: Tone
  readonly action?: ComponentChildren
  readonly children?: ComponentChildren
}) {
  return (
    <div class={`empty tone-${props.tone ?? 'neutral'}`}>
      <span class="empty-icon">
        <Icon name={props.icon ?? 'empty'} />
      </span>
      <p class="empty-title">{props.title}</p>
      {props.children && <div class="empty-text">{props.children}</div>}
      {props.action}
    </div>
  )
}

/** Replaces a view that could not be loaded. */
export function Failure({ error, onRetry }: { readonly error: ApiError; readonly onRetry?: () => void }) {
  const text = [error.message, error.hint].map((part) => part && <p key={part}>{formatSentence(part)}</p>)
  if (error.status === 403 || error.status === 404) {
    const isForbidden = error.status === 403
    return (
      <Empty icon={isForbidden ? 'lock' : 'search'} title={isForbidden ? 'You do not have permission' : 'Not found'}>
        {text}
      </Empty>
    )
  }
  const retry = onRetry && (
    <Button icon="refresh" onClick={onRetry}>
      Retry
    </Button>
  )
  return (
    <div role="alert">
      <Empty icon="danger" tone="danger" title="This could not be loaded" action={retry}>
        {text}
      </Empty>
    </div>
  )
}

/** A message within a page or dialog. */
export function Notice(props: {
  readonly tone?: Exclude<Tone, 'neutral' | 'planned'>
  readonly title?: string | undefined
  readonly action?: ComponentChildren
  readonly children?: ComponentChildren
}) {
  const { tone = 'info' } = props
  return (
    <div class={`notice tone-${tone}`} role={tone === 'danger' ? 'alert' : 'status'}>
      <Icon name={tone} />
      <div class="notice-text">
        {props.title && <strong>{props.title} </strong>}
        {props.children}
      </div>
      {props.action}
    </div>
  )
}

/** Shows the error of an action, if there is one. */
export function ErrorNotice({ error }: { readonly error: ApiError | undefined }) {
  if (error === undefined) return null
  return (
    <Notice tone="danger">
      {formatSentence(error.message)} {error.hint && formatSentence(error.hint)}
    </Notice>
  )
}

/** Renders the data of a query, or else its loading or error state. Stale data stays visible, below a warning. */
export function Loaded<T>(props: {
  readonly query: QueryState<T>
  readonly rows?: number
  readonly children: (data: T) => ComponentChildren
}) {
  const { data, error, updatedMs, refresh } = props.query
  if (data === undefined) return error ? <Failure error={error} onRetry={refresh} /> : <Loading rows={props.rows} />
  return (
    <>
      {/* An unreachable broker affects every query, so the layout reports it once. */}
      {error !== undefined && error.status !== 0 && (
        <Notice tone="warn" title={`Showing data from ${formatTime(updatedMs).slice(11)}.`}>
          {error.code === 'REQUEST_TIMED_OUT' ? 'The cluster is not responding.' : formatSentence(error.message)}
        </Notice>
      )}
      {props.children(data)}
    </>
  )
}
