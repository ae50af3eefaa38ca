// Evens out the number of units on the available brokers, first within each topic and then in total.
//
// A greedy pass does most of the work, by moving units directly from the broker with the most to the broker with the
// fewest. Racks and hosts can forbid every direct move, so a second pass searches for chains of moves through other
// brokers. When no chain remains, the counts are as even as the rules allow.

import { Holdings } from './holdings.ts'
import type { Work } from './types.ts'
import type { Units } from './units.ts'

/** The number of partitions that one greedy step compares, and the number that it inspects in order to find them. */
const CANDIDATES_MAX = 24
const INSPECTED_MAX = 256
/** A prime. Each search starts this much further along a broker's list, so that it sees other partitions. */
const STRIDE = 7_919

/** One move in a chain. The unit is at `position` in the list of broker `from`. */
interface Link {
  readonly from: number
  readonly position: number
  readonly partition: number
}

export function* evenOutCounts(units: Units): Work {
  const { topicStarts, partitions } = units.layout
  const holdings = new Holdings(units)
  for (let topic = 0; topic + 1 < topicStarts.length; topic++) {
    const first = topicStarts[topic]!
    const end = topicStarts[topic + 1]!
    // A single partition has at most one unit on each broker.
    if (end - first < 2) continue
    yield* holdings.load(first, end)
    yield* new CountBalancer(units, holdings, false).run()
  }
  yield* holdings.load(0, partitions.length)
  yield* new CountBalancer(units, holdings, true).run()
}

class CountBalancer {
  readonly #units: Units
  readonly #holdings: Holdings
  /** True if the holdings cover all topics. A move must then leave its topic as even as it was. */
  readonly #isTotal: boolean
  #offset = 0

  constructor(units: Units, holdings: Holdings, isTotal: boolean) {
    this.#units = units
    this.#holdings = holdings
    this.#isTotal = isTotal
  }

