// A set of brokers for each partition, stored as one array of bits. The planner tests millions of memberships in random
// order, and each test here reads one place in memory, where a list of lists would need three.

export class BrokerSets {
  readonly #wordsPerSet: number
  readonly #words: Int32Array

  constructor(partitions: number, brokers: number) {
    this.#wordsPerSet = Math.ceil(brokers / 32)
    this.#words = new Int32Array(partitions * this.#wordsPerSet)
  }

  has(partition: number, broker: number): boolean {
    return (this.#words[this.#wordOf(partition, broker)]! & bitOf(broker)) !== 0
  }

  add(partition: number, broker: number): void {
    this.#words[this.#wordOf(partition, broker)]! |= bitOf(broker)
  }

  delete(partition: number, broker: number): void {
    this.#words[this.#wordOf(partition, broker)]! &= ~bitOf(broker)
  }

  #wordOf(partition: number, broker: number): number {
    return partition * this.#wordsPerSet + (broker >> 5)
  }
}

function bitOf(broker: number): number {
  return 1 << (broker & 31)
}
