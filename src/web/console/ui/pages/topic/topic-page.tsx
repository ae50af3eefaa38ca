// The page of one topic: its header, actions and tabs.

import { useState } from 'preact/hooks'

import type { TopicSummary } from '../../../api/topics.ts'
import { Badge } from '../../components/badge.tsx'
import { Button, LinkButton } from '../../components/button.tsx'
import { Card, Page, Tabs } from '../../components/page.tsx'
import { Empty, Failure, Notice } from '../../components/states.tsx'
import { useQuery } from '../../data/use-query.ts'
import { formatBytes, formatCount } from '../../format.ts'
import { paths } from '../../paths.ts'
import { AddPartitionsDialog, DeleteTopicDialog, topicApiPath } from '../topics/topic-dialogs.tsx'
import { topicStatus } from '../topics/topics-page.tsx'
import { TOPIC_TABS } from './tabs.ts'

function describe({ partitions, records, replicationFactor, sizeBytes }: TopicSummary): string {
  const count =
    records === undefined ? [] : [records === 0 ? 'no records' : `at most ${formatCount(records, 'record')}`]
  const size = sizeBytes === undefined ? [] : [formatBytes(sizeBytes)]
  return [formatCount(partitions, 'partition'), `replication factor ${replicationFactor}`, ...size, ...count].join(
    ' · '
  )
}

export function TopicPage({ name, tab = '' }: { readonly name: string; readonly tab?: string }) {
  const { data: topic, error } = useQuery<TopicSummary>(
    topicApiPath(name),
    {},
    { intervalMs: tab === '' ? 3000 : 10_000 }
  )
  // A dialog keeps the topic for which it was opened. Polling must not replace it with a new one of the same name.
  const [dialog, setDialog] = useState<{ kind: 'add' | 'delete'; topic: TopicSummary }>()
  const current = TOPIC_TABS.find(({ id }) => id === tab)
  const close = () => setDialog(undefined)
  // The history of a deleted topic says who deleted it.
  const isGone = error?.status === 404 && tab !== 'history'
  const history = <LinkButton href={paths.topic(name, 'history')}>Show its history</LinkButton>
  const content = () => {
    if (isGone)
      return (
        <Card>
          <Empty icon="search" title="This topic does not exist" action={history}>
            It may be among the <a href={paths.deletedTopics}>deleted topics</a>.
          </Empty>
        </Card>
      )
    if (error?.status === 403 || error?.status === 400)
      return (
        <Card>
          <Failure error={error} />
        </Card>
      )
    return current ? <current.component topic={name} /> : <Empty icon="search" title="There is no such tab" />
  }
  return (
    <Page
      title={name}
      parent={{ label: 'Topics', href: paths.topics }}
      description={topic ? describe(topic) : '\u00A0'}
      badges={
        topic && (
          <>
            <Badge {...topicStatus(topic)} />
            {topic.remoteBytes !== undefined && <Badge>{formatBytes(topic.remoteBytes)} in the bucket</Badge>}
            {topic.internal && <Badge>Internal</Badge>}
          </>
        )
      }
      actions={
        topic?.internal === false && (
          <>
            <Button
              icon="plus"
              writes
              needs="addPartitions"
              disabled={topic.mirror !== undefined}
              onClick={() => setDialog({ kind: 'add', topic })}
            >
              Add partitions
            </Button>
            <Button icon="trash" writes needs="deleteTopic" onClick={() => setDialog({ kind: 'delete', topic })}>
              Delete
            </Button>
          </>
        )
      }
    >
      {topic?.mirror && (
        <Notice tone={topic.mirror.state === 'copying' ? 'info' : 'warn'} title="This topic is read-only.">
          It belongs to mirror <a href={paths.mirror(topic.mirror.name)}>{topic.mirror.name}</a> ({topic.mirror.state})
          until it is promoted.
        </Notice>
      )}
      <Tabs
        label="Topic"
        current={tab}
        tabs={TOPIC_TABS.map(({ id, label }) => ({ id, label, href: paths.topic(name, id) }))}
      />
      {content()}
      {dialog?.kind === 'add' && <AddPartitionsDialog name={name} topic={dialog.topic} onClose={close} />}
      {dialog?.kind === 'delete' && <DeleteTopicDialog name={name} topic={dialog.topic} onClose={close} />}
    </Page>
  )
}
