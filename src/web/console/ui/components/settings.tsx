// The settings of a topic, broker or group, with the source of each value and a dialog that changes one.

import { useState } from 'preact/hooks'

import { classify } from '../../../../client/findings/catalog.ts'
import type { Page } from '../../api/responses.ts'
import type { Setting, SettingChange, SettingPreview, SettingResult } from '../../api/settings.ts'
import { api } from '../data/api.ts'
import { useAction } from '../data/use-action.ts'
import { useList } from '../data/use-list.ts'
import { useUrlState } from '../data/use-url-state.ts'
import { formatBytes, formatCount, formatDuration, formatSentence } from '../format.ts'
import { Badge } from './badge.tsx'
import { Button } from './button.tsx'
import { FormDialog } from './dialog.tsx'
import { Findings } from './explanation.tsx'
import { Checkbox, Segmented, Select, TextField } from './form.tsx'
import { JobsNotice } from './jobs-notice.tsx'
import { Card, Facts } from './page.tsx'
import { Empty, ErrorNotice, Notice } from './states.tsx'
import { ListTable, type Column } from './table.tsx'
import { Prose } from './text.tsx'
import { showToast } from './toast.tsx'

type Resource = Pick<SettingChange, 'scope' | 'name'>
type Retention = SettingPreview['retention']

const PERMISSIONS = { topic: 'alterTopicConfigs', group: 'alterGroupConfigs', broker: 'alterClusterConfigs' } as const

const SOURCES: Readonly<Record<string, string>> = {
  topic: 'This topic',
  group: 'This group',
  safest: 'Safest of all brokers',
  broker: 'This broker',
  cluster: 'Cluster default',
  static: 'Configuration file',
  default: 'Default'
}
const BOOLEANS = ['true', 'false'].map((value) => ({ value, label: value }))

/** Returns a number of milliseconds or bytes in a larger unit, or undefined if that does not help. */
function inLargerUnit(value: string, unit: string): string | undefined {
  const amount = Number(value)
  if (unit !== 'ms' && unit !== 'bytes') return undefined
  if (amount >= Number.MAX_SAFE_INTEGER) return 'unlimited'
  if (unit === 'ms') return amount >= 1000 ? formatDuration(amount) : undefined
  return amount >= 1024 ? formatBytes(amount) : undefined
}

function Value({ value, unit }: { readonly value: string; readonly unit: string }) {
  if (value === '') return <span class="muted">empty</span>
  if (Number(value) >= Number.MAX_SAFE_INTEGER) return <span title={value}>unlimited</span>
  const larger = inLargerUnit(value, unit)
  return (
    <span class="setting-value">
      <code>{value}</code> {larger && <span class="muted nowrap">({larger})</span>}
    </span>
  )
}

function Source({ setting: { source }, scope }: { readonly setting: Setting; readonly scope: string }) {
  if (source === 'default') return <span class="muted">Default</span>
  return <Badge tone={source === scope ? 'info' : 'neutral'}>{SOURCES[source] ?? source}</Badge>
}

/** On a narrow screen, the source replaces the description, and the key wraps at its periods. */
function Name({ setting, scope }: { readonly setting: Setting; readonly scope: string }) {
  return (
    <div class="setting">
      <span class="setting-key">
        {setting.key.split(/(?<=\.)/).flatMap((part, index) => (index === 0 ? [part] : [<wbr key={index} />, part]))}
      </span>
      <p class="muted">
        <Prose text={formatSentence(setting.doc)} />
      </p>
      {setting.source !== 'default' && (
        <div class="setting-source">
          <Source setting={setting} scope={scope} />
        </div>
      )}
    </div>
  )
}

/** `value` is null if the setting is reset to the value that it inherits. */
function startsCompaction({ key, synonyms = [], value: current }: Setting, value: string | null): boolean {
  const next = value ?? synonyms[1]?.value ?? ''
  return key.endsWith('cleanup.policy') && /compact/i.test(next) && !/compact/i.test(current)
}

function RetentionNotice(props: { readonly retention: Retention; readonly compacts: boolean }) {
  const { topics, missingBrokers } = props.retention
  const sum = (key: 'records' | 'sizeBytes' | 'partitions') => topics.reduce((total, topic) => total + topic[key], 0)
  const missing =
    missingBrokers.length > 0 && ` Brokers that did not respond are not counted: ${missingBrokers.join(', ')}.`
  if (sum('records') === 0) {
    if ((props.compacts || props.retention.unfinishedJobs) && !missing) return null
    if (topics.some(({ holds }) => holds !== undefined))
      return (
        <Notice tone="warn">With this change, retention deletes records once these holds release them.{missing}</Notice>
      )
    return (
      <Notice tone={missing ? 'warn' : 'ok'}>
        With this change, retention deletes no records that are stored now.{missing}
      </Notice>
    )
  }
  return (
    <Notice tone="danger" title={`This change deletes ${formatCount(sum('records'), 'record')}.`}>
      They take up {formatBytes(sum('sizeBytes'))} in {formatCount(sum('partitions'), 'partition')}, and cannot be
      restored.{missing}
    </Notice>
  )
}

const HOLDS_SHOWN = 5

