// Splits a page into statements: its sentences and the rows of its tables.

export interface Statement {
  readonly page: string
  /** The text on one line, without link targets and emphasis. The cells of a row are separated by ` | `. */
  readonly text: string
}

/** The columns that `make docs` computes. The other cells of a generated table are prose that someone has typed. */
const COMPUTED_COLUMNS = new Set([
  'Code',
  'Default',
  'For',
  'Key',
  'Limit',
  'Maximum p99 to pass',
  'Valid values',
  'Value',
  'Versions'
])

/** Code blocks are left out, because they are examples. So are generated benchmark results. */
export function statementsOf(page: string, markdown: string): readonly Statement[] {
  const text = markdown
    .replaceAll(/^ *```.*?^ *```$/gms, '')
    .replaceAll(/^<!-- generated: (\S+) -->$.*?^<!-- end -->$/gms, (section, name: string) =>
      /figures|comparison/.test(name) ? '' : withoutComputedColumns(section)
    )
    .replaceAll(/<!--.*?-->|^#.*$|^\|[:|-]+\|$|\*\*/gm, '')
    .replaceAll(/!?\[([^\]]*)\]\([^)]*\)/g, '$1')
  return text
    .split(/\n\s*\n|\n(?=\|)|^ *(?:-|\d+\.) /m)
    .map((block) => block.replaceAll(/\s+/g, ' ').trim())
    .flatMap((block) => (block.startsWith('|') ? [cellsOf(block).join(' | ')] : block.split(/(?<=\.) (?=[A-Z`])/)))
    .filter((sentence) => sentence !== '')
    .map((sentence) => ({ page, text: sentence }))
}

function cellsOf(row: string): readonly string[] {
  return row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.trim())
}

function withoutComputedColumns(section: string): string {
  return section.replaceAll(/(?:^\|.*\n)+/gm, (table) => {
    const [headers = [], , ...rows] = table.trimEnd().split('\n').map(cellsOf)
    const typed = rows.map((cells) => cells.filter((_, column) => !COMPUTED_COLUMNS.has(headers[column]!)))
    return typed.map((cells) => `| ${cells.join(' | ')} |\n`).join('')
  })
}
