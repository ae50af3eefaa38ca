// A line chart of values over time, drawn by uPlot. Its legend shows the latest values, or those under the pointer.

import 'uplot/dist/uPlot.min.css'

import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import UPlot from 'uplot'

import { useStore } from '../data/store.ts'
import { formatCompact, formatTime } from '../format.ts'
import { colorScheme } from '../layout/theme.ts'
import type { Tone } from './badge.tsx'

const MIN_SPAN_S = 60
/** Samples that are further apart, for example because the tab was hidden, are not connected. */
const MAX_GAP_MS = 45_000
const COLORS = 6
const BINARY_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power)

export interface Series {
  readonly label: string
  /** For a series that has a color elsewhere on the page. Default: a color by position. */
  readonly tone?: Tone
  /** One value for each entry of `timesMs`. Null leaves a gap. */
  readonly values: readonly (number | null)[]
}

export interface TimeChartProps {
  /** The accessible name. */
  readonly label: string
  readonly timesMs: readonly number[]
  readonly series: readonly Series[]
  readonly format?: (value: number) => string
  /** Places the grid lines at powers of two, for sizes in bytes. */
  readonly binary?: boolean
  readonly height?: number
}

/** Resolves a color token for the canvas, which does not understand CSS variables. */
function resolveColor(host: HTMLElement, token: string, className = ''): string {
  const probe = document.createElement('span')
  probe.className = className
  probe.style.color = `var(${token})`
  host.append(probe)
  const { color } = getComputedStyle(probe)
  probe.remove()
  return color
}

function seriesClass(tone: Tone | undefined, position: number): string {
  return tone === undefined ? `series-${position % COLORS}` : `series-toned tone-${tone}`
}

function toData({ timesMs, series }: TimeChartProps): UPlot.AlignedData {
  const followsGap = (index: number) => index > 0 && timesMs[index]! - timesMs[index - 1]! > MAX_GAP_MS
  return [
    timesMs.map((timeMs) => timeMs / 1000),
    ...series.map(({ values }) => values.map((value, index) => (followsGap(index) ? null : value)))
  ]
}

function chartOptions(host: HTMLElement, props: TimeChartProps, onCursor: (index?: number) => void): UPlot.Options {
  const { format = formatCompact, height = 150 } = props
  const axis = {
    stroke: resolveColor(host, '--text-muted'),
    font: `11px ${getComputedStyle(host).fontFamily}`,
    ticks: { show: false }
  }
  return {
    width: host.clientWidth,
    height,
    padding: [8, 4, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: { setCursor: [({ cursor }) => onCursor(cursor.idx ?? undefined)] },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const last = times[times.length - 1] ?? Date.now() / 1000
          return [Math.min(times[0] ?? last, last - MIN_SPAN_S), last]
        }
      },
      y: { range: (_chart, _min, max) => [0, Math.max(4, (max ?? 0) * 1.15)] }
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 90,
        grid: { show: false },
        values: (_chart, ticks) => ticks.map((seconds) => formatTime(seconds * 1000).slice(11))
      },
      {
        ...axis,
        size: props.binary ? 72 : 52,
        space: 28,
        ...(props.binary ? { incrs: BINARY_STEPS } : {}),
        grid: { stroke: resolveColor(host, '--border-subtle'), width: 1 },
        values: (_chart, ticks) => ticks.map((tick) => format(tick))
      }
    ],
    series: [
      {},
      ...props.series.map(({ tone }, index) => {
        const stroke = resolveColor(host, '--series', seriesClass(tone, index))
        const fill = stroke.replace('rgb(', 'rgba(').replace(')', ', 0.08)')
        return { stroke, width: 1.5, points: { show: false }, ...(props.series.length <= 2 ? { fill } : {}) }
      })
    ]
  }
}

export function TimeChart(props: TimeChartProps) {
  const { label, timesMs, series, format = formatCompact } = props
  const host = useRef<HTMLDivElement>(null)
  const chart = useRef<UPlot>(undefined)
  const [cursor, setCursor] = useState<number>()
  const scheme = useStore(colorScheme)

  useLayoutEffect(() => {
    const element = host.current!
    const plot = new UPlot(chartOptions(element, props, setCursor), toData(props), element)
    const observer = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height: plot.height }))
    observer.observe(element)
    chart.current = plot
    return () => {
      observer.disconnect()
      plot.destroy()
    }
  }, [scheme, series.length])
  useLayoutEffect(() => chart.current?.setData(toData(props)), [timesMs.at(-1), timesMs.length, label])

  const index = cursor ?? timesMs.length - 1
  return (
    <figure class="chart" aria-label={label}>
      <figcaption class="chart-legend">
        {series.map(({ label: name, tone, values }, position) => {
          const value = values[index] ?? undefined
          return (
            <span key={name} class={seriesClass(tone, position)}>
              {name} <strong>{value === undefined ? '–' : format(value)}</strong>
            </span>
          )
        })}
        {cursor !== undefined && <time>{formatTime(timesMs[cursor] ?? 0).slice(11)}</time>}
      </figcaption>
      <div ref={host} class="chart-plot" aria-hidden="true" />
      {timesMs.length < 2 && <p class="chart-waiting">Collecting samples…</p>}
    </figure>
  )
}
