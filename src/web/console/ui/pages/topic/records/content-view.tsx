// Shows the key, the value or a header of a record: in one line for lists, or in full with a choice of formats.

import { useMemo, useState } from 'preact/hooks'

import { printable, printableLines } from '../../../../../../lib/base/printable.ts'
import type { Bytes, ListedRecord } from '../../../../api/records.ts'
import { Badge } from '../../../components/badge.tsx'
import { LinkButton } from '../../../components/button.tsx'
import { Segmented } from '../../../components/form.tsx'
import { Notice } from '../../../components/states.tsx'
import { CopyButton } from '../../../components/text.tsx'
import { apiUrl } from '../../../data/api.ts'
import { formatBytes, formatSentence } from '../../../format.ts'
import type { Query } from '../../../paths.ts'
import { SchemaLink } from '../../schemas/schema-parts.tsx'
import { decode, decodedContent, describeInteger, hexDump, hexOf, indentJson, type Content } from './record-content.ts'

const PREVIEW_CHARACTERS = 240
/** The number of characters that a preview shows before the text that was searched for. */
const CONTEXT_CHARACTERS = 24
/** Longer documents are not colored, because each token would be an element. */
const COLORED_TOKENS_MAX = 5000
const FORMATS = [
  { value: 'json', label: 'JSON' },
  { value: 'text', label: 'Text' },
  { value: 'hex', label: 'Hex' }
] as const

export interface Highlight {
  readonly text?: string | undefined
  readonly ignoreCase?: boolean | undefined
}

function find(text: string, { ignoreCase, text: wanted }: Highlight): RegExpExecArray | null {
  if (wanted === undefined) return null
  return new RegExp(wanted.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'), ignoreCase ? 'iu' : 'u').exec(text)
}

const oneLine = (text: string) => printable(text.replaceAll(/\r?\n\s*/g, ' '))

/** Shows the beginning of the bytes, or the part around the text that was searched for. */
export function Preview(props: {
  readonly bytes: Bytes | null
  readonly highlight?: Highlight
  readonly whole?: boolean
}) {
  const content = useMemo(() => props.bytes && (decodedContent(props.bytes) ?? decode(props.bytes)), [props.bytes])
  if (content === null || content.size === 0) return <span class="record-absent">{content ? 'empty' : 'null'}</span>
  const { bytes, format, text } = content
  const length = props.whole ? text.length : PREVIEW_CHARACTERS
  if (format === 'hex') {
    return (
      <>
        <span class="record-absent">hex</span> {hexOf(props.whole ? bytes : bytes.subarray(0, length / 3))}
      </>
    )
  }
  const match = find(text, props.highlight ?? {})
  if (match === null) return <>{props.whole ? printableLines(text) : oneLine(text.slice(0, length))}</>
  const start = Math.max(0, match.index - CONTEXT_CHARACTERS)
  const end = match.index + match[0].length
  return (
    <>
      {start > 0 && '…'}
      {oneLine(text.slice(start, match.index))}
      <mark>{oneLine(match[0])}</mark>
      {oneLine(text.slice(end, end + length))}
    </>
  )
}

function Formatted({ content, format }: { readonly content: Content; readonly format: Content['format'] }) {
  return useMemo(() => {
    if (format !== 'json') return <>{format === 'hex' ? hexDump(content.bytes) : printableLines(content.text)}</>
    const tokens = indentJson(content.text)
    if (tokens.length > COLORED_TOKENS_MAX) return <>{tokens.map(({ text }) => text).join('')}</>
    return <>{tokens.map(({ kind, text }) => (kind === 'plain' ? text : <span class={`json-${kind}`}>{text}</span>))}</>
  }, [content, format])
}

/** Marks a record that is shown raw although it names a schema. Many integer keys only appear to name an unknown one. */
export function DecodeBadge({ record }: { readonly record: Pick<ListedRecord, 'key' | 'value'> }) {
  const key = record.key?.decoded
  const value = record.value?.decoded
  if (value?.status === 'failed') return <Badge tone="warn">Not decoded</Badge>
  return key?.status === 'failed' && key.problem !== 'unknown-schema' ? (
    <Badge tone="warn">Key not decoded</Badge>
  ) : null
}

export function ContentView(props: {
  readonly label: 'Key' | 'Value'
  readonly bytes: Bytes
  /** Identifies the record, if it can be downloaded. */
  readonly location?: Query
}) {
  const { bytes, label, location } = props
  const { decoded } = bytes
  const [stored, json] = useMemo(() => [decode(bytes), decodedContent(bytes)] as const, [bytes])
  const [chosen, setFormat] = useState<Content['format']>()
  const preferred = json ?? stored
  const formats = FORMATS.filter(({ value }) => value !== 'json' || preferred.format === 'json')
  const format = formats.find(({ value }) => value === chosen)?.value ?? preferred.format
  const content = format === 'json' ? preferred : stored
  const isComplete = content.bytes.length === content.size
  const notes = [formatBytes(stored.size), describeInteger(content), !content.isUtf8 && 'not UTF-8']
  const name = label.toLowerCase()
  const href = location && apiUrl('/records/bytes', { ...location, part: name, decode: content === json || undefined })
  return (
    <div class="record-content">
      <div class="row">
        <strong>{label}</strong>
        <span class="muted">{notes.filter(Boolean).join(' · ')}</span>
        {decoded?.status === 'decoded' && <SchemaLink id={decoded.schemaId} type={decoded.type} />}
        <span class="spacer" />
        <Segmented label={`Format of the ${name}`} value={format} onChange={setFormat} options={formats} />
        {isComplete && content.isUtf8 && <CopyButton text={content.text} label={`Copy the ${name}`} />}
        {href && (
          <LinkButton variant="ghost" small icon="download" label={`Download the ${name}`} href={href} download="" />
        )}
      </div>
      {decoded?.status === 'failed' && (
        <Notice tone="warn" title="Showing the stored bytes.">
          {formatSentence(printable(decoded.reason))}
        </Notice>
      )}
      {decoded?.status === 'decoded' && decoded.warning !== undefined && (
        <Notice tone="warn" title="The decoded form may be inexact.">
          {formatSentence(printable(decoded.warning))}
        </Notice>
      )}
      <pre class={format} role="group" aria-label={label} tabIndex={0}>
        <Formatted content={content} format={format} />
      </pre>
      {!isComplete && (
        <p class="muted">
          Showing the first {formatBytes(content.bytes.length)}.{' '}
          {href && (
            <a href={href} download="">
              Download all {formatBytes(content.size)}
            </a>
          )}
        </p>
      )}
    </div>
  )
}

export function HeaderList({ headers }: Pick<ListedRecord, 'headers'>) {
  return (
    <dl class="record-headers mono" tabIndex={0}>
      {headers.map(({ key, value }, index) => (
        <div key={index}>
          <dt>{printable(key)}</dt>
          <dd>
            <Preview bytes={value} whole />
          </dd>
        </div>
      ))}
    </dl>
  )
}
