// Draws a trace as text: one row for each event, one column for each node, the violation last.

export interface Line {
  readonly atMs: number
  readonly node: string
  readonly kind: string
  readonly detail: string
}

const LANES = ['c1', 'c2', 'c3', 'c4', 'c5', 'b1', 'b2', 'b3', 'b4', 'b5']
const LEGEND = '| serves, L leads the controllers, : starts or is fenced, . is down; X it ends, * of it tells the line'

/** Events that change the symbol of a node. The first match counts. */
const TURNS: readonly (readonly [RegExp, string])[] = [
  [/^(KILL|POWER LOSS|DIED|STOPPED) /, '.'],
  [/^START /, ':'],
  [/^info Raft role changed: role=leader/, 'L'],
  [/^info (Raft role changed: role=|controller became a voter|broker state changed: state=active)/, '|'],
  [/^info broker state/, ':']
]
/** Frequent messages, which get a row only when they change the node's symbol. */
const ECHO = /^info (Raft role changed: role=follower|controller became a voter|broker state)/

export function diagram(lines: readonly Line[]): string {
  const lanes = new Map(LANES.filter((lane) => lines.some(({ node }) => node === lane)).map((lane) => [lane, ':']))
  const rows = [`${'ms'.padStart(11)}  ${[...lanes.keys()].join(' ')}  ${LEGEND}`]
  const isVerdict = ({ kind }: Line) => kind === 'VIOLATION'
  for (const line of [...lines.filter((one) => !isVerdict(one)), ...lines.filter(isVerdict)]) {
    const { atMs, node, kind, detail } = line
    const what = `${kind} ${detail}`
    const before = lanes.get(node)
    const now = TURNS.find(([pattern]) => pattern.test(what))?.[1] ?? before
    if (before === now && ECHO.test(what)) continue
    const symbols = [...lanes].map(([lane, state]) =>
      (lane !== node ? state : now === before ? '*' : now === '.' ? 'X' : now!).padEnd(lane.length)
    )
    if (before !== undefined) lanes.set(node, now!)
    rows.push(
      `${atMs.toFixed(3).padStart(11)}  ${symbols.join(' ')}  ${node.padEnd(7)} ${what.replace(/^info /, '')}`.trimEnd()
    )
  }
  return `${rows.join('\n')}\n`
}
