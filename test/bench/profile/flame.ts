// A flame graph of a CPU profile as one SVG: width is time on the CPU, callers below, what they called above. Hover
// for the name and the share.

export interface CpuProfile {
  readonly nodes: readonly {
    readonly id: number
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number }
    readonly children?: readonly number[]
  }[]
  readonly samples: readonly number[]
  /** µs before each sample. */
  readonly timeDeltas: readonly number[]
}

export interface Frame {
  readonly name: string
  /** µs, with all that it called. */
  us: number
  readonly calls: Map<string, Frame>
}

const WIDTH = 1_200
const ROW = 16
const LETTER = 6.2
/** Narrower ones cannot be seen. */
const WIDTH_MIN = 1.5
/** The process waits: no CPU is used. */
const IDLE = '(idle)'

/** The same function called from the same callers is one frame. The first `skipMs` do not count: modules load then. */
export function frameTree({ nodes, samples, timeDeltas }: CpuProfile, skipMs: number): Frame {
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const parent = new Map(nodes.flatMap(({ id, children }) => (children ?? []).map((child) => [child, id] as const)))
  const root: Frame = { name: 'all', us: 0, calls: new Map() }
  let atUs = 0
  for (const [index, sample] of samples.entries()) {
    atUs += timeDeltas[index]!
    if (atUs < skipMs * 1_000) continue
    const path: string[] = []
    for (let id: number | undefined = sample; id !== undefined && parent.has(id); id = parent.get(id)) {
      path.push(nameOf(byId.get(id)!.callFrame))
    }
    if (path[0] === IDLE) continue
    let frame = root
    root.us += timeDeltas[index]!
    for (const name of path.toReversed()) {
      let called = frame.calls.get(name)
      if (called === undefined) frame.calls.set(name, (called = { name, us: 0, calls: new Map() }))
      called.us += timeDeltas[index]!
      frame = called
    }
  }
  return root
}

/** `functionName file:line`, files from the root of the repository or of their package. */
function nameOf({ functionName, url, lineNumber }: CpuProfile['nodes'][number]['callFrame']): string {
  const file = url.replace(/^.*\/(dist|node_modules)\//, '')
  return `${functionName || '(anonymous)'}${file === '' ? '' : ` ${file}:${lineNumber + 1}`}`
}

export function flameGraph(root: Frame, title: string): string {
  const boxes: string[] = []
  let deepest = 0
  const draw = (frame: Frame, x: number, depth: number) => {
    const width = (frame.us / root.us) * WIDTH
    if (width < WIDTH_MIN) return
    deepest = Math.max(deepest, depth)
    boxes.push(box(frame, { x, depth, width, share: frame.us / root.us }))
    let at = x
    for (const called of [...frame.calls.values()].sort((a, b) => b.us - a.us)) {
      draw(called, at, depth + 1)
      at += (called.us / root.us) * WIDTH
    }
  }
  draw(root, 0, 0)
  const height = (deepest + 2) * ROW
  return (
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="monospace" ` +
    `font-size="10"><text x="4" y="12" font-size="12">${escaped(title)}</text>` +
    `<g transform="translate(0 ${height - ROW})">${boxes.join('')}</g></svg>\n`
  )
}

function box(
  { name }: Frame,
  at: { readonly x: number; readonly depth: number; readonly width: number; readonly share: number }
): string {
  const letters = Math.floor((at.width - 4) / LETTER)
  const y = -at.depth * ROW
  const label =
    letters < 3 ? '' : `<text x="${(at.x + 2).toFixed(1)}" y="${y + 11}">${escaped(name.slice(0, letters))}</text>`
  return (
    `<g><title>${escaped(name)}: ${(at.share * 100).toFixed(1)} %</title><rect x="${at.x.toFixed(1)}" y="${y}" ` +
    `width="${at.width.toFixed(1)}" height="${ROW - 1}" fill="${colourOf(name)}"/>${label}</g>`
  )
}

/** Ours warm, packages green, Node and V8 grey: where the time goes shows from afar. */
function colourOf(name: string): string {
  if (/ (src|broker|controller)\//.test(name)) return '#f4a261'
  return / [^ ]*\.js:\d+$/.test(name) && !name.includes(' node:') ? '#a7c957' : '#d3d3d3'
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
