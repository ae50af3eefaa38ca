// A binary heap: a priority queue with logarithmic push and pop.

export class Heap<T> {
  readonly #items: T[] = []
  readonly #compare: (a: T, b: T) => number

  /** `compare` works as in `Array.sort`. The item that sorts first is at the top of the heap. */
  constructor(items: Iterable<T>, compare: (a: T, b: T) => number) {
    this.#compare = compare
    for (const item of items) this.push(item)
  }

  get top(): T | undefined {
    return this.#items[0]
  }

  push(item: T): void {
    const items = this.#items
    let at = items.length
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (this.#compare(item, items[parent]!) >= 0) break
      items[at] = items[parent]!
      at = parent
    }
    items[at] = item
  }

  pop(): T | undefined {
    const items = this.#items
    const { top } = this
    const last = items.pop()!
    if (items.length === 0) return top
    let at = 0
    for (let child = 1; child < items.length; at = child, child = 2 * at + 1) {
      if (child + 1 < items.length && this.#compare(items[child + 1]!, items[child]!) < 0) child++
      if (this.#compare(items[child]!, last) >= 0) break
      items[at] = items[child]!
    }
    items[at] = last
    return top
  }
}
