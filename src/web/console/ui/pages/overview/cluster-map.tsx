// The picture of the cluster: the controller quorum above the brokers that take their metadata from it.

import type { BrokerView, ControllerView, Overview } from '../../../api/cluster.ts'
import { Badge, Meter, Status, type Tone } from '../../components/badge.tsx'
import { Icon } from '../../components/icon.tsx'
import { Card } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { formatBytes, formatCount, formatNumber, NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { formatRate, type Rates, type Traffic } from './traffic.tsx'

const DISK_WARNING_SHARE = 0.85
const ROLES: Readonly<Record<string, readonly [string, Tone]>> = {
  leader: ['Active', 'info'],
  follower: ['Standby', 'ok'],
  learner: ['Learner', 'neutral'],
  candidate: ['Candidate', 'warn'],
  waiting: ['No quorum', 'warn'],
  down: ['Down', 'danger']
}
const BROKER_TONES: Readonly<Record<string, Tone>> = { active: 'ok', fenced: 'danger', unreachable: 'danger' }

export function brokerStatus({ state, full, standby }: BrokerView): { readonly label: string; readonly tone: Tone } {
  if (state === 'active' && full === true) return { label: 'Disk full', tone: 'danger' }
  if (state === 'active' && standby === true) return { label: 'Standby', tone: 'warn' }
  return { label: state.charAt(0).toUpperCase() + state.slice(1), tone: BROKER_TONES[state] ?? 'warn' }
}

export function DiskMeter({ broker }: { readonly broker: BrokerView }) {
  const { totalBytes = -1, usableBytes = 0 } = broker.usage ?? {}
  const usedBytes = totalBytes - usableBytes
  const tone = broker.full ? 'danger' : usedBytes > DISK_WARNING_SHARE * totalBytes ? 'warn' : 'neutral'
  return (
    <div class="disk">
      <Meter label={`Disk usage of broker ${broker.id}`} value={usedBytes} max={totalBytes} tone={tone} />
      <span>
        {totalBytes > 0 ? `${formatBytes(usableBytes)} free of ${formatBytes(totalBytes)}` : 'Disk space unknown'}
      </span>
    </div>
  )
}

function Controller({ controller }: { readonly controller: ControllerView }) {
  const { id, address, role, entriesBehind = 0 } = controller
  const [label, tone] = ROLES[role] ?? [role, 'neutral']
  const isBehind = entriesBehind > 0 && role !== 'down'
  return (
    <li class={`node controller tone-${tone}`} aria-label={`Controller ${id}`}>
      <div class="node-title">
        <Icon name="controller" />
        <strong>Controller {id}</strong>
        <Status tone={tone}>{label}</Status>
      </div>
      <span class="node-address truncate" title={address}>
        {isBehind ? `${formatCount(entriesBehind, 'entry', 'entries')} behind` : address}
      </span>
    </li>
  )
}

function Broker({ broker, rates }: { readonly broker: BrokerView; readonly rates: Rates | undefined }) {
  const { id, address, host = '', rack, leads, replicas, failedReplicas = 0, disconnectedBrokers } = broker
  const { label, tone } = brokerStatus(broker)
  const figures = [
    ['Leads', leads === undefined ? NO_VALUE : `${formatNumber(leads)} of ${formatNumber(replicas)}`],
    ['Stored', formatBytes(broker.usage?.logBytes)],
    ['Produced', formatRate(rates?.produced)],
    ['Consumed', formatRate(rates?.fetched)]
  ]
  return (
    <li class={`node broker tone-${tone}`} aria-label={`Broker ${id}`}>
      <div class="node-title">
        <Icon name="broker" />
        <a href={paths.broker(id)}>Broker {id}</a>
        <Status tone={tone}>{label}</Status>
      </div>
      <span class="node-address truncate" title={address}>
        {[address, address.startsWith(`${host}:`) ? '' : host, rack].filter(Boolean).join(' · ')}
      </span>
      <dl class="node-figures">
        {figures.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      <DiskMeter broker={broker} />
      {(failedReplicas > 0 || disconnectedBrokers.length > 0) && (
        <div class="row">
          {failedReplicas > 0 && <Badge tone="danger">{formatCount(failedReplicas, 'failed replica')}</Badge>}
          {disconnectedBrokers.map((other) => (
            <Badge key={other} tone="warn">
              Cannot reach broker {other}
            </Badge>
          ))}
        </div>
      )}
    </li>
  )
}

export function ClusterMap({ overview, traffic }: { readonly overview: Overview; readonly traffic: Traffic }) {
  const { brokers, cluster, controllers } = overview
  const voters = controllers.filter(({ role }) => role !== 'learner')
  const up = voters.filter(({ role }) => role !== 'down').length
  return (
    <Card title="Nodes">
      <div class={cluster === undefined ? 'cluster-map no-quorum' : 'cluster-map'}>
        <div class="tier quorum">
          <p class="tier-label">
            <strong>Controller quorum</strong>
            <span>
              {up} of {formatCount(voters.length, 'voter')} up, {Math.floor(voters.length / 2) + 1} needed
              {cluster &&
                ` · term ${formatNumber(cluster.term)} · ${formatCount(cluster.commitIndex, 'entry', 'entries')} committed`}
            </span>
          </p>
          <ul class="nodes">
            {controllers.map((controller) => (
              <Controller key={controller.id} controller={controller} />
            ))}
          </ul>
        </div>
        <p class="tier-link">
          {cluster === undefined ? 'No metadata updates or elections' : 'Metadata and heartbeats'}
        </p>
        <div class="tier">
          <p class="tier-label">
            <strong>Brokers</strong>
            <span>
              {brokers.filter(({ state }) => state === 'active').length} of {brokers.length} active
            </span>
          </p>
          {brokers.length === 0 && <Empty title="No broker is registered" />}
          <ul class="nodes">
            {brokers.map((broker) => (
              <Broker key={broker.id} broker={broker} rates={traffic.at(-1)?.value.get(broker.id)} />
            ))}
          </ul>
        </div>
      </div>
    </Card>
  )
}
