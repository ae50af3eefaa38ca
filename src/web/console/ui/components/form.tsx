// Form controls. Each has a label, and reports its new value instead of an event.

import type { ComponentChildren } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'

import { Icon } from './icon.tsx'

const SEARCH_DELAY_MS = 150

interface FieldProps<Value> {
  readonly label: string
  readonly value: Value
  readonly onChange: (value: Value) => void
  readonly hint?: ComponentChildren
  readonly error?: string | undefined
  /** Shows the label only to screen readers, for a control in a toolbar. */
  readonly hideLabel?: boolean
  readonly disabled?: boolean | undefined
}

interface TextProps extends FieldProps<string> {
  readonly placeholder?: string | undefined
  readonly required?: boolean
  readonly mono?: boolean
}

export interface Option<Value extends string> {
  readonly value: Value
  readonly label: string
}

/** Returns the attributes of a control, and a function that surrounds the control with its label and hint. */
function useField<Value>({ label, hint, error, hideLabel, disabled }: FieldProps<Value>) {
  const id = useId()
  const note = error ?? hint
  const attributes = {
    id,
    disabled,
    'aria-invalid': error === undefined ? undefined : true,
    'aria-describedby': note ? `${id}-note` : undefined
  }
  const wrap = (control: ComponentChildren) => (
    <div class="field">
      <label for={id} class={hideLabel ? 'visually-hidden' : undefined}>
        {label}
      </label>
      {control}
      {note && (
        <p id={`${id}-note`} class={error === undefined ? 'field-hint' : 'field-error'}>
          {note}
        </p>
      )}
    </div>
  )
  return { attributes, wrap }
}

function textAttributes({ value, placeholder, required, mono, onChange }: TextProps) {
  return {
    class: mono ? 'input mono' : 'input',
    value,
    placeholder,
    required,
    spellcheck: false,
    autocapitalize: 'off' as const,
    onInput: (event: { currentTarget: { value: string } }) => onChange(event.currentTarget.value)
  }
}

export function TextField(
  props: TextProps & {
    readonly type?: 'text' | 'password' | 'number' | 'datetime-local'
    readonly autoComplete?: string
    readonly min?: number
    readonly max?: number
  }
) {
  const { attributes, wrap } = useField(props)
  const { min, max, autoComplete = 'off' } = props
  // Preact types `input` as a union over `type`, which a variable cannot select from.
  const type = (props.type ?? 'text') as 'text'
  return wrap(
    <input {...attributes} {...textAttributes(props)} type={type} min={min} max={max} autocomplete={autoComplete} />
  )
}

export function TextArea(props: TextProps & { readonly rows?: number }) {
  const { attributes, wrap } = useField(props)
  return wrap(<textarea {...attributes} {...textAttributes(props)} rows={props.rows ?? 4} />)
}

export function Select<Value extends string>(
  props: FieldProps<Value> & { readonly options: readonly Option<Value>[] }
) {
  const { attributes, wrap } = useField(props)
  return wrap(
    <select
      {...attributes}
      class="input"
      value={props.value}
      onChange={(event) => props.onChange(event.currentTarget.value as Value)}
    >
      {props.options.map(({ value, label }) => (
        <option key={value} value={value}>
          {label}
        </option>
      ))}
    </select>
  )
}

export function Checkbox({ label, value, onChange, disabled }: FieldProps<boolean>) {
  return (
    <label class="checkbox">
      <input
        type="checkbox"
        checked={value}
        disabled={disabled}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      {label}
    </label>
  )
}

/** A choice between a few options that are all visible. It is a radio group, so the arrow keys change it. */
export function Segmented<Value extends string>(
  props: FieldProps<Value> & { readonly options: readonly Option<Value>[] }
) {
  const name = useId()
  return (
    <div class="segmented" role="radiogroup" aria-label={props.label}>
      {props.options.map(({ value, label }) => (
        <label key={value}>
          <input
            type="radio"
            name={name}
            checked={value === props.value}
            disabled={props.disabled}
            onChange={() => props.onChange(value)}
          />
          {label}
        </label>
      ))}
    </div>
  )
}

/** A filter box that reports its text after a pause in typing. The "/" key focuses the first one on the page. */
export function SearchBox({ label, value, onChange }: FieldProps<string>) {
  const [draft, setDraft] = useState<string>()
  const timer = useRef<number>(undefined)
  useEffect(() => () => window.clearTimeout(timer.current), [])
  useEffect(() => setDraft((text) => (text === value ? undefined : text)), [value, draft])
  const onInput = (text: string) => {
    setDraft(text)
    window.clearTimeout(timer.current)
    timer.current = window.setTimeout(() => onChange(text), SEARCH_DELAY_MS)
  }
  return (
    <div class="search">
      <Icon name="search" />
      <input
        class="input"
        type="search"
        aria-label={label}
        placeholder={label}
        maxLength={250}
        spellcheck={false}
        value={draft ?? value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <kbd aria-hidden="true">/</kbd>
    </div>
  )
}
