// The start page: the cluster's health with its reasons, its nodes, its throughput and its recent changes.

import type { HealthEntry } from '../../../../../client/findings/entry.ts'
import { HEALTH_FINDINGS } from '../../../../../client/findings/health-catalog.ts'
import './overview.css'

import type { Overview } from '../../../api/cluster.ts'
import { Badge } from '../../components/badge.tsx'
import { LinkButton } from '../../components/button.tsx'
import { Icon } from '../../components/icon.tsx'
import { Card, Page, Stat, Stats } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { formatBytes, formatCount, formatNumber, formatSentence } from '../../format.ts'
import { paths, withQuery } from '../../paths.ts'
import { RecentHistory } from '../history/history-view.tsx'
import { ClusterMap } from './cluster-map.tsx'
import { DoctorCard } from './doctor-card.tsx'
import { LossCard } from './loss-card.tsx'
import { formatRate, sumRates, TrafficCard, useOverview, type Traffic } from './traffic.tsx'

/** During an upgrade, the server may report a code that this page does not know. */
const ENTRIES: Readonly<Partial<Record<string, HealthEntry>>> = HEALTH_FINDINGS

const LINKS = {
  topics: ['Show the topics', withQuery(paths.topics, { show: 'unhealthy' })],
  moves: ['Show the moves', paths.moves]
} as const

function linkFor(code: string): readonly [string, string] | undefined {
  const page = ENTRIES[code]?.page
  return page === undefined ? undefined : LINKS[page]
}

function isTolerated(code: string): boolean {
  return ENTRIES[code]?.tolerated === true
}

function Health({ overview: { problems, warnings } }: { readonly overview: Overview }) {
  const tone = problems.length === 0 ? 'ok' : problems.every(({ code }) => isTolerated(code)) ? 'warn' : 'danger'
  const findings = [
    ...problems.map((problem) => ({ ...problem, tone: isTolerated(problem.code) ? 'warn' : 'danger' }) as const),
    ...warnings.map((warning) => ({ ...warning, tone: 'info' }) as const)
  ]
  return (
    <section class={`card health tone-${tone}`} aria-label="Health">
      <div class="health-summary" role="status">
        <span class="health-icon">
          <Icon name={tone} />
        </span>
        <h2>{tone === 'ok' ? 'Healthy' : `Unhealthy: ${formatCount(problems.length, 'problem')}`}</h2>
        {tone === 'ok' && (
          <p class="muted">Every node is up, and every partition has a leader and all its replicas in sync.</p>
        )}
      </div>
      {findings.length > 0 && (
        <ul class="health-findings">
          {findings.map(({ code, message, tone: findingTone }, index) => {
            const [label, href] = linkFor(code) ?? []
            return (
              <li key={`${code} ${index}`} class={`tone-${findingTone}`}>
                <Icon name={findingTone} />
                <p>
                  {formatSentence(message)} {href && <a href={href}>{label}</a>}
                </p>
              </li>
            )
          })}
        </ul>
      )}
    </section>
  )
}

function Figures({
  overview: { brokers, cluster },
  traffic
}: {
  readonly overview: Overview
  readonly traffic: Traffic
}) {
  const sizes = brokers.flatMap(({ usage }) => usage?.logBytes ?? [])
  return (
    <Stats>
      <Stat label="Topics" value={formatNumber(cluster?.topics)} />
      <Stat label="Partitions" value={formatNumber(cluster?.partitions)} />
      <Stat
        label="Under-replicated"
        value={formatNumber(cluster?.underReplicated)}
        tone={cluster?.underReplicated ? 'warn' : 'neutral'}
      />
      <Stat
        label="Stored, all replicas"
        value={formatBytes(sizes.length === 0 ? undefined : sizes.reduce((a, b) => a + b))}
      />
      <Stat label="Produced" value={formatRate(sumRates(traffic.at(-1), 'produced'))} />
      <Stat label="Consumed" value={formatRate(sumRates(traffic.at(-1), 'fetched'))} />
    </Stats>
  )
}

export function OverviewPage() {
  const { overview, traffic } = useOverview()
  const clusterId = overview.data?.cluster?.id
  if (overview.error?.status === 403) {
    return (
      <Page title="Overview">
        <Card>
          <Empty
            icon="lock"
            title="You do not have permission"
            action={<LinkButton href={paths.topics}>Show your topics</LinkButton>}
          >
            <p>{formatSentence(overview.error.message)}</p>
            <p>The other pages show the topics and groups that you may describe.</p>
          </Empty>
        </Card>
      </Page>
    )
  }
  return (
    <Page title="Overview" badges={clusterId && <Badge title="Cluster id">{clusterId}</Badge>}>
      <Loaded query={overview} rows={8}>
        {(data) => (
          <>
            <Health overview={data} />
            {data.problems.some(({ code }) => code === 'data-loss') && <LossCard />}
            <Figures overview={data} traffic={traffic} />
            <div class="overview-grid">
              <div class="stack">
                <ClusterMap overview={data} traffic={traffic} />
                <TrafficCard traffic={traffic} />
              </div>
              <div class="stack">
                <RecentHistory />
                <DoctorCard key={data.problems.map(({ code }) => code).join()} />
              </div>
            </div>
          </>
        )}
      </Loaded>
    </Page>
  )
}
