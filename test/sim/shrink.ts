// Probabilistic delta debugging (Wang et al., ESEC/FSE 2021): removes steps from a failing run as long as it fails in
// the same way. Each attempt leaves out the steps that are least likely to be needed, as many as promise the largest
// reduction.

export interface Shrinking {
  /** Runs only these steps. Returns the steps taken until the run failed in the same way, or undefined. */
  readonly fails: (steps: readonly string[]) => Promise<readonly string[] | undefined>
  /** Number of runs at a time. */
  readonly width: number
  readonly isTimeUp: () => boolean
  readonly onBetter?: (steps: readonly string[]) => void
}

/** Initial guess of how many steps are needed. */
const NEEDED = 4
/** Factor for the probability that a step is needed, after a run has failed without it. */
const DOUBT = 0.1

/** Returns the shortest failing run found when no step can be removed or time is up. */
export async function shrink(steps: readonly string[], shrinking: Shrinking): Promise<readonly string[]> {
  let best = await fewClients(steps, shrinking)
  for (let before = Infinity; best.length < before && !shrinking.isTimeUp(); ) {
    // A step that was needed before may not be needed without the others, so this is repeated.
    before = best.length
    best = await reduce(best, shrinking)
  }
  return best
}

/** The shortest failing run with all faults and at most one client; all steps if there is none. */
async function fewClients(steps: readonly string[], { fails, onBetter }: Shrinking): Promise<readonly string[]> {
  const clients = steps.filter((step) => step.startsWith('client ')).map((step) => step.split(' ')[1]!)
  const results = await Promise.all(
    [undefined, ...clients].map((client) => {
      const others = new Set(clients.filter((one) => one !== client))
      return fails(steps.filter((step) => step.split(' ').every((word) => !others.has(word))))
    })
  )
  const best = results
    .flatMap((taken) => (taken === undefined ? [] : [taken]))
    .reduce((one, other) => (other.length < one.length ? other : one), steps)
  if (best !== steps) onBetter?.(best)
  return best
}

/** Removes steps until no single step that is left can be removed. */
async function reduce(steps: readonly string[], shrinking: Shrinking): Promise<readonly string[]> {
  let best = steps
  /** Probability that each step is needed. */
  const needed = new Map(steps.map((step) => [step, Math.min(0.5, NEEDED / steps.length)]))
  while (!shrinking.isTimeUp()) {
    const groups = promising(best, needed, shrinking.width)
    if (groups.length === 0) return best
    const results = await Promise.all(
      groups.map((group) => {
        const left = new Set(group)
        return shrinking.fails(best.filter((step) => !left.has(step)))
      })
    )
    for (const [index, taken] of results.entries()) {
      const group = groups[index]!
      const noneNeeded = group.reduce((product, step) => product * (1 - needed.get(step)!), 1)
      for (const step of group) {
        const guess = needed.get(step)!
        const violations = group.length === 1 ? 1 : Math.min(1, guess / (1 - noneNeeded))
        needed.set(step, taken === undefined ? violations : guess * DOUBT)
      }
    }
    const shortest = results
      .filter((taken) => taken !== undefined)
      .reduce((one, other) => (other.length < one.length ? other : one), best)
    if (shortest === best) continue
    best = shortest
    shrinking.onBetter?.(best)
  }
  return best
}

/** Up to `width` disjoint groups of steps, each with the largest expected number of steps removed. */
function promising(steps: readonly string[], needed: ReadonlyMap<string, number>, width: number): readonly string[][] {
  const order = steps
    .filter((step) => needed.get(step)! < 1)
    .sort((one, other) => needed.get(one)! - needed.get(other)!)
  const groups: string[][] = []
  while (groups.length < width && order.length > 0) {
    let [size, gain, noneNeeded] = [1, 0, 1]
    for (const [index, step] of order.entries()) {
      noneNeeded *= 1 - needed.get(step)!
      if (noneNeeded * (index + 1) > gain) [size, gain] = [index + 1, noneNeeded * (index + 1)]
    }
    groups.push(order.splice(0, size))
  }
  return groups
}