function Holds({ retention }: { readonly retention: Retention }) {
  const holds = retention.topics.flatMap((topic) => topic.holds ?? []).sort((a, b) => b.sizeBytes - a.sizeBytes)
  return <Findings findings={holds.slice(0, HOLDS_SHOWN).map((hold) => ({ ...hold, ...classify('records-held') }))} />
}

function EditDialog(props: { readonly resource: Resource; readonly setting: Setting; readonly onClose: () => void }) {
  const { resource, setting, onClose } = props
  const { key, unit, synonyms = [] } = setting
  const [text, setText] = useState(setting.value)
  const [isReset, setReset] = useState(false)
  const [previewed, setPreviewed] = useState<SettingPreview & { value: string | null }>()
  const change: SettingChange = { ...resource, key, value: isReset ? null : text.trim() }
  const retention = previewed?.value === change.value ? previewed.retention : undefined
  const needsPreview = setting.affectsRetention && retention === undefined
  const compacts = startsCompaction(setting, change.value)
  const deletes =
    compacts || retention?.unfinishedJobs !== undefined || retention?.topics.some(({ records }) => records > 0)
  // The preview has its own button, so that a double click cannot delete records unseen.
  const preview = useAction(async () => {
    setPreviewed({ ...(await api.post<SettingPreview>('/settings/preview', change)), value: change.value })
  })
  const submit = async () => {
    const { warnings = [] } = await api.put<SettingResult>('/settings', change)
    showToast(`${isReset ? 'Reset' : 'Changed'} ${key}${warnings.length === 0 ? '' : `, but ${warnings.join('; ')}`}`)
  }
  const field = { label: unit === '' ? 'Value' : `Value (${unit})`, value: text, onChange: setText, disabled: isReset }
  return (
    <FormDialog
      title={key}
      submitLabel={deletes ? 'Save and delete records' : 'Save'}
      disabled={needsPreview}
      danger={deletes}
      onSubmit={submit}
      onClose={onClose}
    >
      <p class="muted">
        <Prose text={formatSentence(setting.doc)} />
      </p>
      <Facts
        facts={synonyms.map((synonym) => [
          (SOURCES[synonym.source] ?? synonym.source) + (synonym.key === key ? '' : ` (${synonym.key})`),
          <Value
            key="value"
            value={synonym.value}
            unit={synonym.key === key || synonym.key.endsWith(`.${unit}`) ? unit : ''}
          />
        ])}
      />
      {setting.type === 'bool' ? (
        <Select {...field} options={BOOLEANS} />
      ) : (
        <TextField {...field} mono hint={inLargerUnit(text, unit)} />
      )}
      {[setting, ...synonyms].some(({ source }) => source === resource.scope) && (
        <Checkbox label="Remove this value and use the inherited one" value={isReset} onChange={setReset} />
      )}
      {setting.affectsRetention && (
        <div class="row">
          <Button
            icon="eye"
            variant={needsPreview ? 'primary' : 'default'}
            pending={preview.pending}
            onClick={preview.run}
          >
            Preview
          </Button>
          <span class="muted">See what this change deletes before you save it.</span>
        </div>
      )}
      <ErrorNotice error={preview.error} />
      {compacts && (
        <Notice tone="danger" title="This change turns on compaction.">
          It permanently deletes all but the latest record of each key. The preview does not count these records.
        </Notice>
      )}
      {retention && <RetentionNotice retention={retention} compacts={compacts} />}
      {retention?.unfinishedJobs && (
        <JobsNotice jobs={retention.unfinishedJobs} records="the records that cleanup removes" />
      )}
      {retention && <Holds retention={retention} />}
    </FormDialog>
  )
}

export function Settings(resource: Resource) {
  const [{ show }] = useUrlState()
  const shown = show === 'changed' ? show : 'all'
  const list = useList<Page<Setting>>('/settings', { ...resource, show: shown }, { sort: 'source', intervalMs: 15_000 })
  const [editing, setEditing] = useState<Setting>()
  const columns: Column<Setting>[] = [
    {
      header: 'Setting',
      sort: 'key',
      cell: (setting) => <Name setting={setting} scope={resource.scope} />
    },
    { header: 'Value', cell: (setting) => <Value {...setting} /> },
    {
      header: 'Source',
      sort: 'source',
      secondary: true,
      cell: (setting) => <Source setting={setting} scope={resource.scope} />
    },
    {
      header: 'Actions',
      actions: true,
      cell: (setting) =>
        !setting.readOnly && (
          // A read-only console can still preview a retention change.
          <Button
            variant="ghost"
            small
            icon="edit"
            label={`Edit ${setting.key}`}
            needs={PERMISSIONS[resource.scope]}
            writes={!setting.affectsRetention}
            onClick={() => setEditing(setting)}
          />
        )
    }
  ]
  const options = [
    { value: 'all', label: 'All' },
    { value: 'changed', label: 'Not default' }
  ]
  return (
    <Card flush>
      <ListTable
        label="Settings"
        list={list}
        columns={columns}
        rowKey={({ key }) => key}
        search="Filter settings"
        toolbar={
          <Segmented
            label="Show"
            value={shown}
            options={options}
            onChange={(to) => list.setFilter({ show: to === 'all' ? undefined : to })}
          />
        }
        empty={<Empty title="Every setting has its default value" />}
      />
      {editing && <EditDialog resource={resource} setting={editing} onClose={() => setEditing(undefined)} />}
    </Card>
  )
}
