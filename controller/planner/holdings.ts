// The units that each broker holds within a range of partitions, which is either one topic or the whole cluster.

import { shouldYieldAt } from './layout.ts'
import type { Work } from './types.ts'
import type { Units } from './units.ts'

export class Holdings {
  readonly counts: Int32Array
  readonly weights: Float64Array
  /** For each broker, the partitions that have a unit on it and may change. */
  readonly movable: readonly number[][]
  readonly #units: Units

  constructor(units: Units) {
    const { brokers } = units.layout
    this.#units = units
    this.counts = new Int32Array(brokers.length)
    this.weights = new Float64Array(brokers.length)
    this.movable = brokers.map(() => [])
  }

  /** Replaces the contents with the units of the partitions from `first` up to, but not including, `end`. */
  *load(first: number, end: number): Work {
    const units = this.#units
    const { layout } = units
    this.counts.fill(0)
    this.weights.fill(0)
    for (const partitions of this.movable) if (partitions.length > 0) partitions.length = 0
    for (let partition = first; partition < end; partition++) {
      if (shouldYieldAt(partition)) yield
      const mayChange = layout.mayChange(partition)
      for (let unit = units.unitsOf(partition) - 1; unit >= 0; unit--) {
        const broker = layout.replicas[partition]![unit]!
        this.counts[broker]!++
        this.weights[broker]! += units.weightOf(partition)
        if (mayChange) this.movable[broker]!.push(partition)
      }
    }
  }

  /** Moves the unit at `position` in `movable[from]`. The last entry of that list takes its position. */
  move(from: number, position: number, to: number): void {
    const partitions = this.movable[from]!
    const partition = partitions[position]!
    const weight = this.#units.weightOf(partition)
    partitions[position] = partitions.at(-1)!
    partitions.pop()
    this.movable[to]!.push(partition)
    this.counts[from]!--
    this.counts[to]!++
    this.weights[from]! -= weight
    this.weights[to]! += weight
    this.#units.move(partition, from, to)
  }
}
