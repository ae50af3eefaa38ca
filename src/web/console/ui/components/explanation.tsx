// Shows what `weir explain` and `weir doctor` print: a summary, and each finding with its next step.

import { useEffect, useRef } from 'preact/hooks'

import type { Diagnosis, ExplainSubject, Finding } from '../../api/diagnosis.ts'
import { useQuery } from '../data/use-query.ts'
import { formatCount, formatSentence } from '../format.ts'
import { Icon } from './icon.tsx'
import { Loaded } from './states.tsx'
import { Prose } from './text.tsx'

/** An explanation queries every broker involved, so it is polled less often than a page. */
const POLL_MS = 15_000
const POLL_WITH_ERROR_MS = 5000
/** A check is usually skipped for lack of a permission, and every denied request is audited. */
const POLL_WITH_SKIPPED_MS = 120_000
const TONES = { error: 'danger', warning: 'warn', info: 'info' } as const

function pauseAfter({ findings, skipped }: Diagnosis): number {
  if (skipped.length > 0) return POLL_WITH_SKIPPED_MS
  return findings.some(({ severity }) => severity === 'error') ? POLL_WITH_ERROR_MS : POLL_MS
}

export function Findings({ findings }: { readonly findings: readonly Finding[] }) {
  if (findings.length === 0) return null
  return (
    <ul class="findings">
      {findings.map(({ code, message, nextStep, severity }, index) => (
        <li key={`${code} ${index}`} class={`tone-${TONES[severity]}`}>
          <Icon name={TONES[severity]} />
          <div>
            <p>
              <span class="visually-hidden">{severity}: </span>
              <Prose text={message} />
            </p>
            {nextStep !== undefined && (
              <p class="muted">
                <strong>Next step:</strong> <Prose text={nextStep} />
              </p>
            )}
          </div>
        </li>
      ))}
    </ul>
  )
}

export function SkippedChecks({ skipped }: Pick<Diagnosis, 'skipped'>) {
  if (skipped.length === 0) return null
  return (
    <details class="more">
      <summary>{formatCount(skipped.length, 'check')} skipped</summary>
      {skipped.map(({ check, reason }, index) => (
        <p key={index} class="muted">
          {formatSentence(`${check}: ${reason}`)}
        </p>
      ))}
    </details>
  )
}

interface Props {
  readonly subject: ExplainSubject
  /** Any value that describes the subject's state as the page sees it. When it changes, the explanation is reloaded. */
  readonly revision?: string | undefined
}

/** An explanation without a frame. Normal findings other than holds are folded, unless `showNotes` is set. */
export function ExplanationBody({ subject, revision, showNotes = false }: Props & { readonly showNotes?: boolean }) {
  const query = useQuery<Diagnosis>('/explain', subject, { intervalMs: pauseAfter })
  const explained = useRef(revision)
  useEffect(() => {
    if (revision === undefined) return
    if (explained.current !== undefined && explained.current !== revision) query.refresh()
    explained.current = revision
  }, [revision])
  if (query.data === undefined && query.error === undefined) {
    return (
      <p class="explanation-summary muted" role="status">
        <span class="spinner" />
        {'group' in subject ? 'Watching the group’s commits…' : 'Asking the brokers…'}
      </p>
    )
  }
  return (
    <Loaded query={query}>
      {({ findings, healthy, skipped, summary }) => {
        const tone = healthy ? 'ok' : TONES[findings[0]?.severity ?? 'warning']
        const notes = showNotes ? [] : findings.filter(({ hold, severity }) => severity === 'info' && !hold)
        return (
          <div class="explanation">
            <p class={`explanation-summary tone-${tone}`}>
              <Icon name={tone} />
              <span>
                <Prose text={summary} />
              </span>
            </p>
            <Findings findings={findings.filter((finding) => !notes.includes(finding))} />
            {notes.length > 0 && (
              <details class="more">
                <summary>{formatCount(notes.length, 'note')}</summary>
                <Findings findings={notes} />
              </details>
            )}
            <SkippedChecks skipped={skipped} />
          </div>
        )
      }}
    </Loaded>
  )
}

/** A card that explains a topic, partition, group, queue or broker. It loads and refreshes itself. */
export function Explanation(props: Props) {
  return (
    <section class="card explanation-card" aria-label="Explanation">
      <ExplanationBody {...props} />
    </section>
  )
}
