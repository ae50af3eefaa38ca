// Shows the lines of a schema or of a diff, numbered and colored.

import { useState } from 'preact/hooks'

import { Button } from '../../components/button.tsx'
import { formatCount, formatNumber } from '../../format.ts'
import type { Line } from './schema-lines.ts'

const INITIAL_LINES = 1_000
const COLORED_CHARACTERS_MAX = 500
/** Matches the comments, strings, numbers and constants of JSON and Protobuf, and the keyword that starts a line. */
const TOKEN =
  /(\/\/.*|"(?:[^"\\]|\\.)*":?|-?\b\d[\w.+-]*|\b(?:true|false|null)\b|^ *(?:syntax|edition|package|import|option|message|enum|oneof|repeated|optional|required|reserved|extend|service|rpc|map)\b)/
const CLASSES = { same: '', added: 'tone-ok', removed: 'tone-danger', folded: 'tone-neutral' }
const ELEMENTS = { same: 'span', added: 'ins', removed: 'del', folded: 'span' } as const

function classOf(token: string): string {
  if (token.startsWith('//')) return 'muted'
  if (token.startsWith('"')) return token.endsWith(':') ? 'json-name' : 'json-string'
  return /^[-\d]/.test(token) ? 'json-number' : 'json-literal'
}

function LineText({ kind, text }: Line) {
  const Element = ELEMENTS[kind]
  const parts = kind === 'folded' || text.length > COLORED_CHARACTERS_MAX ? [text] : text.split(TOKEN)
  return (
    <Element class="schema-text">
      {text === ''
        ? '\n'
        : parts.map((part, index) => (index % 2 === 0 ? part : <span class={classOf(part)}>{part}</span>))}
    </Element>
  )
}

export function SchemaCode(props: {
  readonly label: string
  readonly lines: readonly Line[]
  readonly isDiff?: boolean
}) {
  const { isDiff, label, lines } = props
  const [limit, setLimit] = useState(INITIAL_LINES)
  return (
    <>
      <div class="schema-code mono" role="group" aria-label={label}>
        {lines.slice(0, limit).map((line, index) => (
          <div key={index} class={CLASSES[line.kind]}>
            {isDiff && <span data-line={line.before ?? ''} aria-hidden="true" />}
            <span data-line={line.after ?? ''} aria-hidden="true" />
            <LineText {...line} />
          </div>
        ))}
      </div>
      {lines.length > limit && (
        <div class="pager">
          <span>
            {formatNumber(limit)} of {formatCount(lines.length, 'line')}
          </span>
          <Button small onClick={() => setLimit(2 * limit)}>
            Show more
          </Button>
        </div>
      )}
    </>
  )
}
