// The dialogs that create a topic, add partitions to it, and delete it.

import { useLocation } from 'preact-iso/router'
import { useState } from 'preact/hooks'

import type { UnfinishedJobs } from '../../../api/queues.ts'
import type { TopicSummary } from '../../../api/topics.ts'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { Select, TextArea, TextField } from '../../components/form.tsx'
import { Notice } from '../../components/states.tsx'
import { JobsNotice } from '../../components/jobs-notice.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useQuery } from '../../data/use-query.ts'
import { formatBytes, formatCount } from '../../format.ts'
import { paths } from '../../paths.ts'

const DAY_MS = 86_400_000
const RETENTIONS: readonly { value: string; label: string; configs: Record<string, string> }[] = [
  { value: 'default', label: 'Cluster default', configs: {} },
  ...[1, 7, 30].map((days) => ({
    value: `${days}d`,
    label: `Delete after ${formatCount(days, 'day')}`,
    configs: { 'retention.ms': String(days * DAY_MS) }
  })),
  { value: 'forever', label: 'Keep forever', configs: { 'retention.ms': '-1' } },
  { value: 'compact', label: 'Keep the latest record of each key', configs: { 'cleanup.policy': 'compact' } }
]

interface Props {
  readonly name: string
  readonly topic: TopicSummary
  readonly onClose: () => void
}

export const topicApiPath = (name: string) => `/topics/${encodeURIComponent(name)}`

function parseSettings(text: string): Record<string, string> {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return Object.fromEntries(
    lines.map((line) => {
      const at = line.indexOf('=')
      if (at < 1) throw new Error(`invalid setting "${line}": expected KEY=VALUE`)
      return [line.slice(0, at).trim(), line.slice(at + 1).trim()]
    })
  )
}

export function CreateTopicDialog({ onClose }: Pick<Props, 'onClose'>) {
  const { route } = useLocation()
  const [form, setForm] = useState({ name: '', partitions: '', replicas: '', retention: 'default', settings: '' })
  const field = (key: keyof typeof form) => ({
    value: form[key],
    onChange: (value: string) => setForm((old) => ({ ...old, [key]: value }))
  })
  const create = async () => {
    const name = form.name.trim()
    await api.post('/topics', {
      name,
      partitions: form.partitions === '' ? undefined : Number(form.partitions),
      replicationFactor: form.replicas === '' ? undefined : Number(form.replicas),
      configs: { ...RETENTIONS.find(({ value }) => value === form.retention)?.configs, ...parseSettings(form.settings) }
    })
    showToast(`Created topic ${name}`)
    route(paths.topic(name))
  }
  return (
    <FormDialog title="Create a topic" submitLabel="Create topic" onSubmit={create} onClose={onClose}>
      <TextField label="Name" required hint="Letters, digits, periods, underscores and hyphens." {...field('name')} />
      <div class="columns fields">
        <TextField label="Partitions" type="number" min={1} placeholder="Cluster default" {...field('partitions')} />
        <TextField
          label="Replication factor"
          type="number"
          min={1}
          placeholder="Cluster default"
          {...field('replicas')}
        />
      </div>
      <Select label="Retention" options={RETENTIONS} {...field('retention')} />
      <TextArea
        label="Other settings"
        mono
        rows={2}
        hint="One KEY=VALUE per line, such as min.insync.replicas=2."
        {...field('settings')}
      />
    </FormDialog>
  )
}

export function AddPartitionsDialog({ name, topic, onClose }: Props) {
  const [total, setTotal] = useState(String(topic.partitions + 1))
  const add = async () => {
    await api.put(`${topicApiPath(name)}/partitions`, { total: Number(total) })
    showToast(`Topic ${name} now has ${formatCount(Number(total), 'partition')}`)
  }
  return (
    <FormDialog title="Add partitions" submitLabel="Add partitions" onSubmit={add} onClose={onClose}>
      <TextField
        label="New total"
        type="number"
        required
        min={topic.partitions + 1}
        hint={`The topic has ${formatCount(topic.partitions, 'partition')} now.`}
        value={total}
        onChange={setTotal}
      />
      <Notice tone="warn" title="Partitions cannot be removed.">
        Existing records stay where they are, so new records with the same key may go to another partition.
      </Notice>
    </FormDialog>
  )
}

export function DeleteTopicDialog({ name, topic, onClose }: Props) {
  const { route } = useLocation()
  const { data, error } = useQuery<UnfinishedJobs>('/unfinished-jobs', { topic: name }, { intervalMs: 0 })
  const jobs = data ?? (error && { queues: [], unknown: error.message })
  const remove = async () => {
    await api.delete(topicApiPath(name), {}, { query: { topicId: topic.topicId } })
    showToast(`Deleted topic ${name}`)
    route(paths.topics)
  }
  return (
    <ConfirmDialog
      title="Delete this topic?"
      submitLabel="Delete topic"
      typeToConfirm={name}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This deletes <strong>{name}</strong>, with all records in its {formatCount(topic.partitions, 'partition')}
        {topic.sizeBytes !== undefined && ` (${formatBytes(topic.sizeBytes)})`}. Undeleting it needs feature level 3,
        and works only within <code>delete.topic.grace.ms</code> (one day by default) while the disks have room.
      </p>
      {jobs ? <JobsNotice jobs={jobs} /> : <p class="muted">Counting its unfinished jobs…</p>}
    </ConfirmDialog>
  )
}
