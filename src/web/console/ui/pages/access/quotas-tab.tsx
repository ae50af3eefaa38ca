// The list of quotas, and the dialogs that set and delete them.

import { useState } from 'preact/hooks'

import type { Quota, QuotaEntity, QuotaRequest } from '../../../api/access.ts'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { Select, TextField } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatBytes } from '../../format.ts'

type Part = keyof QuotaEntity

const PARTS: Readonly<Record<Part, string>> = { user: 'User', clientId: 'Client id', ip: 'IP address' }
const SCOPES = [
  { value: 'user', label: 'A user' },
  { value: 'clientId', label: 'A client id' },
  { value: 'user,clientId', label: 'A user with a client id' },
  { value: 'ip', label: 'An IP address' }
]
const byteRate = (value: number) => `${formatBytes(value)}/s`
const perSecond = (value: number) => `${value}/s`
const LIMITS = [
  { key: 'producer_byte_rate', label: 'Produce', unit: 'Bytes per second', format: byteRate },
  { key: 'consumer_byte_rate', label: 'Consume', unit: 'Bytes per second', format: byteRate },
  {
    key: 'request_percentage',
    label: 'Request time',
    unit: 'Percent, for Kafka clients',
    format: (value: number) => `${value} %`
  },
  {
    key: 'controller_mutation_rate',
    label: 'Partition changes',
    unit: 'Created or deleted per second',
    format: perSecond
  },
  {
    key: 'connection_creation_rate',
    label: 'Connections',
    unit: 'New Kafka connections per second',
    format: perSecond,
    isForIp: true
  }
]

function entityText(entity: QuotaEntity): string {
  const names = (Object.keys(PARTS) as Part[]).flatMap((part) => {
    const name = entity[part]
    return name === undefined ? [] : `${PARTS[part]} ${name ?? '(default)'}`
  })
  return names.join(', ')
}

const COLUMNS: readonly Column<Quota>[] = [
  { header: 'Applies to', sort: 'entity', cell: ({ entity }) => <strong class="wrap">{entityText(entity)}</strong> },
  {
    header: 'Limits',
    cell: ({ limits }) => (
      <span class="chips">
        {LIMITS.filter(({ key }) => limits[key] !== undefined).map(({ format, key, label }) => (
          <span key={key} class="chip" title={`${key}=${limits[key]}`}>
            {label} <strong>{format(limits[key]!)}</strong>
          </span>
        ))}
      </span>
    )
  }
]

export function QuotasTab() {
  const list = useList<ListPage<Quota>>('/quotas', {}, { sort: 'entity' })
  const [dialog, setDialog] = useState<{ kind: 'set'; quota?: Quota } | { kind: 'delete'; quota: Quota }>()
  const close = () => setDialog(undefined)
  const actions: Column<Quota> = {
    header: 'Actions',
    actions: true,
    cell: (quota) => (
      <>
        <Button
          variant="ghost"
          small
          writes
          needs="alterClusterConfigs"
          icon="edit"
          label="Edit this quota"
          onClick={() => setDialog({ kind: 'set', quota })}
        />
        <Button
          variant="ghost"
          small
          writes
          needs="alterClusterConfigs"
          icon="trash"
          label="Delete this quota"
          onClick={() => setDialog({ kind: 'delete', quota })}
        />
      </>
    )
  }
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Quotas"
        search="Filter quotas"
        toolbar={
          <>
            <span class="spacer" />
            <Button
              variant="primary"
              icon="plus"
              writes
              needs="alterClusterConfigs"
              onClick={() => setDialog({ kind: 'set' })}
            >
              Set quota
            </Button>
          </>
        }
        columns={[...COLUMNS, actions]}
        rowKey={({ entity }) => JSON.stringify(entity)}
        empty={
          <Empty icon="overview" title="No quotas">
            A quota limits the throughput of a user or client on each broker, so that it cannot slow down the others.
          </Empty>
        }
      />
      {dialog?.kind === 'set' && <SetDialog quota={dialog.quota} onClose={close} />}
      {dialog?.kind === 'delete' && <DeleteDialog quota={dialog.quota} onClose={close} />}
    </Card>
  )
}

/** Sets the limits of a new entity, or edits those of `quota`. */
function SetDialog({ onClose, quota }: { readonly quota: Quota | undefined; readonly onClose: () => void }) {
  const [scope, setScope] = useState('user')
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>(
    Object.fromEntries(Object.entries(quota?.limits ?? {}).map(([key, value]) => [key, String(value)]))
  )
  const field = (key: string) => ({
    value: texts[key] ?? '',
    onChange: (value: string) => setTexts({ ...texts, [key]: value })
  })
  const parts = scope.split(',') as Part[]
  const entity =
    quota?.entity ?? Object.fromEntries(parts.map((part) => [part, texts[part] === '*' ? null : (texts[part] ?? '')]))
  const offered = LIMITS.filter(({ isForIp = false }) => isForIp === 'ip' in entity)
  const values = new Map(
    offered.flatMap(({ key }) => (texts[key]?.trim() ? [[key, parseLimit(texts[key])] as const] : []))
  )
  const submit = async () => {
    // An empty field removes only a limit that the dialog has shown.
    const removed = Object.fromEntries(Object.keys(quota?.limits ?? {}).map((key) => [key, null]))
    await api.put('/quotas', { entity, limits: { ...removed, ...Object.fromEntries(values) } } satisfies QuotaRequest)
    showToast('Saved the quota')
  }
  return (
    <FormDialog
      title={quota ? `Quota: ${entityText(quota.entity)}` : 'Set a quota'}
      submitLabel="Save"
      disabled={values.size === 0 || [...values.values()].includes(NaN)}
      onSubmit={submit}
      onClose={onClose}
    >
      {quota === undefined && (
        <>
          <Select label="Applies to" value={scope} options={SCOPES} onChange={setScope} />
          {parts.map((part) => (
            <TextField key={part} {...field(part)} label={PARTS[part]} required hint="Use * for the default quota." />
          ))}
        </>
      )}
      <div class="columns fields">
        {offered.map(({ format, key, label, unit }) => {
          const value = values.get(key)
          const hint = value !== undefined && format === byteRate ? `${unit}: ${format(value)}` : unit
          const error = Number.isNaN(value) ? 'Enter a positive number without a unit.' : undefined
          return <TextField key={key} {...field(key)} label={label} placeholder="Not set" hint={hint} error={error} />
        })}
      </div>
    </FormDialog>
  )
}

function parseLimit(text: string): number {
  const value = Number(text)
  return Number.isFinite(value) && value > 0 ? value : NaN
}

function DeleteDialog({ onClose, quota }: { readonly quota: Quota; readonly onClose: () => void }) {
  const remove = async () => {
    const limits = Object.fromEntries(Object.keys(quota.limits).map((key) => [key, null]))
    await api.put('/quotas', { entity: quota.entity, limits } satisfies QuotaRequest)
    showToast('Deleted the quota')
  }
  return (
    <ConfirmDialog title="Delete this quota?" submitLabel="Delete quota" onSubmit={remove} onClose={onClose}>
      <p>
        This removes all limits of <strong>{entityText(quota.entity)}</strong>. A more general quota applies instead, if
        there is one.
      </p>
    </ConfirmDialog>
  )
}
