// The building blocks of a page: its header, tabs, cards, key figures and lists of facts.

import type { ComponentChildren } from 'preact'
import { useEffect, useId } from 'preact/hooks'

import type { Tone } from './badge.tsx'
import { Icon } from './icon.tsx'

export interface PageProps {
  readonly title: string
  /** The list that this page belongs to, shown as a breadcrumb. */
  readonly parent?: { readonly label: string; readonly href: string }
  readonly badges?: ComponentChildren
  readonly description?: ComponentChildren
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

/** The frame of a page. It sets the document's title, and stacks its children vertically. */
export function Page({ title, parent, badges, description, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Weir`
  }, [title])
  return (
    <div class="page">
      <div class="page-header">
        <div class="page-heading">
          <div class="page-title">
            {parent && (
              <a class="crumb" href={parent.href}>
                {parent.label}
                <Icon name="right" />
              </a>
            )}
            <h1>{title}</h1>
            {badges}
          </div>
          {description && <p class="muted">{description}</p>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {children}
    </div>
  )
}

export interface Tab {
  readonly id: string
  readonly label: string
  readonly href: string
  readonly count?: number | undefined
  /** Colors the count, unless it is 0. */
  readonly tone?: Tone | undefined
}

/** Links to the views of a page. Each view has its own URL. */
export function Tabs(props: { readonly label: string; readonly tabs: readonly Tab[]; readonly current: string }) {
  return (
    <nav class="tabs" aria-label={props.label}>
      {props.tabs.map(({ id, label, href, count, tone }) => (
        <a key={id} href={href} aria-current={id === props.current ? 'page' : undefined}>
          {label}
          {count !== undefined && (
            <span class={tone && count > 0 ? `count tone-${tone}` : 'count'}>{count.toLocaleString('en-US')}</span>
          )}
        </a>
      ))}
    </nav>
  )
}

export interface CardProps {
  readonly title?: string | undefined
  readonly description?: ComponentChildren
  readonly actions?: ComponentChildren
  /** Removes the padding, for a table or list that reaches the card's edges. */
  readonly flush?: boolean
  readonly children?: ComponentChildren
}

export function Card({ title, description, actions, flush, children }: CardProps) {
  const id = useId()
  return (
    <section class="card" aria-labelledby={title === undefined ? undefined : id}>
      {title !== undefined && (
        <div class="card-header">
          <div>
            <h2 id={id}>{title}</h2>
            {description && <p class="muted">{description}</p>}
          </div>
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      <div class={flush ? 'card-body flush' : 'card-body'}>{children}</div>
    </section>
  )
}

/** A strip of key figures. Its children are `Stat` elements. */
export function Stats({ children }: { readonly children: ComponentChildren }) {
  return <dl class="stats">{children}</dl>
}

export function Stat(props: {
  readonly label: ComponentChildren
  readonly value: ComponentChildren
  readonly detail?: ComponentChildren
  readonly tone?: Tone | undefined
}) {
  return (
    <div class={`stat tone-${props.tone ?? 'neutral'}`}>
      <dt>{props.label}</dt>
      <dd class="stat-value">{props.value}</dd>
      {props.detail && <dd class="stat-detail">{props.detail}</dd>}
    </div>
  )
}

/** A list of labeled values. Entries whose value is undefined are omitted. */
export function Facts({ facts }: { readonly facts: readonly (readonly [string, ComponentChildren])[] }) {
  return (
    <dl class="facts">
      {facts
        .filter(([, value]) => value !== undefined)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  )
}
