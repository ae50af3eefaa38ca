// The page that shows the backup in the bucket, a running restore, and the deleted topics.

import { backupState, damagedOffsets } from '../../../../../lib/base/backup-text.ts'
import type { BackupDamage, BackupProblem, BackupView } from '../../../api/backup.ts'
import { Card, Facts, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { ListTable, Table, type Column } from '../../components/table.tsx'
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
const DAMAGE_COLUMNS: readonly Column<BackupDamage>[] = [
  { header: 'Topic', cell: ({ topic }) => topic || NO_VALUE },
  { header: 'Partition', numeric: true, cell: ({ partition }) => (partition < 0 ? NO_VALUE : partition) },
  { header: 'Offsets', cell: damagedOffsets },
  { header: 'Damage', cell: ({ code }) => code },
  { header: 'Object', wide: true, secondary: true, cell: ({ key }) => key }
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
          {[...restore.problems, ...backup.problems].map(({ code, message }) => (
            <Notice key={message} tone={code === 'damaged' ? 'danger' : 'warn'}>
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
  const state = backupState(backup)
  const isDamaged = state === 'damaged'
  const verified = (timeMs: number | undefined) => (timeMs === undefined ? 'Not yet' : <Ago timeMs={timeMs} />)
  return (
    <>
      <Stats>
        <Stat
          label="State"
          value={state[0]!.toUpperCase() + state.slice(1)}
          tone={current ? 'ok' : isDamaged ? 'danger' : 'warn'}
        />
        <Stat
          label="A restore would lose"
          value={ageMs < 0 ? 'Everything' : formatDuration(ageMs)}
          detail={isDamaged && 'and the damaged records'}
        />
        <Stat
          label="Newest restore point"
          value={newest ? <Ago timeMs={newest.timeMs} /> : NO_VALUE}
          detail={`every ${formatDuration(intervalMs)} if anything changed`}
        />
        <Stat
          label="Oldest restore point"
          value={oldest ? <Ago timeMs={oldest.timeMs} /> : NO_VALUE}
          detail={damageDetail(backup) ?? `kept for ${formatDuration(retentionMs)}`}
        />
      </Stats>
      {backup.damage.length > 0 && (
        <Card flush title="Damage" description="The brokers upload these records again if a replica still has them.">
          <Table
            label="Damaged objects"
            columns={DAMAGE_COLUMNS}
            rows={backup.damage}
            rowKey={(one) => JSON.stringify(one)}
          />
        </Card>
      )}
      <Card title="Bucket">
        <Facts
          facts={[
            ['URL', url],
            ['Archive', archiveId || undefined],
            ['Existence verified', verified(backup.existenceVerifiedMs)],
            ['Content verified', verified(backup.contentVerifiedMs)]
          ]}
        />
      </Card>
      {newest && (
        <>
          <Card title="Restoring a topic" description="This creates a new topic in this cluster.">
            <Command text={`weir topic restore NAME --at ${new Date(newest.timeMs).toISOString()} --as NEW_NAME`} />
          </Card>
          <Card
            title="Restoring the cluster"
            description="Start an empty cluster of any size, and run this against it."
          >
            <Command text={`weir cluster restore --from ${shellQuote(url)} --archive ${archiveId}`} />
          </Card>
        </>
      )}
    </>
  )
}

function damageDetail(backup: { readonly damage: readonly unknown[]; readonly damageIncomplete?: boolean }) {
  if (backup.damageIncomplete) return 'more may be damaged than is listed'
  return backup.damage.length > 0 ? 'some points are damaged' : undefined
}
