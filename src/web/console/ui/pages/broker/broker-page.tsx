// The page of one broker: its state, traffic, replicas, settings and history.

import type { BrokerReplica, BrokerReplicas, BrokerView } from '../../../api/cluster.ts'
import { Badge, Status, type Tone } from '../../components/badge.tsx'
import { Explanation } from '../../components/explanation.tsx'
import { Card, Facts, Page, Stat, Stats, Tabs } from '../../components/page.tsx'
import { Settings } from '../../components/settings.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { useList } from '../../data/use-list.ts'
import { formatBytes, formatDuration, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { HistoryView } from '../history/history-view.tsx'
import { brokerStatus, DiskMeter } from '../overview/cluster-map.tsx'
import { TrafficCard, useOverview, type Traffic } from '../overview/traffic.tsx'

const TABS = { '': 'Summary', replicas: 'Replicas', settings: 'Settings', history: 'History' }
const ROLES: Readonly<Record<BrokerReplica['role'], readonly [string, Tone]>> = {
  leader: ['Leader', 'info'],
  follower: ['Follower', 'ok'],
  'out-of-sync': ['Out of sync', 'warn'],
  unknown: ['Unknown', 'neutral']
}
const COLUMNS: readonly Column<BrokerReplica>[] = [
  {
    header: 'Partition',
    sort: 'name',
    wide: true,
    cell: ({ topic, partition }) => <a href={paths.topic(topic, '', { q: partition })}>{`${topic}:${partition}`}</a>
  },
  { header: 'Role', cell: ({ role }) => <Status tone={ROLES[role][1]}>{ROLES[role][0]}</Status> },
  {
    header: 'Records behind',
    sort: 'lag',
    numeric: true,
    secondary: true,
    cell: ({ offsetLag }) => formatNumber(offsetLag)
  },
  { header: 'Size', sort: 'size', numeric: true, cell: ({ sizeBytes }) => formatBytes(sizeBytes) }
]

function Replicas({ id }: { readonly id: number }) {
  const list = useList<BrokerReplicas>(`/brokers/${id}/replicas`, {}, { sort: '-size' })
  return (
    <Card flush>
      <ListTable
        label="Replicas"
        list={list}
        columns={COLUMNS}
        rowKey={({ topic, partition }) => `${topic} ${partition}`}
        search="Filter replicas"
        toolbar={<code class="muted wrap">{list.data?.path}</code>}
        empty={<Empty title="This broker hosts no replicas" />}
      />
    </Card>
  )
}

function Summary({ broker, traffic }: { readonly broker: BrokerView; readonly traffic: Traffic }) {
  const { id, usage, failedReplicas } = broker
  const address = (text: string | undefined) => (text ? <code>{text}</code> : undefined)
  return (
    <>
      <Stats>
        <Stat label="Partitions led" value={formatNumber(broker.leads)} />
        <Stat label="Replicas" value={formatNumber(broker.replicas)} />
        <Stat
          label="Failed replicas"
          value={formatNumber(failedReplicas)}
          tone={failedReplicas ? 'danger' : 'neutral'}
        />
        <Stat label="Stored" value={formatBytes(usage?.logBytes)} />
        <Stat label="Uptime" value={formatDuration(usage?.uptimeMs)} />
      </Stats>
      <Explanation subject={{ broker: id }} revision={brokerStatus(broker).label} />
      <div class="columns">
        <TrafficCard traffic={traffic} brokerId={id} />
        <Card title="Details">
          <Facts
            facts={[
              ['gRPC address', address(broker.address)],
              ['Kafka address', address(broker.kafkaAddress)],
              ['HTTP address', address(broker.httpAddress)],
              ['Host', broker.host],
              ['Rack', broker.rack || undefined],
              ['Version', broker.version === '' ? '0.2 or earlier' : broker.version],
              ['Disk', <DiskMeter key="disk" broker={broker} />]
            ]}
          />
        </Card>
      </div>
    </>
  )
}

export function BrokerPage({ id, tab = '' }: { readonly id: string; readonly tab?: string }) {
  const { overview, traffic } = useOverview()
  const broker = overview.data?.brokers.find((candidate) => String(candidate.id) === id)
  const status = broker && brokerStatus(broker)
  const content = (found: BrokerView) => {
    if (tab === 'replicas') return <Replicas id={found.id} />
    if (tab === 'settings') return <Settings scope="broker" name={id} />
    return tab === 'history' ? <HistoryView broker={found.id} /> : <Summary broker={found} traffic={traffic} />
  }
  return (
    <Page
      title={`Broker ${id}`}
      parent={{ label: 'Overview', href: paths.overview }}
      badges={status && <Badge tone={status.tone}>{status.label}</Badge>}
    >
      <Loaded query={overview}>
        {() =>
          broker === undefined ? (
            <Empty icon="search" title="Not found">
              No broker with this id is registered.
            </Empty>
          ) : (
            <>
              <Tabs
                label="Broker"
                current={tab}
                tabs={Object.entries(TABS).map(([name, label]) => ({
                  id: name,
                  label,
                  href: paths.broker(broker.id, name)
                }))}
              />
              {content(broker)}
            </>
          )
        }
      </Loaded>
    </Page>
  )
}
