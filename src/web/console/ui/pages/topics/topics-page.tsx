// The page that lists the topics with their status and size.

import { useState } from 'preact/hooks'

import type { TopicCondition, TopicFilter, TopicList, TopicRow } from '../../../api/topics.ts'
import { Status, type Tone } from '../../components/badge.tsx'
import { Button, LinkButton } from '../../components/button.tsx'
import { Segmented } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Command } from '../../components/text.tsx'
import { useSession } from '../../data/session.ts'
import { useList } from '../../data/use-list.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatBytes, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { CreateTopicDialog } from './topic-dialogs.tsx'

const FILTERS: readonly (readonly [TopicFilter, string])[] = [
  ['user', 'Topics'],
  ['internal', 'Internal'],
  ['unhealthy', 'Unhealthy']
]

export function topicStatus({ leaderless, rejectsWrites, underReplicated }: TopicCondition): {
  tone: Tone
  children: string
} {
  if (leaderless > 0) return { tone: 'danger', children: `${formatNumber(leaderless)} without a leader` }
  if (rejectsWrites === true) return { tone: 'danger', children: 'Rejects writes' }
  if (underReplicated > 0) return { tone: 'warn', children: `${formatNumber(underReplicated)} under-replicated` }
  return { tone: 'ok', children: 'Healthy' }
}

const COLUMNS: readonly Column<TopicRow>[] = [
  { header: 'Name', sort: 'name', wide: true, cell: ({ name }) => <a href={paths.topic(name)}>{name}</a> },
  { header: 'Status', sort: 'status', cell: (topic) => <Status {...topicStatus(topic)} /> },
  {
    header: 'Partitions',
    sort: 'partitions',
    numeric: true,
    secondary: true,
    cell: ({ partitions }) => formatNumber(partitions)
  },
  {
    header: 'Replication factor',
    sort: 'replicas',
    numeric: true,
    secondary: true,
    cell: ({ replicationFactor: min, maxReplicationFactor: max }) => (max === undefined ? min : `${min}–${max}`)
  },
  { header: 'Records (at most)', numeric: true, secondary: true, cell: ({ records }) => formatNumber(records) },
  { header: 'Size', sort: 'size', numeric: true, cell: ({ sizeBytes }) => formatBytes(sizeBytes) }
]

function NoTopics({ show }: { readonly show: TopicFilter }) {
  const { user } = useSession()
  if (show === 'unhealthy') {
    return (
      <Empty icon="ok" tone="ok" title="Every topic is healthy">
        Every partition has a leader and all its replicas in sync.
      </Empty>
    )
  }
  if (show === 'internal') {
    return (
      <Empty title="No internal topics">The cluster creates them for the first consumer group or transaction.</Empty>
    )
  }
  return (
    <Empty icon="topic" title={user === null ? 'No topics yet' : 'No topics that you may see'}>
      <p>A topic is a named log of records. Create one here, or on the command line:</p>
      <Command text="weir topic create orders --partitions 3" />
    </Empty>
  )
}

export function TopicsPage() {
  const [url] = useUrlState()
  const show = FILTERS.find(([name]) => name === url['show'])?.[0] ?? 'user'
  const list = useList<TopicList>('/topics', { show }, { sort: 'name' })
  const [isCreating, setCreating] = useState(false)
  const options = FILTERS.map(([value, label]) => ({
    value,
    label: list.data === undefined ? label : `${label} ${formatNumber(list.data.counts[value])}`
  }))
  const create = (
    <Button variant="primary" icon="plus" writes needs="createSomeTopic" onClick={() => setCreating(true)}>
      Create topic
    </Button>
  )
  return (
    <Page title="Topics" actions={create}>
      <Card flush>
        <ListTable
          label="Topics"
          list={list}
          columns={COLUMNS}
          rowKey={({ topicId }) => topicId}
          search="Filter topics"
          toolbar={
            <Segmented
              label="Show"
              value={show}
              options={options}
              onChange={(to) => list.setFilter({ show: to === 'user' ? undefined : to })}
            />
          }
          empty={<NoTopics show={show} />}
        />
      </Card>
      <div class="row">
        <LinkButton href={paths.deletedTopics}>Undelete a topic</LinkButton>
      </div>
      {isCreating && <CreateTopicDialog onClose={() => setCreating(false)} />}
    </Page>
  )
}
