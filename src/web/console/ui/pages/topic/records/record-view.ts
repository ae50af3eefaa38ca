// Converts the URL of the Records tab to a request, and to the command that selects the same records.

import type { RecordSelection, SearchRequest } from '../../../../api/records.ts'
import { shellQuote } from '../../../components/text.tsx'
import type { UrlState } from '../../../data/use-url-state.ts'

const STARTS = ['newest', 'oldest', 'offset', 'time', 'live'] as const

export type Start = (typeof STARTS)[number]

export interface RecordView {
  readonly start: Start
  readonly selection: RecordSelection
  readonly order: NonNullable<SearchRequest['order']>
  readonly hasFilter: boolean
}

function integerOf(text: string | undefined): number | undefined {
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined
}

export function viewOf(topic: string, url: UrlState): RecordView {
  const start = STARTS.find((one) => one === url['from']) ?? 'newest'
  const key = url['key'] || undefined
  const text = url['text'] || undefined
  const where = url['where'] || undefined
  return {
    start,
    order: start === 'newest' || start === 'live' ? 'newest' : 'oldest',
    hasFilter: (key ?? text ?? where) !== undefined,
    selection: {
      topic,
      partition: integerOf(url['partition']),
      offset: start === 'offset' ? integerOf(url['offset']) : undefined,
      timestamp: start === 'time' ? integerOf(url['time']) : undefined,
      key,
      text,
      ignoreCase: url['case'] === 'ignore' || undefined,
      where,
      decode: url['raw'] !== 'true' || undefined,
      isolation: url['isolation'] === 'read_uncommitted' ? 'read_uncommitted' : undefined
    }
  }
}

/** Returns the `weir consume` command that prints all selected records as JSON Lines. */
export function commandOf(selection: RecordSelection, registryUrl: string | undefined): string {
  const { decode, ignoreCase, isolation, key, offset, partition, text, timestamp, topic, where } = selection
  const options: readonly (readonly [string, string | number | undefined])[] = [
    ['partition', partition],
    ['from', timestamp === undefined ? offset : `@${timestamp}`],
    ['until', 'end'],
    ['key', key],
    ['grep', text],
    ['where', where],
    ['isolation', isolation],
    ['registry', decode ? registryUrl : undefined],
    ['format', 'json']
  ]
  const words = options.flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, shellQuote(String(value))]
  )
  if (ignoreCase === true && (text ?? where) !== undefined) words.push('--ignore-case')
  if (decode) words.push('--decode')
  const name = shellQuote(topic)
  return ['weir consume', ...(topic.startsWith('-') ? [...words, '--', name] : [name, ...words])].join(' ')
}
