// Buttons, and links that look like buttons.

import type { ComponentChildren } from 'preact'
import { useContext } from 'preact/hooks'

import type { Permission } from '../../api/permissions.ts'
import { PermissionContext } from '../data/permissions.ts'
import { useSession } from '../data/session.ts'
import { Icon, type IconName } from './icon.tsx'

interface Appearance {
  readonly variant?: 'default' | 'primary' | 'danger' | 'ghost' | undefined
  readonly small?: boolean | undefined
  readonly icon?: IconName | undefined
  /** The accessible name and tooltip. It is required if the button shows only an icon. */
  readonly label?: string | undefined
  readonly children?: ComponentChildren
}

export interface ButtonProps extends Appearance {
  readonly onClick?: (() => void) | undefined
  readonly type?: 'button' | 'submit'
  readonly disabled?: boolean | undefined
  /** Shows a spinner and ignores clicks. */
  readonly pending?: boolean | undefined
  /** Marks a button that changes the cluster. A read-only console hides it, or disables it if it submits a form. */
  readonly writes?: boolean | undefined
  /** Hides the button from users who lack this permission for the resource of the page. */
  readonly needs?: Permission
  readonly pressed?: boolean | undefined
  readonly expanded?: boolean | undefined
}

function classOf({ variant = 'default', small, children }: Appearance): string {
  return `button ${variant}${small ? ' small' : ''}${children === undefined ? ' icon-only' : ''}`
}

/** A button. It stays focusable while disabled, so that keyboard users keep their place. */
export function Button(props: ButtonProps) {
  const { type = 'button', icon, label, pending, onClick, children } = props
  const session = useSession()
  const isReadOnly = props.writes === true && session.readOnly
  const isPermitted = useContext(PermissionContext)
  if ((isReadOnly && type !== 'submit') || (props.needs !== undefined && !isPermitted(props.needs))) return null
  const isDisabled = isReadOnly || props.disabled === true || pending === true
  return (
    <button
      type={type}
      class={classOf(props)}
      aria-label={label}
      aria-disabled={isDisabled || undefined}
      aria-pressed={props.pressed}
      aria-expanded={props.expanded}
      title={isReadOnly ? `The console is read-only: ${session.readOnlyReason}` : label}
      onClick={(event) => (isDisabled ? event.preventDefault() : onClick?.())}
    >
      {pending ? <span class="spinner" /> : icon && <Icon name={icon} />}
      {children}
    </button>
  )
}

export function LinkButton(props: Appearance & { readonly href: string; readonly download?: string }) {
  return (
    <a class={classOf(props)} href={props.href} download={props.download} aria-label={props.label} title={props.label}>
      {props.icon && <Icon name={props.icon} />}
      {props.children}
    </a>
  )
}
