// The dialog that resets a group's offsets. A reset can be applied only after the same request has been previewed.

import { useState } from 'preact/hooks'

import type { GroupOverview, ResetRequest, ResetResult, ResetRow } from '../../../api/groups.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/dialog.tsx'
import { Select, TextField } from '../../components/form.tsx'
import { Stat, Stats } from '../../components/page.tsx'
import { ErrorNotice, Notice } from '../../components/states.tsx'
import { Table, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useAction } from '../../data/use-action.ts'
import { formatCount, formatNumber, formatTime, NO_VALUE } from '../../format.ts'

interface Draft {
  readonly to: ResetRequest['to']
  readonly value: string
  readonly topic: string
  readonly partition: string
}

const TARGETS = [
  { value: 'start', label: 'The oldest record' },
  { value: 'end', label: 'The end of the log' },
  { value: 'timestamp', label: 'A point in time' },
  { value: 'offset', label: 'A specific offset' },
  { value: 'shift', label: 'A relative offset' }
] as const
const HOUR_MS = 3_600_000

export function ResetDialog({ group, onClose }: { readonly group: GroupOverview; readonly onClose: () => void }) {
  const [draft, setDraft] = useState<Draft>({ to: 'start', value: '', topic: '', partition: '' })
  const [response, setResponse] = useState<{ draft: Draft; result: ResetResult; isApplied: boolean }>()
  const shown = response?.draft === draft ? response : undefined
  const canApply = shown !== undefined && !shown.isApplied
  // The preview has its own button, so that a double click cannot apply a reset unseen.
  const preview = useAction(async () => {
    const result = await api.post<ResetResult>('/group/reset/preview', requestOf(group.group, draft))
    setResponse({ draft, result, isApplied: false })
  })
  const apply = async () => {
    const request: ResetRequest = { ...requestOf(group.group, draft), revision: shown?.result.revision }
    const result = await api.post<ResetResult>('/group/reset', request).catch((error: unknown) => {
      // The offsets may have changed, so another attempt needs a new preview.
      setResponse(undefined)
      throw error
    })
    setResponse({ draft, result, isApplied: true })
    if (result.failed === 0) showToast(`Reset the offsets of ${formatCount(result.total, 'partition')}`)
    return result.failed === 0
  }
  const count = canApply ? shown.result.total - shown.result.failed : 0
  return (
    <FormDialog
      wide
      title="Reset offsets"
      submitLabel={canApply ? `Reset ${formatCount(count, 'partition')}` : 'Reset'}
      danger
      disabled={count === 0 || group.members > 0}
      onSubmit={apply}
      onClose={onClose}
    >
      <Fields
        draft={draft}
        topics={group.topics.map(({ topic }) => topic)}
        onChange={(change) => setDraft({ ...draft, ...change })}
      />
      <div class="row">
        <Button icon="eye" variant={canApply ? 'default' : 'primary'} pending={preview.pending} onClick={preview.run}>
          Preview
        </Button>
        <span class="muted">A preview changes nothing.</span>
      </div>
      <ErrorNotice error={preview.error} />
      {group.members > 0 && (
        <Notice tone="warn">
          The group has {formatCount(group.members, 'active member')}. You can preview a reset, but must stop the
          consumers to apply it.
        </Notice>
      )}
      {shown?.isApplied && (
        <Notice tone="danger">
          The reset failed for {formatNumber(shown.result.failed)} of {formatCount(shown.result.total, 'partition')}.
        </Notice>
      )}
      {shown && <Preview result={shown.result} />}
    </FormDialog>
  )
}

function requestOf(id: string, { partition, to, topic, value }: Draft): ResetRequest {
  return {
    id,
    to,
    value: value === '' ? undefined : to === 'timestamp' ? new Date(value).getTime() : Number(value),
    topic: topic === '' ? undefined : topic,
    partition: topic === '' || partition === '' ? undefined : Number(partition)
  }
}

function Fields(props: {
  readonly draft: Draft
  readonly topics: readonly string[]
  readonly onChange: (change: Partial<Draft>) => void
}) {
  const { draft, onChange, topics } = props
  const value = { required: true, value: draft.value, onChange: (to: string) => onChange({ value: to }) }
  const anHourAgo = formatTime(Date.now() - HOUR_MS)
    .slice(0, 16)
    .replace(' ', 'T')
  return (
    <div class="columns fields">
      <Select
        label="Reset to"
        value={draft.to}
        options={TARGETS}
        onChange={(to) => onChange({ to, value: to === 'timestamp' ? anHourAgo : '' })}
      />
      {draft.to === 'timestamp' && <TextField {...value} label="Local time" type="datetime-local" />}
      {draft.to === 'offset' && <TextField {...value} label="Offset" type="number" min={0} />}
      {draft.to === 'shift' && <TextField {...value} label="Records" type="number" hint="A negative number rewinds." />}
      <Select
        label="Topic"
        value={draft.topic}
        options={[{ value: '', label: 'All topics' }, ...topics.map((topic) => ({ value: topic, label: topic }))]}
        onChange={(topic) => onChange({ topic })}
      />
      {draft.topic !== '' && (
        <TextField
          label="Partition"
          type="number"
          min={0}
          placeholder="All"
          value={draft.partition}
          onChange={(partition) => onChange({ partition })}
        />
      )}
    </div>
  )
}

const COLUMNS: readonly Column<ResetRow>[] = [
  { header: 'Partition', cell: ({ partition, topic }) => <span class="wrap">{`${topic}:${partition}`}</span> },
  { header: 'Committed', numeric: true, cell: ({ oldOffset }) => formatNumber(oldOffset) },
  { header: 'New offset', numeric: true, cell: ({ newOffset }) => <strong>{formatNumber(newOffset)}</strong> },
  { header: 'Change', numeric: true, secondary: true, cell: changeText }
]

function changeText({ newOffset, oldOffset }: ResetRow): string {
  if (newOffset === undefined || oldOffset === undefined) return NO_VALUE
  return (newOffset > oldOffset ? '+' : '') + formatNumber(newOffset - oldOffset)
}

function Preview({ result }: { readonly result: ResetResult }) {
  const { items, rewound, skipped, total } = result
  return (
    <>
      <Stats>
        <Stat label="Records to read again" value={formatNumber(rewound)} />
        <Stat label="Records to skip" value={formatNumber(skipped)} tone={skipped > 0 ? 'warn' : undefined} />
      </Stats>
      <div class="framed">
        <Table
          label="New offsets"
          columns={COLUMNS}
          rows={items}
          rowKey={({ partition, topic }) => `${topic}:${partition}`}
          detail={({ error }) => error && <span class="toned tone-danger">{error}</span>}
        />
      </div>
      <p class="muted">
        {total > items.length && `These are the ${items.length} largest changes of ${formatNumber(total)}. `}
        The new offsets are looked up again when you apply the reset, so they include records written until then.
      </p>
    </>
  )
}