  *run(): Work {
    const { available } = this.#units.layout
    for (let sources = available; sources.length > 0;) {
      const from = this.#extreme(sources, 1)
      if (this.#holdings.counts[from]! < 2) break
      const emptiest = this.#extreme(available, -1)
      if (!this.#isUneven(from, emptiest)) break
      if (!this.#moveDirectly(from, emptiest)) sources = sources.filter((broker) => broker !== from)
      yield
    }
    for (let open = available; open.length > 0;) {
      const fullest = this.#extreme(open, 1)
      if (this.#holdings.counts[fullest]! < 2 || !this.#isUneven(fullest, this.#extreme(open, -1))) break
      open = yield* this.#moveAlongAnyChain(fullest, open)
    }
  }

  #isUneven(from: number, to: number): boolean {
    return this.#holdings.counts[from]! - this.#holdings.counts[to]! >= 2
  }

  #compare(a: number, b: number): number {
    return this.#holdings.counts[a]! - this.#holdings.counts[b]! || this.#units.compareLoad(a, b)
  }

  /** Returns the broker with the most units if `sign` is 1, and the broker with the fewest if it is -1. */
  #extreme(brokers: readonly number[], sign: 1 | -1): number {
    const { counts } = this.#holdings
    let best = brokers[0]!
    for (let at = 1; at < brokers.length; at++) {
      const broker = brokers[at]!
      const lead = sign * (counts[broker]! - counts[best]!)
      if (lead > 0 || (lead === 0 && sign * this.#units.compareLoad(broker, best) > 0)) best = broker
    }
    return best
  }

  #canMove(partition: number, from: number, to: number): boolean {
    const units = this.#units
    return this.#isTotal ? units.canMoveEvenly(partition, from, to) : units.canMove(partition, from, to)
  }

  #moveDirectly(from: number, emptiest: number): boolean {
    this.#offset += STRIDE
    if (this.#moveBestUnit(from, emptiest)) return true
    const partitions = this.#holdings.movable[from]!
    let to: number | undefined
    for (let step = 0; step < Math.min(partitions.length, CANDIDATES_MAX); step++) {
      const partition = partitions[(this.#offset + step) % partitions.length]!
      for (const target of this.#units.targets(partition, from)) {
        const isBetter = to === undefined ? this.#isUneven(from, target) : this.#compare(target, to) < 0
        if (isBetter && this.#canMove(partition, from, target)) to = target
      }
    }
    return to !== undefined && this.#moveBestUnit(from, to)
  }

  /**
   * Moves the cheapest unit. Among equally cheap ones, it chooses the weight that makes the two brokers equally heavy
   * by the time that their counts are equal, which saves exchanging units later.
   */
  #moveBestUnit(from: number, to: number): boolean {
    const { counts, movable, weights } = this.#holdings
    const partitions = movable[from]!
    const idealWeight = (weights[from]! - weights[to]!) / (counts[from]! - counts[to]!)
    let best = { position: -1, cost: Infinity, error: Infinity }
    let candidates = 0
    for (let step = 0; step < Math.min(partitions.length, INSPECTED_MAX) && candidates < CANDIDATES_MAX; step++) {
      const position = (this.#offset + step) % partitions.length
      const partition = partitions[position]!
      if (!this.#canMove(partition, from, to)) continue
      candidates++
      const cost = this.#units.cost(partition, from, to)
      const error = Math.abs(this.#units.weightOf(partition) - idealWeight)
      if ((cost - best.cost || error - best.error) < 0) best = { position, cost, error }
    }
    if (candidates > 0) this.#holdings.move(from, best.position, to)
    return candidates > 0
  }

  /** Searches growing samples of each broker's units first, because reading them all for every move is quadratic. */
  *#moveAlongAnyChain(source: number, open: readonly number[]): Work<readonly number[]> {
    for (let unitsMax = CANDIDATES_MAX; 4 * unitsMax < this.#holdings.movable[source]!.length; unitsMax *= 4) {
      if ((yield* this.#moveAlongChain(source, open, unitsMax)) === open) return open
    }
    return yield* this.#moveAlongChain(source, open, Infinity)
  }

  /**
   * Searches the `open` brokers breadth-first for a chain of moves that takes one unit from `source` to a broker with at
   * least two fewer, and applies it. It inspects up to `unitsMax` units of each broker. Returns `open` itself if it found
   * a chain, and otherwise the brokers that it did not reach. If it inspected all units, the others are final, because no
   * unit can leave them.
   */
  *#moveAlongChain(source: number, open: readonly number[], unitsMax: number): Work<readonly number[]> {
    const { brokers } = this.#units.layout
    const isUnreached = new Uint8Array(brokers.length)
    for (const broker of open) isUnreached[broker] = Number(broker !== source)
    const links = new Map<number, Link>()
    const queue = [source]
    this.#offset += STRIDE
    let inspected = 0
    for (const from of queue) {
      const partitions = this.#holdings.movable[from]!
      for (let step = 0; step < Math.min(partitions.length, unitsMax); step++) {
        if (++inspected % INSPECTED_MAX === 0) yield
        const position = (this.#offset + step) % partitions.length
        const partition = partitions[position]!
        for (const to of this.#units.targets(partition, from)) {
          if (isUnreached[to] === 0 || !this.#canMove(partition, from, to)) continue
          // Two moves of one partition can each follow the rules and still break them together.
          if (chainTo(from, links).some(([, link]) => link.partition === partition)) break
          links.set(to, { from, position, partition })
          if (this.#isUneven(source, to)) {
            for (const [target, link] of chainTo(to, links)) this.#holdings.move(link.from, link.position, target)
            yield
            return open
          }
          isUnreached[to] = 0
          queue.push(to)
        }
      }
    }
    yield
    return open.filter((broker) => isUnreached[broker] === 1)
  }
}

/** Returns the moves that lead to `broker`, each with its target, starting with the last move. */
function chainTo(broker: number, links: ReadonlyMap<number, Link>): (readonly [number, Link])[] {
  const chain: (readonly [number, Link])[] = []
  for (let to = broker, link = links.get(to); link !== undefined; to = link.from, link = links.get(to)) {
    chain.push([to, link])
  }
  return chain
}
