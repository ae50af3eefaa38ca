// The page of one consumer group: its lag over time, the explanation of its state, its tabs and its actions.

import { useLocation } from 'preact-iso/router'
import { useState } from 'preact/hooks'

import type { GroupOverview } from '../../../api/groups.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog } from '../../components/dialog.tsx'
import { Explanation } from '../../components/explanation.tsx'
import { Card, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { TimeChart } from '../../components/time-chart.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useQuery, type QueryState } from '../../data/use-query.ts'
import { useSamples } from '../../data/use-samples.ts'
import { formatCount, formatDuration, formatNumber, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { groupState } from './group-parts.tsx'
import { MembersTab, PartitionsTab, RebalancesTab } from './group-tabs.tsx'
import { ResetDialog } from './reset-dialog.tsx'

const POLL_MS = 3000
/** A group with more topics gets a single line in the chart. */
const CHART_TOPICS_MAX = 5

export function GroupPage({ id, tab = '' }: { readonly id: string; readonly tab?: string }) {
  const query = useQuery<GroupOverview>('/group', { id }, { intervalMs: POLL_MS })
  const [dialog, setDialog] = useState<'reset' | 'delete'>()
  const close = () => setDialog(undefined)
  const { data } = query
  const actions = data && (
    <>
      {/* The dialog starts with a preview, which also works in a read-only console. */}
      <Button icon="history" needs="commitOffsets" onClick={() => setDialog('reset')}>
        Reset offsets
      </Button>
      <Button icon="trash" writes needs="deleteGroup" onClick={() => setDialog('delete')}>
        Delete
      </Button>
    </>
  )
  return (
    <Page
      title={id === '' ? '(empty id)' : id}
      parent={{ label: 'Groups', href: paths.groups }}
      badges={data && <Badge tone={groupState(data.state).tone}>{groupState(data.state).label}</Badge>}
      actions={actions}
    >
      <Loaded query={query}>
        {(group) => (
          <>
            <Figures group={group} />
            <Explanation subject={{ group: id }} revision={`${group.state} ${group.members} ${group.lag === 0}`} />
            <LagChart id={id} query={query} />
            <Tabs
              label="Group"
              current={tab}
              tabs={[
                { id: '', label: 'Partitions', count: group.partitions },
                { id: 'members', label: 'Members', count: group.members },
                { id: 'rebalances', label: 'Rebalances', count: group.rebalances.length }
              ].map((one) => ({ ...one, href: paths.group(id, one.id) }))}
            />
            <Card flush>
              {tab === 'members' ? (
                <MembersTab id={id} />
              ) : tab === 'rebalances' ? (
                <RebalancesTab rebalances={group.rebalances} />
              ) : (
                <PartitionsTab id={id} />
              )}
            </Card>
            {dialog === 'reset' && <ResetDialog group={group} onClose={close} />}
            {dialog === 'delete' && <DeleteDialog group={group} onClose={close} />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Figures({ group }: { readonly group: GroupOverview }) {
  const { assignor, behindMs, coordinator, lag, members, partitions, topics, type, unavailablePartitions } = group
  const unknown = unavailablePartitions + group.uncommittedPartitions
  return (
    <Stats>
      <Stat
        label="Lag"
        value={formatNumber(lag)}
        tone={unavailablePartitions > 0 ? 'warn' : undefined}
        detail={unknown > 0 ? `unknown for ${formatCount(unknown, 'partition')}` : 'records'}
      />
      <Stat label="Time lag" value={behindMs > 0 ? formatDuration(behindMs) : NO_VALUE} detail="oldest unread record" />
      <Stat label="Members" value={formatNumber(members)} detail={`${type} protocol${assignor && `, ${assignor}`}`} />
      <Stat label="Partitions" value={formatNumber(partitions)} detail={`in ${formatCount(topics.length, 'topic')}`} />
      <Stat label="Coordinator" value={<a href={paths.broker(coordinator)}>Broker {coordinator}</a>} />
    </Stats>
  )
}

function LagChart({ id, query }: { readonly id: string; readonly query: QueryState<GroupOverview> }) {
  // An incomplete lag is a gap in the chart, because it would look like progress.
  const samples = useSamples(`group:${id}`, query, ({ lag, topics, unavailablePartitions }) =>
    unavailablePartitions > 0 ? undefined : { lag, topics: topics.length > CHART_TOPICS_MAX ? [] : topics }
  )
  const topics = query.data?.topics ?? []
  const series =
    topics.length > 1 && topics.length <= CHART_TOPICS_MAX
      ? topics.map(({ topic }) => ({
          label: topic,
          values: samples.map(({ value }) => value?.topics.find((one) => one.topic === topic)?.lag ?? null)
        }))
      : [{ label: 'Records', values: samples.map(({ value }) => value?.lag ?? null) }]
  return (
    <Card title="Lag over time" description="Sampled while this page is open.">
      <TimeChart label="Lag over time" timesMs={samples.map(({ timeMs }) => timeMs)} series={series} height={120} />
    </Card>
  )
}

function DeleteDialog({ group, onClose }: { readonly group: GroupOverview; readonly onClose: () => void }) {
  const { route } = useLocation()
  const { group: id, members, partitions } = group
  const remove = async () => {
    await api.delete('/group', { id })
    showToast(`Deleted group ${id}`)
    route(paths.groups)
  }
  return (
    <ConfirmDialog
      title="Delete this group?"
      submitLabel="Delete group"
      typeToConfirm={members === 0 && /^[ -~]{1,100}$/.test(id) ? id : undefined}
      disabled={members > 0}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This permanently deletes <strong>{id}</strong> and its offsets in {formatCount(partitions, 'partition')}.
        Consumers that use this id later will not resume where the group stopped.
      </p>
      {members > 0 && (
        <Notice tone="warn">The group has {formatCount(members, 'active member')}. Stop its consumers first.</Notice>
      )}
    </ConfirmDialog>
  )
}
