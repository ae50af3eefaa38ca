// Evens out the total weight of the units on the available brokers, without making any count less even. It moves a unit
// from a heavy broker to a light one, usually in exchange for a lighter unit. Every exchange brings two brokers closer
// together, so the search ends.

import { Holdings } from './holdings.ts'
import type { Work } from './types.ts'
import type { Units } from './units.ts'

export interface Tolerance {
  /** A broker is left alone if it differs from the mean by at most this fraction, or by at most `absolute`. */
  readonly relative: number
  readonly absolute: number
}

/** An exchange may transfer at most this many times the weight by which it improves the balance. */
const COST_RATIO_MAX = 10
/** An exchange must improve the balance by at least this fraction of the tolerance. */
const GAIN_MIN = 0.001
/** The number of further brokers that are tried for a better exchange after one has been found. */
const MORE_PARTNERS = 3
/** The number of heaviest units that are all tried. Lighter units are sampled at growing intervals. */
const HEAVIEST = 12
/** The number of units tried in return on each side of the ideal weight. */
const NEIGHBORS = 4
/** The number of units inspected in order to find a candidate. */
const INSPECTED_MAX = 96
const NONE = -1

interface Exchange {
  readonly heavy: number
  readonly light: number
  /** The partition whose unit moves from `heavy` to `light`. */
  readonly sent: number
  /** The partition whose unit moves the other way, or NONE. */
  readonly returned: number
  readonly gain: number
  readonly costRatio: number
}

/** Returns the amount by which a broker may differ from `mean`. */
export function allowance({ relative, absolute }: Tolerance, mean: number): number {
  return Math.max(mean * relative, absolute)
}

export function* evenOutWeights(units: Units, tolerance: Tolerance): Work {
  const { weights, layout } = units
  const mean = layout.available.reduce((sum, broker) => sum + weights[broker]!, 0) / layout.available.length
  const allowed = allowance(tolerance, mean)
  const deviation = (broker: number) => Math.abs(weights[broker]! - mean)
  if (layout.available.every((broker) => deviation(broker) <= allowed)) return
  const balancer = new WeightBalancer(units, allowed)
  yield* balancer.load()
  for (let open = layout.available; open.length > 0;) {
    const worst = open.reduce((a, b) => (deviation(b) > deviation(a) ? b : a))
    if (deviation(worst) <= allowed) return
    if (!(yield* balancer.improve(worst, weights[worst]! > mean))) open = open.filter((broker) => broker !== worst)
  }
}

class WeightBalancer {
  readonly #units: Units
  readonly #allowed: number
  /** For each broker, its movable partitions in order of weight. */
  readonly #byWeight: number[][] = []
  /** The same partitions in order of topic, and then of weight. */
  readonly #byTopic: number[][] = []
  #best: Exchange | undefined

  constructor(units: Units, allowed: number) {
    this.#units = units
    this.#allowed = allowed
  }

  *load(): Work {
    const units = this.#units
    const { partitions, topicOf } = units.layout
    const holdings = new Holdings(units)
    yield* holdings.load(0, partitions.length)
    for (const movable of holdings.movable) {
      this.#byWeight.push(movable.sort((a, b) => units.weightOf(a) - units.weightOf(b)))
      yield
      this.#byTopic.push(movable.toSorted((a, b) => topicOf[a]! - topicOf[b]!))
      yield
    }
  }

