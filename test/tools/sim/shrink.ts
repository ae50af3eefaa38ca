// Implements probabilistic delta debugging (Wang et al., ESEC/FSE 2021). The algorithm keeps removing steps from a run
// as long as the run still fails in the same way. Each attempt omits the steps that are least likely to be needed. It
// chooses how many to omit so as to maximize the expected number of steps removed.

export interface ShrinkOptions {
  /** Runs only `steps`. Resolves with the executed steps if the same failure occurs, and otherwise with undefined. */
  readonly fails: (steps: readonly string[]) => Promise<readonly string[] | undefined>
  /** The number of concurrent runs. */
  readonly width: number
  readonly isTimeUp: () => boolean
  readonly onBetter?: (steps: readonly string[]) => void
}

/** The initial estimate of how many steps are needed to reproduce the failure. */
const NEEDED = 4
/**
 * The shrinker estimates the probability that each step is needed for the failure. If a run still fails without a step,
 * the shrinker multiplies that step's estimate by this factor.
 */
const DOUBT = 0.1

/** Removes steps until no more can be removed or time is up, and returns the shortest failing run. */
export async function shrink(steps: readonly string[], options: ShrinkOptions): Promise<readonly string[]> {
  let best = await fewClients(steps, options)
  for (let before = Infinity; best.length < before && !options.isTimeUp();) {
    // Repeat, because removing some steps can make other steps unnecessary.
    before = best.length
    best = await reduce(best, options)
  }
  return best
}

/**
 * Tries to reproduce the failure with one client or with no clients, while keeping all faults. Returns the shortest run
 * that still fails, or `steps` if none does.
 */
async function fewClients(steps: readonly string[], { fails, onBetter }: ShrinkOptions): Promise<readonly string[]> {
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

/** Removes steps until each remaining step is needed for the failure. */
async function reduce(steps: readonly string[], options: ShrinkOptions): Promise<readonly string[]> {
  let best = steps
  /** The estimated probability that each step is needed. */
  const needed = new Map(steps.map((step) => [step, Math.min(0.5, NEEDED / steps.length)]))
  while (!options.isTimeUp()) {
    const groups = promising(best, needed, options.width)
    if (groups.length === 0) return best
    const results = await Promise.all(
      groups.map((group) => {
        const left = new Set(group)
        return options.fails(best.filter((step) => !left.has(step)))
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
    options.onBetter?.(best)
  }
  return best
}

/**
 * Returns up to `width` disjoint groups of steps to omit. The size of each group maximizes the expected number of steps
 * removed.
 */
function promising(steps: readonly string[], needed: ReadonlyMap<string, number>, width: number): readonly string[][] {
  const order = steps
    .filter((step) => needed.get(step)! < 1)
    .sort((one, other) => needed.get(one)! - needed.get(other)!)
  const groups: string[][] = []
  while (groups.length < width && order.length > 0) {
    let size = 1
    let gain = 0
    let noneNeeded = 1
    for (const [index, step] of order.entries()) {
      noneNeeded *= 1 - needed.get(step)!
      if (noneNeeded * (index + 1) > gain) [size, gain] = [index + 1, noneNeeded * (index + 1)]
    }
    groups.push(order.splice(0, size))
  }
  return groups
}
