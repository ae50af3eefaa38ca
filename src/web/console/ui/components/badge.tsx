// Small indicators: badges, status dots and meters. Each shows its meaning as text as well as color.

import type { ComponentChildren } from 'preact'

export type Tone = 'neutral' | 'ok' | 'info' | 'planned' | 'warn' | 'danger'

interface Props {
  readonly tone?: Tone | undefined
  readonly title?: string | undefined
  readonly children: ComponentChildren
}

export function Badge({ tone = 'neutral', title, children }: Props) {
  return (
    <span class={`badge tone-${tone}`} title={title}>
      {children}
    </span>
  )
}

/** A colored dot before plain text. It is quieter than a badge, so use it for a state that every row has. */
export function Status({ tone = 'neutral', title, children }: Props) {
  return (
    <span class={`status tone-${tone}`} title={title}>
      {children}
    </span>
  )
}

/** A horizontal bar that is filled to `value / max`. */
export function Meter(props: {
  readonly value: number
  readonly max: number
  readonly label: string
  readonly tone?: Tone | undefined
}) {
  const percent = props.max > 0 ? Math.max(0, Math.min(100, (100 * props.value) / props.max)) : 0
  return (
    <span
      class={`meter tone-${props.tone ?? 'info'}`}
      role="meter"
      aria-label={props.label}
      aria-valuenow={Math.round(percent)}
    >
      <span style={{ width: `${percent}%` }} />
    </span>
  )
}
