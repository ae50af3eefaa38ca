// What transactions have read and written, judged against what is committed in the end. Every value is unique.
//
// As in Kafka, transactions are not isolated from each other's writes, and read no snapshot. So cycles through the
// order of two writes, or through a write that a reader has missed, are allowed. One in the flow of information is not.

export interface ObservedTransaction {
  readonly name: string
  /** Its transactions follow each other. */
  readonly client: string
  /** Values that it was given as committed, before it asked for its own end. */
  readonly reads: string[]
  readonly writes: string[]
  /** `aborted`: its client has never asked for a commit. `unknown`: it has, without success. */
  outcome: 'committed' | 'aborted' | 'unknown'
}

type Graph = ReadonlyMap<ObservedTransaction, readonly ObservedTransaction[]>

export class TransactionHistory {
  readonly #all: ObservedTransaction[] = []

  begin(client: string): ObservedTransaction {
    const transaction: ObservedTransaction = {
      name: `${client}${this.#all.length}`,
      client,
      reads: [],
      writes: [],
      outcome: 'aborted'
    }
    this.#all.push(transaction)
    return transaction
  }

  /** `final`: what a reader of committed records gets from all partitions, once no transaction is open. */
  anomalies(final: readonly string[]): readonly string[] {
    const found: string[] = []
    const writers = new Map(this.#all.flatMap((one) => one.writes.map((value) => [value, one] as const)))
    const kept = new Set<string>()
    for (const value of final) {
      if (kept.has(value)) found.push(`duplicate: ${value} is there twice`)
      if (!writers.has(value)) found.push(`stray write: ${value} belongs to no transaction`)
      kept.add(value)
    }
    for (const { name, outcome, reads, writes } of this.#all) {
      const there = writes.filter((value) => kept.has(value)).length
      if (there > 0 && outcome === 'aborted') found.push(`aborted write: ${name} is there`)
      else if (there > 0 && there < writes.length) found.push(`torn: ${there} of ${writes.length} writes of ${name}`)
      else if (there < writes.length && outcome === 'committed') found.push(`lost: ${name} is not there`)
      for (const value of reads) if (!kept.has(value)) found.push(`aborted read: ${name} has read ${value}`)
    }
    const cycle = findCycle(this.#dependencies(writers))
    return cycle === undefined ? found : [`cycle: ${cycle.map(({ name }) => name).join(' after ')}`, ...found]
  }

  /** For each transaction, those that were over before it: whose writes it has read, and the last of its client. */
  #dependencies(writers: ReadonlyMap<string, ObservedTransaction>): Graph {
    const latest = new Map<string, ObservedTransaction>()
    return new Map(
      this.#all.map((one) => {
        const before = [latest.get(one.client), ...one.reads.map((value) => writers.get(value))]
        latest.set(one.client, one)
        return [one, before.filter((other) => other !== undefined)]
      })
    )
  }
}

/** A path that ends where it begins; undefined when there is none. */
function findCycle(graph: Graph): readonly ObservedTransaction[] | undefined {
  const done = new Set<ObservedTransaction>()
  const path: ObservedTransaction[] = []
  const closesCycle = (one: ObservedTransaction): boolean => {
    if (done.has(one)) return false
    const isOnPath = path.includes(one)
    path.push(one)
    if (isOnPath || graph.get(one)!.some(closesCycle)) return true
    done.add(path.pop()!)
    return false
  }
  return [...graph.keys()].some(closesCycle) ? path.slice(path.indexOf(path.at(-1)!)) : undefined
}
