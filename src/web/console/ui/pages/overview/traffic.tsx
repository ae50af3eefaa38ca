// Derives throughput from the cumulative byte counters of the brokers, and draws it.

import type { BrokerView, Overview } from '../../../api/cluster.ts'
import { Card } from '../../components/page.tsx'
import { TimeChart } from '../../components/time-chart.tsx'
import { useQuery } from '../../data/use-query.ts'
import { useSamples, type Sample } from '../../data/use-samples.ts'
import { formatBytes, NO_VALUE } from '../../format.ts'

const POLL_MS = 3000
/** After a longer pause, the average would say little about the present. */
const MAX_INTERVAL_MS = 45_000

/** Bytes per second. */
export interface Rates {
  readonly produced: number
  readonly fetched: number
}

/** The rates by broker id. A broker is missing if it did not respond twice in a row, or restarted in between. */
export type Traffic = readonly Sample<ReadonlyMap<number, Rates>>[]

type Counters = ReadonlyMap<number, BrokerView['usage']>

function ratesBetween(earlier: Sample<Counters>, later: Sample<Counters>): ReadonlyMap<number, Rates> {
  const rates = new Map<number, Rates>()
  for (const [id, now] of later.value) {
    const before = earlier.value.get(id)
    if (now === undefined || before?.startTimeMs !== now.startTimeMs) continue
    const elapsedMs = now.uptimeMs - before.uptimeMs
    if (elapsedMs <= 0 || elapsedMs > MAX_INTERVAL_MS) continue
    rates.set(id, {
      produced: (1000 * (now.producedBytes - before.producedBytes)) / elapsedMs,
      fetched: (1000 * (now.fetchedBytes - before.fetchedBytes)) / elapsedMs
    })
  }
  return rates
}

/** Polls the overview, and returns it with the traffic that this tab has observed. */
export function useOverview() {
  const overview = useQuery<Overview>('/overview', {}, { intervalMs: POLL_MS })
  const samples = useSamples('traffic', overview, ({ brokers }) => new Map(brokers.map(({ id, usage }) => [id, usage])))
  const traffic: Traffic = samples
    .slice(1)
    .map((sample, index) => ({ timeMs: sample.timeMs, value: ratesBetween(samples[index]!, sample) }))
  return { overview, traffic }
}

export function formatRate(bytesPerSecond: number | undefined): string {
  return bytesPerSecond === undefined ? NO_VALUE : `${formatBytes(bytesPerSecond)}/s`
}

/** Adds up the rates of all brokers, or returns that of one. Returns undefined if none is known. */
export function sumRates(
  sample: Traffic[number] | undefined,
  kind: keyof Rates,
  brokerId?: number
): number | undefined {
  const rates = [...(sample?.value ?? [])].filter(([id]) => brokerId === undefined || id === brokerId)
  return rates.length === 0 ? undefined : rates.reduce((sum, [, rate]) => sum + rate[kind], 0)
}

export function TrafficCard({ traffic, brokerId }: { readonly traffic: Traffic; readonly brokerId?: number }) {
  const valuesOf = (kind: keyof Rates) => traffic.map((sample) => sumRates(sample, kind, brokerId) ?? null)
  return (
    <Card title="Throughput" description="Client traffic since you opened the console, without replication.">
      <TimeChart
        label="Throughput"
        binary
        height={170}
        format={formatRate}
        timesMs={traffic.map(({ timeMs }) => timeMs)}
        series={[
          { label: 'Produced', values: valuesOf('produced') },
          { label: 'Consumed', values: valuesOf('fetched') }
        ]}
      />
    </Card>
  )
}
