// Renders a trace as a text diagram with one row per event and one column per node. The violation is the last row.

export interface TraceLine {
  readonly atMs: number
  readonly node: string
  readonly kind: string
  readonly detail: string
}

const LANES = ['c', 'b', 'mc', 'mb'].flatMap((kind) => Array.from({ length: 12 }, (_, index) => `${kind}${index + 1}`))
const LEGEND = '(| serving, L active controller, : starting or fenced, . down, X exits, * subject of the row)'

/** The events that change a node's symbol. The first matching pattern applies. */
const TRANSITIONS: readonly (readonly [RegExp, string])[] = [
  [/^(KILL|POWER LOSS|DIED|STOPPED) /, '.'],
  [/^START /, ':'],
  [/^info Raft role changed: role=leader/, 'L'],
  [/^info (Raft role changed: role=|controller became a voter|broker state changed: state=active)/, '|'],
  [/^info broker state/, ':']
]
/** Frequent log messages, which are shown only if they change the node's symbol. */
const NOISY_MESSAGES = /^info (Raft role changed: role=follower|controller became a voter|broker state)/

export function diagram(lines: readonly TraceLine[]): string {
  const lanes = new Map(LANES.filter((lane) => lines.some(({ node }) => node === lane)).map((lane) => [lane, ':']))
  const rows = [`${'ms'.padStart(11)}  ${[...lanes.keys()].join(' ')}  ${LEGEND}`]
  const isViolation = ({ kind }: TraceLine) => kind === 'VIOLATION'
  for (const line of [...lines.filter((one) => !isViolation(one)), ...lines.filter(isViolation)]) {
    const { atMs, node, kind, detail } = line
    const what = `${kind} ${detail}`
    const before = lanes.get(node)
    const now = TRANSITIONS.find(([pattern]) => pattern.test(what))?.[1] ?? before
    if (before === now && NOISY_MESSAGES.test(what)) continue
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
