// The first tab of a topic: an explanation of its state, and every partition with the offsets of its replicas.

import './partitions.css'

import { useRef } from 'preact/hooks'

import type { Page } from '../../../api/responses.ts'
import type { PartitionRow, ReplicaRow } from '../../../api/topics.ts'
import { Badge, Status, type Tone } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Explanation, ExplanationBody } from '../../components/explanation.tsx'
import { SearchBox, Segmented } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { Pager } from '../../components/table.tsx'
import { useList } from '../../data/use-list.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatNumber, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { topicApiPath } from '../topics/topic-dialogs.tsx'
import { ReplicaBar, ReplicaLegend, scaleOf } from './replica-bar.tsx'

const POLL_MS = 2000
const PAGE_SIZE = 20
const FILTERS = [
  { value: 'all', label: 'All' },
  { value: 'unhealthy', label: 'Unhealthy' }
]

const formatOffset = (offset: number) => (offset < 0 ? NO_VALUE : formatNumber(offset))

function replicaStatus(
  { broker, eligible, fenced, inSync, state, throttled }: ReplicaRow,
  leader: number
): readonly [string, Tone] {
  if (state === 'failed') return ['Disk error', 'danger']
  if (state === 'unknown') return fenced ? [eligible ? 'Down, eligible' : 'Down', 'danger'] : ['No response', 'warn']
  if (state === 'offline') return ['Opening', 'warn']
  if (broker === leader) return ['Leader', 'info']
  if (eligible) return ['Eligible', 'warn']
  return inSync ? ['In sync', 'ok'] : [throttled ? 'Throttled' : 'Out of sync', 'warn']
}

/** Changes whenever a leader or the state of a replica changes. */
function revisionOf(partitions: readonly PartitionRow[]): string {
  return partitions.map(({ leader, replicas }) => replicas.map((replica) => replicaStatus(replica, leader)[0])).join()
}

function PartitionProblem({ partition }: { readonly partition: PartitionRow }) {
  if (partition.leader < 0) return <Badge tone="danger">No leader</Badge>
  if (partition.underMinIsr) return <Badge tone="danger">Below min. ISR</Badge>
  if (partition.replicas.every(({ inSync }) => inSync)) return null
  return partition.moving ? <Badge tone="info">Moving</Badge> : <Badge tone="warn">Under-replicated</Badge>
}

/**
 * Fills in the offsets that this page last saw for each replica that no longer responds. Nobody else knows those of a
 * failed leader, and without them it could not be seen falling behind.
 */
function useLastSeenOffsets(partition: PartitionRow): PartitionRow {
  const lastSeen = useRef(new Map<number, ReplicaRow>()).current
  const replicas = partition.replicas.map((replica) => {
    if (replica.state !== 'unknown') lastSeen.set(replica.broker, replica)
    const { logStartOffset, highWatermark, logEndOffset } = lastSeen.get(replica.broker) ?? replica
    return { ...replica, logStartOffset, highWatermark, logEndOffset: Math.max(logEndOffset, replica.logEndOffset) }
  })
  return { ...partition, replicas }
}

function Partition({ topic, reported }: { readonly topic: string; readonly reported: PartitionRow }) {
  const partition = useLastSeenOffsets(reported)
  const { partition: index, leader, leaderEpoch, replicas } = partition
  const [{ explain }, setUrl] = useUrlState()
  const isExplained = explain === String(index)
  const scale = scaleOf(partition)
  return (
    <tbody aria-label={`Partition ${index}`}>
      {replicas.map((replica, position) => {
        const [label, tone] = replicaStatus(replica, leader)
        return (
          <tr key={replica.broker} class={`tone-${tone} ${replica.state}`}>
            {position === 0 && (
              <th scope="rowgroup" rowSpan={replicas.length}>
                <div class="partition-name">
                  <strong>{index}</strong>
                  <span class="secondary">epoch {leaderEpoch}</span>
                </div>
                <span class="secondary">
                  <PartitionProblem partition={partition} />
                </span>
              </th>
            )}
            <td class="replica-name">
              <a href={paths.broker(replica.broker)}>Broker {replica.broker}</a>
              <Status tone={tone} title={replica.error}>
                {label}
              </Status>
            </td>
            <td class="replica-log">
              <ReplicaBar partition={partition} replica={replica} scale={scale} />
            </td>
            <td class="numeric secondary muted">{formatOffset(replica.logStartOffset)}</td>
            <td class="numeric secondary">{formatOffset(replica.highWatermark)}</td>
            <td class="numeric">{formatOffset(replica.logEndOffset)}</td>
            {position === 0 && (
              <td class="actions" rowSpan={replicas.length}>
                <Button
                  variant="ghost"
                  small
                  icon="info"
                  label={`Explain partition ${index}`}
                  expanded={isExplained}
                  onClick={() => setUrl({ explain: isExplained ? undefined : index })}
                />
              </td>
            )}
          </tr>
        )
      })}
      {isExplained && (
        <tr class="detail">
          <td colSpan={7}>
            <ExplanationBody showNotes subject={{ topic, partition: index }} revision={revisionOf([partition])} />
          </td>
        </tr>
      )}
    </tbody>
  )
}

function PartitionTable({ topic, rows }: { readonly topic: string; readonly rows: readonly PartitionRow[] }) {
  return (
    <div class="table-scroll">
      <table class="table partitions" aria-label="Partitions">
        <thead>
          <tr>
            <th scope="col">
              <span class="partition-header">Partition</span>
            </th>
            <th scope="col">Replica</th>
            <th scope="col">Log</th>
            <th scope="col" class="numeric secondary">
              Log start
            </th>
            <th scope="col" class="numeric secondary">
              High watermark
            </th>
            <th scope="col" class="numeric">
              Log end
            </th>
            <th scope="col" class="actions">
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        {rows.map((partition) => (
          <Partition key={partition.partition} topic={topic} reported={partition} />
        ))}
      </table>
    </div>
  )
}

export function PartitionsTab({ topic }: { readonly topic: string }) {
  const [url] = useUrlState()
  const show = url['show'] === 'unhealthy' ? 'unhealthy' : 'all'
  const list = useList<Page<PartitionRow>>(
    `${topicApiPath(topic)}/partitions`,
    { show },
    { limit: PAGE_SIZE, intervalMs: POLL_MS }
  )
  const empty =
    list.q === '' ? (
      <Empty icon="ok" tone="ok" title="Every partition is healthy" />
    ) : (
      <Empty icon="search" title="No matches">
        No partition in this view has the number “{list.q}”.
      </Empty>
    )
  return (
    <>
      <Explanation subject={{ topic }} revision={list.data && revisionOf(list.data.items)} />
      <Card flush>
        <div class="toolbar">
          <SearchBox label="Partition number" value={list.q} onChange={list.setQ} />
          <Segmented
            label="Show"
            value={show}
            options={FILTERS}
            onChange={(to) => list.setFilter({ show: to === 'all' ? undefined : to })}
          />
        </div>
        <div aria-busy={list.loading}>
          <Loaded query={list} rows={6}>
            {({ items }) => (items.length === 0 ? empty : <PartitionTable topic={topic} rows={items} />)}
          </Loaded>
        </div>
        <Pager list={list} label="Partitions" />
        <ReplicaLegend />
      </Card>
    </>
  )
}
