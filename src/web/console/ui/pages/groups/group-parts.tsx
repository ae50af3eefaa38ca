// The small elements that the views of consumer groups share.

import { Meter, type Tone } from '../../components/badge.tsx'
import { formatNumber, NO_VALUE } from '../../format.ts'

const STATES: Readonly<Record<string, { readonly label: string; readonly tone: Tone }>> = {
  Stable: { label: 'Stable', tone: 'ok' },
  Empty: { label: 'Empty', tone: 'neutral' },
  Dead: { label: 'Dead', tone: 'neutral' },
  PreparingRebalance: { label: 'Preparing rebalance', tone: 'warn' },
  CompletingRebalance: { label: 'Completing rebalance', tone: 'warn' }
}

export function groupState(state: string): { readonly label: string; readonly tone: Tone } {
  return STATES[state] ?? { label: state, tone: 'warn' }
}

/** Shows a lag, with a bar that compares it with the largest lag in its table. */
export function Lag({ lag, max }: { readonly lag: number | undefined; readonly max: number }) {
  if (lag === undefined) return <span class="muted">{NO_VALUE}</span>
  return (
    <span class="with-meter">
      <span class={lag === 0 ? 'muted' : undefined}>{formatNumber(lag)}</span>
      <Meter value={lag} max={max} label="Share of the largest lag on this page" />
    </span>
  )
}

export function largest<Row>(rows: readonly Row[] | undefined, pick: (row: Row) => number | undefined): number {
  return (rows ?? []).reduce((most, row) => Math.max(most, pick(row) ?? 0), 0)
}