  /** Applies the best exchange that it finds between `broker` and another broker. Returns false if it finds none. */
  *improve(broker: number, isHeavy: boolean): Work<boolean> {
    const { layout, weights } = this.#units
    const gap = (other: number) => (weights[broker]! - weights[other]!) * (isHeavy ? 1 : -1)
    const partners = layout.available.filter((other) => gap(other) > this.#allowed).sort((a, b) => gap(b) - gap(a))
    let more = MORE_PARTNERS
    for (const partner of partners) {
      if (isHeavy) this.#search(broker, partner)
      else this.#search(partner, broker)
      yield
      if (this.#best !== undefined && more-- === 0) break
    }
    if (this.#best === undefined) return false
    const { heavy, light, returned, sent } = this.#best
    this.#best = undefined
    this.#move(sent, heavy, light)
    if (returned !== NONE) this.#move(returned, light, heavy)
    return true
  }

  #search(heavy: number, light: number): void {
    const units = this.#units
    const partitions = this.#byWeight[heavy]!
    let tried = 0
    let skipped = 0
    for (let at = partitions.length - 1; at >= 0 && skipped < INSPECTED_MAX; at--) {
      const sent = partitions[at]!
      if (!units.canMove(sent, heavy, light)) {
        skipped++
        continue
      }
      skipped = 0
      this.#searchReturns(heavy, light, sent)
      if (++tried > HEAVIEST) at -= (partitions.length - at) >> 2
    }
  }

  #searchReturns(heavy: number, light: number, sent: number): void {
    const units = this.#units
    const { topicOf } = units.layout
    const idealWeight = units.weightOf(sent) - (units.weights[heavy]! - units.weights[light]!) / 2
    const tryAround = (partitions: readonly number[], ideal: number, isSameTopic: boolean) => {
      for (const direction of [-1, 1]) {
        let tried = 0
        for (let step = 0; step < INSPECTED_MAX && tried < NEIGHBORS; step++) {
          const returned = partitions[direction < 0 ? ideal - 1 - step : ideal + step]
          if (returned === undefined || (isSameTopic && topicOf[returned] !== topicOf[sent])) break
          if (units.weightOf(returned) >= units.weightOf(sent)) break
          if (!units.canMove(returned, light, heavy)) continue
          if (!isSameTopic && !units.keepsTopicEven(returned, light, heavy)) continue
          tried++
          this.#consider(heavy, light, sent, returned)
        }
      }
    }
    tryAround(this.#byTopic[light]!, this.#positionByTopic(light, topicOf[sent]!, idealWeight), true)
    if (!units.keepsTopicEven(sent, heavy, light)) return
    tryAround(this.#byWeight[light]!, this.#positionByWeight(light, idealWeight), false)
    if (units.counts[heavy]! > units.counts[light]!) this.#consider(heavy, light, sent, NONE)
  }

  #consider(heavy: number, light: number, sent: number, returned: number): void {
    const units = this.#units
    const returnedWeight = returned === NONE ? 0 : units.weightOf(returned)
    const shifted = units.weightOf(sent) - returnedWeight
    const gain = Math.min(shifted, units.weights[heavy]! - units.weights[light]! - shifted)
    if (gain <= this.#allowed * GAIN_MIN) return
    const cost =
      units.cost(sent, heavy, light) * units.weightOf(sent) +
      (returned === NONE ? 0 : units.cost(returned, light, heavy) * returnedWeight)
    // Rounding makes similar ratios equal, so that the larger gain decides between them.
    const costRatio = Math.max(Math.ceil((4 * cost) / gain) / 4, 1)
    if (costRatio > COST_RATIO_MAX) return
    const best = this.#best
    if (best === undefined || (costRatio - best.costRatio || best.gain - gain) < 0) {
      this.#best = { heavy, light, sent, returned, gain, costRatio }
    }
  }

  #move(partition: number, from: number, to: number): void {
    const weight = this.#units.weightOf(partition)
    const topic = this.#units.layout.topicOf[partition]!
    for (const partitions of [this.#byWeight[from]!, this.#byTopic[from]!]) {
      partitions.splice(partitions.indexOf(partition), 1)
    }
    this.#byWeight[to]!.splice(this.#positionByWeight(to, weight), 0, partition)
    this.#byTopic[to]!.splice(this.#positionByTopic(to, topic, weight), 0, partition)
    this.#units.move(partition, from, to)
  }

  #positionByWeight(broker: number, weight: number): number {
    return countLeading(this.#byWeight[broker]!, (other) => this.#units.weightOf(other) < weight)
  }

  #positionByTopic(broker: number, topic: number, weight: number): number {
    const { topicOf } = this.#units.layout
    return countLeading(
      this.#byTopic[broker]!,
      (other) => (topicOf[other]! - topic || this.#units.weightOf(other) - weight) < 0
    )
  }
}

/** Returns the number of items for which `isLeading` is true, by binary search. They must precede all other items. */
function countLeading(items: readonly number[], isLeading: (item: number) => boolean): number {
  let low = 0
  for (let high = items.length; low < high;) {
    const middle = (low + high) >>> 1
    if (isLeading(items[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}
