// Compares what a release promised with what there is now, as lines `name = facts`. More is fine; less is not.

/** One sentence for each promise that is broken. */
export function brokenPromises(then: readonly string[], now: readonly string[]): string[] {
  const promised = factsByName(then)
  const found = factsByName(now)
  const lost = [...promised].flatMap(([name, facts]) => {
    const today = found.get(name)
    if (today === undefined) return [`${name} is gone (it was: ${facts})`]
    return holds(facts, today) ? [] : [`${name} has changed: ${facts}, and now ${today}`]
  })
  const parents = new Set([...promised.keys()].flatMap((name) => [name, parentOf(name)]))
  const demanded = [...found].filter(
    ([name, facts]) => !promised.has(name) && parents.has(parentOf(name)) && isDemanded(name, facts)
  )
  return [...lost, ...demanded.map(([name]) => `${name} is required, and programs written before do not give it`)]
}

/** An indented line belongs to the last one that is not. */
function factsByName(lines: readonly string[]): Map<string, string> {
  let above = ''
  return new Map(
    lines.map((line) => {
      const at = line.indexOf(' = ')
      const name = line.slice(0, at)
      if (!name.startsWith(' ')) above = name
      return [name.startsWith(' ') ? `\`${above}\`: ${name.trim()}` : name, line.slice(at + 3)]
    })
  )
}

/**
 * Whether users must give it. The default and the range of a setting, and its value in a running cluster, may contain
 * the same word.
 */
function isDemanded(name: string, facts: string): boolean {
  return !name.includes(' setting ') && /\brequired\b/.test(facts.replace(/; (default "|range ).*/, ''))
}

/** Of an option or argument its command, of a setting its kind of node. */
function parentOf(name: string): string {
  return name.replace(/ (argument )?\S+$/, '')
}

/**
 * The same, but for a range that has grown, a unit of a value that had none, an argument that takes several, and an
 * option that is no longer required.
 */
function holds(then: string, now: string): boolean {
  if (now === `${then}, and more`) return true
  if (then === 'with a value, required' && now === 'with a value') return true
  const unit = /^long( in \w+)?,/
  const [before, range] = then.split('range ')
  const [after, wider] = (then.startsWith('long,') ? now.replace(unit, 'long,') : now).split('range ')
  return before === after && (range === wider || (range !== undefined && wider !== undefined && within(range, wider)))
}

function within(range: string, wider: string): boolean {
  const [from, to] = endsOf(range)
  const [least, most] = endsOf(wider)
  if (from !== undefined && to !== undefined && least !== undefined && most !== undefined) {
    return least <= from && to <= most
  }
  const choices = wider.split(', ')
  return range.split(', ').every((choice) => choices.includes(choice))
}

function endsOf(range: string): number[] {
  const ends = /^(-?\d+) to (-?\d+|2\^53-1)$/.exec(range)
  return ends === null ? [] : ends.slice(1).map((end) => (end === '2^53-1' ? Number.MAX_SAFE_INTEGER : Number(end)))
}
