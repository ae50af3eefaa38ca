// The page that shows the backup in the bucket, a running restore, and the deleted topics.

import type { BackupProblem, BackupView } from '../../../api/backup.ts'
import { Card, Facts, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Ago, Command, Prose, shellQuote } from '../../components/text.tsx'
import { useList } from '../../data/use-list.ts'
import { formatCount, formatDuration, formatNumber, formatSentence, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { DeletedTopics } from './deleted-topics.tsx'

const TABS = [
  { id: '', label: 'Bucket', href: paths.backup },
  { id: 'deleted', label: 'Deleted topics', href: paths.deletedTopics }
]
const COLUMNS: readonly Column<BackupProblem>[] = [
  { header: 'Topic', cell: ({ topic }) => <a href={paths.topic(topic)}>{topic}</a> },
  { header: 'Reason', wide: true, cell: ({ message }) => message }
]

export function BackupPage({ tab = '' }: { readonly tab?: string }) {
  return (
    <Page title="Backup" description="What can be brought back after a lost cluster or a deleted topic.">
      <Tabs label="Backup" current={tab} tabs={TABS} />
      {tab === 'deleted' ? <DeletedTopics /> : <BucketTab />}
    </Page>
  )
}

function BucketTab() {
  const list = useList<BackupView>('/backup', {})
  return (
    <Loaded query={list}>
      {({ backup, restore, total }) => (
        <>
          {restore.state === 'running' && (
            <Notice title="A restore is running.">
              {formatNumber(restore.restoredPartitions)} of {formatCount(restore.partitions, 'partition')} have been
              restored from {restore.url}.
            </Notice>
          )}
          {[...restore.problems, ...backup.problems].map(({ message }) => (
            <Notice key={message} tone="warn">
              <Prose text={formatSentence(message)} />
            </Notice>
          ))}
          {backup.url === '' ? <NoBucket /> : <Summary backup={backup} />}
          {total > 0 && (
            <Card flush title="Left out" description="The newest restore point lacks the records of these topics.">
              <ListTable
                list={list}
                label="Topics left out"
                columns={COLUMNS}
                rowKey={({ topic }) => topic}
                empty={null}
              />
            </Card>
          )}
        </>
      )}
    </Loaded>
  )
}

function NoBucket() {
  return (
    <Card>
      <Empty icon="bucket" title="Records are not backed up">
        Set <code>remote.storage.url</code> on the brokers to back up continuously to a bucket.
      </Empty>
    </Card>
  )
}

function Summary({ backup }: Pick<BackupView, 'backup'>) {
  const { ageMs, archiveId, current, intervalMs, newest, oldest, retentionMs, url } = backup
  return (
    <>
      <Stats>
        <Stat label="State" value={current ? 'Current' : 'Behind'} tone={current ? 'ok' : 'warn'} />
        <Stat label="A restore would lose" value={ageMs < 0 ? 'Everything' : formatDuration(ageMs)} />
        <Stat
          label="Newest restore point"
          value={newest ? <Ago timeMs={newest.timeMs} /> : NO_VALUE}
          detail={`every ${formatDuration(intervalMs)} if anything changed`}
        />
        <Stat
          label="Oldest restore point"
          value={oldest ? <Ago timeMs={oldest.timeMs} /> : NO_VALUE}
          detail={`kept for ${formatDuration(retentionMs)}`}
        />
      </Stats>
      <Card title="Location">
        <Facts
          facts={[
            ['URL', url],
            ['Archive', archiveId || undefined]
          ]}
        />
      </Card>
      {newest && (
        <Card title="Restoring" description="Start an empty cluster of any size, and run this against it.">
          <Command text={`weir cluster restore --from ${shellQuote(url)} --archive ${archiveId}`} />
        </Card>
      )}
    </>
  )
}
