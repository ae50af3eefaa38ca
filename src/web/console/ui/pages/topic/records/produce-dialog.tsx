// The dialog that writes one record to a topic.

import { useState } from 'preact/hooks'

import type { ProduceRequest, ProduceResponse } from '../../../../api/records.ts'
import { Button } from '../../../components/button.tsx'
import { FormDialog } from '../../../components/dialog.tsx'
import { Checkbox, Select, TextArea, TextField } from '../../../components/form.tsx'
import { Notice } from '../../../components/states.tsx'
import { showToast } from '../../../components/toast.tsx'
import { api } from '../../../data/api.ts'
import { formatNumber } from '../../../format.ts'
import { partitionOptions } from './record-controls.tsx'

const HEADERS_MAX = 100

interface HeaderDraft {
  readonly key: string
  readonly value: string
}

export interface RecordDraft {
  readonly key: string
  readonly value: string
  readonly isTombstone: boolean
  readonly partition: string
  readonly headers: readonly HeaderDraft[]
}

export const EMPTY_DRAFT: RecordDraft = { key: '', value: '', isTombstone: false, partition: '', headers: [] }

function HeaderFields(props: {
  readonly headers: readonly HeaderDraft[]
  readonly onChange: (to: HeaderDraft[]) => void
}) {
  const { headers, onChange } = props
  return (
    <div class="stack tight">
      {headers.map((header, index) => {
        const change = (to: Partial<HeaderDraft>) => onChange(headers.with(index, { ...header, ...to }))
        const name = `header ${index + 1}`
        return (
          <div key={index} class="record-header-fields">
            <TextField
              label={`Name of ${name}`}
              hideLabel
              mono
              required
              placeholder="Name"
              value={header.key}
              onChange={(key) => change({ key })}
            />
            <TextField
              label={`Value of ${name}`}
              hideLabel
              mono
              placeholder="Value"
              value={header.value}
              onChange={(value) => change({ value })}
            />
            <Button
              variant="ghost"
              icon="trash"
              label={`Remove ${name}`}
              onClick={() => onChange(headers.toSpliced(index, 1))}
            />
          </div>
        )
      })}
      <div>
        <Button
          small
          icon="plus"
          disabled={headers.length >= HEADERS_MAX}
          onClick={() => onChange([...headers, { key: '', value: '' }])}
        >
          Add header
        </Button>
      </div>
    </div>
  )
}

export function ProduceDialog(props: {
  readonly topic: string
  readonly partitionCount: number
  /** True if a listed record was decoded with a schema. */
  readonly hasSchema: boolean
  /** The content with which the form opens. */
  readonly initial: RecordDraft
  readonly onProduced: (draft: RecordDraft) => void
  readonly onClose: () => void
}) {
  const [draft, setDraft] = useState(props.initial)
  const { headers, isTombstone, key, partition, value } = draft
  const change = (to: Partial<RecordDraft>) => setDraft((old) => ({ ...old, ...to }))
  const submit = async () => {
    const written = await api.post<ProduceResponse>('/records', {
      topic: props.topic,
      partition: partition === '' ? undefined : Number(partition),
      key: key === '' ? null : key,
      value: isTombstone ? null : value,
      headers
    } satisfies ProduceRequest)
    showToast(`Produced offset ${formatNumber(written.offset)} of partition ${written.partition}`)
    props.onProduced(draft)
  }
  return (
    <FormDialog
      wide
      title={`Produce a record to ${props.topic}`}
      submitLabel={isTombstone ? 'Produce tombstone' : 'Produce record'}
      danger={isTombstone}
      onSubmit={submit}
      onClose={props.onClose}
    >
      {props.hasSchema && (
        <Notice tone="warn" title="Records in this topic have a schema.">
          This form sends plain text, which their consumers may fail to read. To encode a record, use{' '}
          <code class="nowrap">weir produce --schema</code>.
        </Notice>
      )}
      <div class="columns fields">
        <TextField
          label="Key"
          mono
          hint="Leave it empty for a null key."
          value={key}
          onChange={(to) => change({ key: to })}
        />
        <Select
          label="Partition"
          hint="Automatic uses the hash of the key, as Kafka does."
          options={partitionOptions(props.partitionCount, 'Automatic')}
          value={partition}
          onChange={(to) => change({ partition: to })}
        />
      </div>
      <TextArea
        label="Value"
        mono
        rows={8}
        disabled={isTombstone}
        hint={
          isTombstone
            ? 'In a compacted topic, a tombstone deletes all earlier records with its key.'
            : 'The text is sent unchanged, as UTF-8.'
        }
        value={isTombstone ? '' : value}
        onChange={(to) => change({ value: to })}
      />
      <Checkbox label="Tombstone (null value)" value={isTombstone} onChange={(to) => change({ isTombstone: to })} />
      <HeaderFields headers={headers} onChange={(to) => change({ headers: to })} />
    </FormDialog>
  )
}
