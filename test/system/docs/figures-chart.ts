// Draws the ratios of Weir's headline results to Kafka's as an SVG bar chart.

import type { BenchmarkResult } from '../../tools/bench/peers/kafka/benchmark.ts'
import { LOAD_HEADLINES } from '../../tools/bench/peers/kafka/published.ts'
import { formatNumber, readResults } from '../../tools/bench/peers/kafka/results.ts'
import { isWorse, resultOf } from './figures.ts'

export const FIGURES_PAGE = 'docs/reference/figures.md'
export const FIGURES_CHART_FILE = 'docs/reference/figures.svg'

const WIDTH = 880
const TOP = 62
const ROW_HEIGHT = 28
const BOTTOM = TOP + LOAD_HEADLINES.length * ROW_HEIGHT
const BAR_WIDTH_MAX = 180
/** The chart has its own background, because the theme of a page can differ from that of the browser. */
const STYLE = [
  'text{font:13px system-ui,sans-serif;fill:#1f2328}.title{font-weight:600}.note{fill:#59636e}',
  '.page{fill:#fff}.better{fill:#54aeff}.worse{fill:#e16f24}line{stroke:#1f2328}',
  '@media(prefers-color-scheme:dark){text{fill:#f0f6fc}.note{fill:#9198a1}',
  '.page{fill:#0d1117}.better{fill:#1f6feb}line{stroke:#f0f6fc}}'
].join('\n')

export function figuresChart(set = readResults()): string {
  const height = BOTTOM + 54
  const rates = LOAD_HEADLINES.map(({ benchmark, key }) => resultOf(set, benchmark, key))
  const costs = LOAD_HEADLINES.map(({ benchmark, cpuKey }) => resultOf(set, benchmark, cpuKey!))
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img">`,
    '<title>Throughput and server CPU time of Weir, relative to Kafka</title>',
    `<style>${STYLE}</style>`,
    `<rect class="page" width="${WIDTH}" height="${height}" rx="6"/>`,
    text(16, 28, 'Weir ÷ Kafka', 'title'),
    text(16, 46, 'Three replicas; only Weir fsyncs', 'note'),
    ...LOAD_HEADLINES.map(({ label }, row) => text(16, TOP + row * ROW_HEIGHT + 18, label)),
    ...panel(295, 'Throughput', 'Higher is better', rates),
    ...panel(590, 'Server CPU time per record', 'Lower is better', costs),
    text(16, height - 14, `Bars are medians, and lines are ranges. ${set.machine}, ${set.code}`, 'note'),
    '</svg>\n'
  ].join('\n')
}

function panel(left: number, title: string, note: string, results: readonly BenchmarkResult[]): string[] {
  const scale = BAR_WIDTH_MAX / Math.max(1, ...results.map((result) => result.measured.max))
  const parity = left + Math.round(scale)
  const bars = results.flatMap((result, row) => {
    const top = TOP + row * ROW_HEIGHT
    const width = Math.round(result.measured.median * scale)
    const [low, high] = [result.measured.min, result.measured.max].map((ratio) => left + Math.round(ratio * scale))
    const label = `${formatNumber(result.measured.median)}${isWorse(result) ? ' (worse)' : ''}`
    return [
      `<rect class="${isWorse(result) ? 'worse' : 'better'}" x="${left}" y="${top + 5}" width="${width}" height="18"/>`,
      `<line x1="${low}" x2="${high}" y1="${top + 14}" y2="${top + 14}"/>`,
      text(Math.max(high!, parity) + 6, top + 18, label)
    ]
  })
  return [
    text(left, 28, title, 'title'),
    text(left, 46, note, 'note'),
    ...bars,
    `<line x1="${parity}" x2="${parity}" y1="${TOP}" y2="${BOTTOM + 2}"/>`,
    text(parity - 30, BOTTOM + 17, 'Kafka = 1', 'note')
  ]
}

function text(x: number, y: number, content: string, style = 'label'): string {
  return `<text class="${style}" x="${x}" y="${y}">${content.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`
}
