// A fixed list of numbers that finds its first value within a limit in logarithmic time (a segment tree).

export class MinTree {
  readonly #leaves: number
  /** Node `n` holds the minimum of nodes `2 * n` and `2 * n + 1`. */
  readonly #nodes: Float64Array

  constructor(values: readonly number[]) {
    this.#leaves = 2 ** Math.ceil(Math.log2(Math.max(values.length, 1)))
    this.#nodes = new Float64Array(2 * this.#leaves).fill(Infinity)
    this.#nodes.set(values, this.#leaves)
    for (let node = this.#leaves - 1; node > 0; node--) this.#update(node)
  }

  get min(): number {
    return this.#nodes[1]!
  }

  set(index: number, value: number): void {
    this.#nodes[this.#leaves + index] = value
    for (let node = (this.#leaves + index) >> 1; node > 0; node >>= 1) this.#update(node)
  }

  /** Returns the index of the first value that is at most `limit`, or Infinity. */
  firstAtMost(limit: number): number {
    if (this.min > limit) return Infinity
    let node = 1
    while (node < this.#leaves) node = this.#nodes[2 * node]! <= limit ? 2 * node : 2 * node + 1
    return node - this.#leaves
  }

  #update(node: number): void {
    this.#nodes[node] = Math.min(this.#nodes[2 * node]!, this.#nodes[2 * node + 1]!)
  }
}
