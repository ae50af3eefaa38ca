// The controls that select the records to show. They keep their state in the URL.

import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'

import { Button } from '../../../components/button.tsx'
import { Checkbox, Segmented, Select, TextField, type Option } from '../../../components/form.tsx'
import { useUrlState } from '../../../data/use-url-state.ts'
import { formatTime } from '../../../format.ts'
import type { RecordView, Start } from './record-view.ts'

const HOUR_MS = 3_600_000
const STARTS: readonly Option<Start>[] = [
  { value: 'newest', label: 'Newest' },
  { value: 'oldest', label: 'Oldest' },
  { value: 'offset', label: 'Offset' },
  { value: 'time', label: 'Time' },
  { value: 'live', label: 'Live' }
]
const ISOLATIONS = [
  { value: '', label: 'Read committed' },
  { value: 'read_uncommitted', label: 'Read uncommitted' }
]

export function partitionOptions(count: number, firstLabel: string): readonly Option<string>[] {
  const partitions = Array.from({ length: count }, (_, index) => ({
    value: String(index),
    label: `Partition ${index}`
  }))
  return [{ value: '', label: firstLabel }, ...partitions]
}

/** Returns the text of a field that is applied on submit. It follows `applied` when that changes. */
function useDraft(applied: string | undefined) {
  const [value, onChange] = useState(applied ?? '')
  useEffect(() => onChange(applied ?? ''), [applied])
  return { value, onChange }
}

function Form(props: { readonly class: string; readonly onSubmit: () => void; readonly children: ComponentChildren }) {
  const submit = (event: Event) => {
    event.preventDefault()
    props.onSubmit()
  }
  return (
    <form class={props.class} onSubmit={submit}>
      {props.children}
    </form>
  )
}

export function PositionControls(props: {
  readonly view: RecordView
  readonly partitionCount: number
  readonly children: ComponentChildren
}) {
  const { start, selection } = props.view
  const [, setUrl] = useUrlState()
  const offset = useDraft(String(selection.offset ?? 0))
  const time = useDraft(
    formatTime(selection.timestamp ?? 0)
      .slice(0, -3)
      .replace(' ', 'T')
  )
  const setStart = (from: Start) =>
    setUrl({
      from: from === 'newest' ? undefined : from,
      offset: undefined,
      time: from === 'time' ? Math.floor((Date.now() - HOUR_MS) / 60_000) * 60_000 : undefined
    })
  const apply = () =>
    setUrl(start === 'offset' ? { offset: offset.value } : { time: Math.max(0, new Date(time.value).getTime()) }, {
      push: true
    })
  return (
    <div class="toolbar record-position">
      <Segmented label="Start" options={STARTS} value={start} onChange={setStart} />
      {(start === 'offset' || start === 'time') && (
        <Form class="row" onSubmit={apply}>
          {start === 'offset' && (
            <TextField label="First offset" hideLabel required type="number" min={0} max={1e15 - 1} {...offset} />
          )}
          {start === 'time' && <TextField label="Start time" hideLabel required type="datetime-local" {...time} />}
          <Button type="submit">Go</Button>
        </Form>
      )}
      <Select
        label="Partition"
        hideLabel
        options={partitionOptions(props.partitionCount, 'All partitions')}
        value={String(selection.partition ?? '')}
        onChange={(partition) => setUrl({ partition })}
      />
      <Select
        label="Isolation level"
        hideLabel
        options={ISOLATIONS}
        value={selection.isolation ?? ''}
        onChange={(isolation) => setUrl({ isolation })}
      />
      <Checkbox
        label="Decode"
        value={selection.decode === true}
        onChange={(decodes) => setUrl({ raw: decodes ? undefined : true })}
      />
      <div class="row record-actions">{props.children}</div>
    </div>
  )
}

export function FilterControls({ view, onRepeat }: { readonly view: RecordView; readonly onRepeat: () => void }) {
  const { selection } = view
  const [, setUrl] = useUrlState()
  const text = useDraft(selection.text)
  const key = useDraft(selection.key)
  const where = useDraft(selection.where)
  const filter = { text: text.value, key: key.value, where: where.value.trim() }
  const isApplied = (['text', 'key', 'where'] as const).every((name) => filter[name] === (selection[name] ?? ''))
  return (
    <Form class="toolbar record-filter" onSubmit={() => (isApplied ? onRepeat() : setUrl(filter, { push: true }))}>
      <TextField label="Contains" placeholder="Key, value or header" {...text} />
      <TextField label="Key is" placeholder="Exact key" {...key} />
      <TextField label="JSON field" mono placeholder="user.id=42 && total>9.99" {...where} />
      <div class="row">
        <Checkbox
          label="Ignore case"
          value={selection.ignoreCase === true}
          onChange={(ignores) => setUrl({ ...filter, case: ignores ? 'ignore' : undefined })}
        />
        {view.hasFilter && (
          <Button variant="ghost" onClick={() => setUrl({ text: '', key: '', where: '' }, { push: true })}>
            Clear
          </Button>
        )}
        <Button type="submit" icon="search">
          Search
        </Button>
      </div>
    </Form>
  )
}
