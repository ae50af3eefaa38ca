// The page of one mirror: its progress, problems, topics and groups.

import type { MirrorOverview, MirrorView } from '../../../api/mirrors.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Empty, ErrorNotice, Notice } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Command, Prose } from '../../components/text.tsx'
import { api } from '../../data/api.ts'
import { useAction } from '../../data/use-action.ts'
import { useList } from '../../data/use-list.ts'
import { formatBytes, formatDuration, formatNumber, formatSentence } from '../../format.ts'
import { paths } from '../../paths.ts'
import { GROUP_COLUMNS, known, STATE_TONES, TOPIC_COLUMNS } from './mirror-columns.tsx'

export function MirrorPage({ name, tab = '' }: { readonly name: string; readonly tab?: string }) {
  // The keys keep one tab's rows from being shown with the other's columns.
  return tab === 'groups' ? (
    <MirrorTab key="groups" name={name} kind="groups" columns={GROUP_COLUMNS} rowKey={(row) => row.group} />
  ) : (
    <MirrorTab key="topics" name={name} kind="topics" columns={TOPIC_COLUMNS} rowKey={(row) => row.name} />
  )
}

function MirrorTab<Item>(props: {
  readonly name: string
  readonly kind: 'topics' | 'groups'
  readonly columns: readonly Column<Item>[]
  readonly rowKey: (item: Item) => string
}) {
  const { columns, kind, name, rowKey } = props
  const list = useList<MirrorView<Item>>(`/mirror/${kind}`, { name }, { sort: 'state' })
  const mirror = list.data?.mirror
  const isPaused = mirror?.state === 'paused'
  const isUnfinished = mirror !== undefined && mirror.state !== 'promoted'
  const toggle = useAction(() => api.post('/mirror/pause', { name, paused: !isPaused }))
  const tabs = [
    { id: 'topics', label: 'Topics', href: paths.mirror(name), count: mirror?.topicCount },
    { id: 'groups', label: 'Groups', href: paths.mirror(name, 'groups'), count: mirror?.groupCount }
  ]
  return (
    <Page
      title={name}
      parent={{ label: 'Mirrors', href: paths.mirrors }}
      description={mirror ? `Source: ${mirror.source.join(', ')}` : '\u00A0'}
      badges={
        mirror && (
          <>
            <Badge tone={STATE_TONES[mirror.state]}>{mirror.state}</Badge>
            {isUnfinished && mirror.caughtUp && <Badge tone="ok">caught up</Badge>}
          </>
        )
      }
      actions={
        isUnfinished && (
          <Button
            icon={isPaused ? 'play' : 'pause'}
            writes
            needs="alterCluster"
            pending={toggle.pending}
            onClick={toggle.run}
          >
            {isPaused ? 'Resume' : 'Pause'}
          </Button>
        )
      }
    >
      <ErrorNotice error={toggle.error} />
      {isUnfinished && <Progress mirror={mirror} />}
      <Tabs label="Mirror" current={kind} tabs={tabs} />
      <Card flush>
        <ListTable
          list={list}
          label={`Mirrored ${kind}`}
          search="Filter by name"
          columns={columns}
          rowKey={rowKey}
          empty={<Empty title={`No ${kind} to show`} />}
        />
      </Card>
      {isUnfinished && (
        <Card
          title="Switching over"
          description="Stop the source's producers and consumers, then make the topics writable."
        >
          <Command text={`weir mirror promote ${name}`} />
        </Card>
      )}
    </Page>
  )
}

function Progress({ mirror }: { readonly mirror: MirrorOverview }) {
  const { name, omittedNotices, problems, progress, settings, warnings } = mirror
  const limit = settings.bytesPerSecond > 0 && `limited to ${formatBytes(settings.bytesPerSecond)}/s`
  const lagDetail = progress.lagOffsets > 0 ? `offsets, ${formatDuration(progress.lagMs)} behind` : 'offsets'
  return (
    <>
      <Stats>
        <Stat
          label="Copied"
          value={formatNumber(progress.copiedOffsets)}
          detail={`offsets, ${formatBytes(progress.sizeBytes)}`}
        />
        <Stat label="Lag" value={formatNumber(known(progress.lagOffsets))} detail={lagDetail} />
        <Stat label="Rate" value={`${formatBytes(progress.bytesPerSecond)}/s`} detail={limit} />
        <Stat label="Time left" value={formatDuration(progress.etaMs > 0 ? progress.etaMs : undefined)} />
        {mirror.schemaRegistryUrl !== undefined && (
          <Stat label="Schemas" value={formatNumber(mirror.schemaVersions)} detail="versions copied" />
        )}
      </Stats>
      {[...problems, ...warnings].map(({ message, needsAction }, index) => (
        <Notice key={message} tone={index < problems.length || needsAction ? 'warn' : 'info'}>
          <Prose text={formatSentence(message)} />
        </Notice>
      ))}
      {omittedNotices > 0 && (
        <p class="muted">
          <code>weir mirror status {name}</code> reports {formatNumber(omittedNotices)} more.
        </p>
      )}
    </>
  )
}
