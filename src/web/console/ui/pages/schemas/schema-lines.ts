// Splits a schema into readable lines, and compares the lines of two versions.

import { diffArrays } from 'diff'

import { printable, printableLines } from '../../../../../lib/base/printable.ts'
import type { VersionDetail } from '../../../api/schemas.ts'
import { formatCount } from '../../format.ts'
import { indentJson } from '../topic/records/record-content.ts'

export const CHANGED_LINES_MAX = 2_000
export const DIFF_MS_MAX = 2_000
const CONTEXT_LINES = 4
/** A nested object or list up to this length, such as most fields, stays on one line. */
const INLINE_CHARACTERS = 90

export interface Line {
  readonly kind: 'same' | 'added' | 'removed' | 'folded'
  readonly text: string
  /** The line's number in each version. */
  readonly before?: number | undefined
  readonly after?: number | undefined
}

function jsonLines(json: string): readonly string[] {
  const indented = indentJson(json)
    .map(({ text }) => text)
    .join('')
  const lines: string[] = []
  const starts: number[] = []
  for (const line of indented.split('\n')) {
    if (line.endsWith('{') || line.endsWith('[')) starts.push(lines.length)
    lines.push(line)
    const start = /^ +[}\]]/.test(line) ? starts.pop() : undefined
    if (start === undefined || lines.length - start > INLINE_CHARACTERS) continue
    const members = lines.slice(start + 1, -1).map((member) => member.trim())
    const length = members.reduce((sum, member) => sum + member.length + 1, lines[start]!.trim().length)
    // A list of fields or properties keeps one on each line, so that adding another changes only one line.
    const isList = members.every((member) => /\},?$/.test(member)) || members.some((member) => /[{[]$/.test(member))
    if (length <= INLINE_CHARACTERS && !isList)
      lines.splice(start, Infinity, lines[start]! + members.join(' ') + line.trim())
  }
  return lines
}

export function schemaLines({ schema, type }: VersionDetail): readonly Line[] {
  const lines = type === 'PROTOBUF' ? printableLines(schema.trimEnd()).split('\n') : jsonLines(schema)
  return lines.map((text, index) => ({ kind: 'same', text, after: index + 1 }))
}

/** Two versions may differ only in their references or their format, so these precede the text as comments. */
function comparedLines(version: VersionDetail, other: VersionDetail): readonly Line[] {
  const notes = version.references.map((one) => `references ${one.name} from ${one.subject}, version ${one.version}`)
  if (version.type !== other.type) notes.unshift(`format ${version.type}`)
  return [...notes.map((note): Line => ({ kind: 'same', text: `// ${printable(note)}` })), ...schemaLines(version)]
}

/** Appending an item adds a comma to the previous line, which does not count as a change. */
const withoutComma = ({ text }: Line) => (text.endsWith(',') ? text.slice(0, -1) : text)

/** Returns undefined if the comparison exceeds a limit. */
export function diffSchemas(before: VersionDetail, after: VersionDetail): readonly Line[] | undefined {
  const oldLines = comparedLines(before, after)
  const newLines = comparedLines(after, before)
  const changes = diffArrays(oldLines.map(withoutComma), newLines.map(withoutComma), {
    maxEditLength: CHANGED_LINES_MAX,
    timeout: DIFF_MS_MAX
  })
  let oldIndex = 0
  let newIndex = 0
  return changes?.flatMap(({ added, removed, value }) =>
    value.map((): Line => {
      const oldLine = added ? undefined : oldLines[oldIndex++]
      const newLine = removed ? undefined : newLines[newIndex++]
      const kind = added ? 'added' : removed ? 'removed' : 'same'
      return { kind, text: (newLine ?? oldLine)!.text, before: oldLine?.after, after: newLine?.after }
    })
  )
}

/** Replaces each run of lines that are far from any change with one line that counts them. */
export function foldUnchanged(lines: readonly Line[]): readonly Line[] {
  const shown: Line[] = []
  let distant = 0
  for (const [index, line] of lines.entries()) {
    const nearby = lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1)
    distant = nearby.every(({ kind }) => kind === 'same') ? distant + 1 : 0
    if (distant <= 1) shown.push(line)
    else shown[shown.length - 1] = { kind: 'folded', text: formatCount(distant, 'unchanged line') }
  }
  return shown
}
