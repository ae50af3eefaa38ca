// Runs the search for a boundary against a model of a source whose producers never stop, and of copies that lag.

import { expect } from 'chai'

import { CommitBoundary } from '../../../../../broker/features/bucket/backup/commit-boundary.ts'
import type { CopyReport, TransactionPart } from '../../../../../src/lib/rpc/messages.ts'

const PARTITIONS = [0, 1, 2, 3]
const SEEDS = 100

interface Load {
  readonly producers: number
  /** The most steps for which a producer writes records, and for which it then waits before the markers. */
  readonly steps: number
  readonly bumpsEpoch: boolean
}

interface Part {
  readonly producerId: number
  readonly producerEpoch: number
  readonly partition: number
  readonly isCommit: boolean
  readonly offsets: number[]
  markerOffset: number
}

class Model {
  readonly #transactions: Part[][] = []
  readonly #ends = PARTITIONS.map(() => 0)
  readonly #copied = PARTITIONS.map(() => 0)
  readonly #producers: Generator<void>[]
  #state: number

  constructor(seed: number, load: Load) {
    this.#state = seed
    this.#producers = Array.from({ length: load.producers }, (_, id) => this.#produce(id, load))
  }

  #below(limit: number): number {
    this.#state = (this.#state * 48_271) % 0x7fffffff
    return this.#state % limit
  }

  *#produce(producerId: number, { bumpsEpoch, steps }: Load): Generator<void> {
    for (let producerEpoch = 0; ; producerEpoch += Number(bumpsEpoch)) {
      const shared = { producerId, producerEpoch, isCommit: this.#below(5) > 0, markerOffset: Infinity }
      const parts: Part[] = []
      this.#transactions.push(parts)
      for (let left = this.#below(steps); left >= 0; left--) {
        const partition = this.#below(PARTITIONS.length)
        if (!parts.some((one) => one.partition === partition)) parts.push({ ...shared, partition, offsets: [] })
        parts.find((one) => one.partition === partition)!.offsets.push(this.#ends[partition]!++)
        yield
      }
      for (const part of parts) {
        for (let left = this.#below(part === parts[0] || this.#below(20) === 0 ? steps : 2); left > 0; left--) yield
        part.markerOffset = this.#ends[part.partition]!++
      }
    }
  }

  sample(): number[] {
    return PARTITIONS.map((partition) => {
      for (const producer of this.#producers) if (this.#below(2) === 0) producer.next()
      return this.#ends[partition]!
    })
  }

  report(): CopyReport[] {
    return PARTITIONS.map((partition) => {
      const from = this.#copied[partition]!
      const end = (this.#copied[partition] = Math.max(from, this.#ends[partition]! - this.#below(10)))
      const parts = this.#transactions.flat().filter((one) => one.partition === partition && one.offsets[0]! < end)
      const seen = (part: Part): TransactionPart => ({
        ...part,
        firstOffset: part.offsets[0]!,
        lastOffset: part.offsets.findLast((offset) => offset < end)!,
        markerOffset: part.markerOffset < end ? part.markerOffset : -1
      })
      const commits = parts.filter((one) => one.isCommit && one.markerOffset >= from && one.markerOffset < end)
      return {
        logEndOffset: end,
        highWatermark: end,
        lacksCommits: false,
        commits: commits.map(seen).sort((a, b) => a.markerOffset - b.markerOffset),
        open: parts.filter((one) => one.markerOffset >= end).map(seen)
      }
    })
  }

  splits(ends: readonly number[]): boolean {
    const isCommitted = (part: Part) => part.isCommit && part.markerOffset < ends[part.partition]!
    return this.#transactions.some((parts) => parts.some(isCommitted) && !parts.every(isCommitted))
  }
}

/** Returns the number of searches that found a boundary. In half of them, the leaders know no earlier commit. */
function search(load: Load): number {
  let found = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    const model = new Model(seed, load)
    for (let left = 40; left > 0; left--) model.sample()
    const first = model.report().map((one) => {
      const latest = new Map(one.commits.map((part) => [part.producerId, part]))
      const commits = one.commits.filter((part) => latest.get(part.producerId) === part)
      return seed % 2 === 0 ? { ...one, commits } : { ...one, commits: [], lacksCommits: true }
    })
    const boundary = new CommitBoundary(first)
    let ends
    for (let step = 0; step < 40 && ends === undefined; step++) {
      for (let left = Math.min(step, 7); left >= 0; left--) boundary.addSample(model.sample())
      boundary.addReports(model.report())
      ends = boundary.find()
    }
    if (ends === undefined) continue
    expect(model.splits(ends), `seed ${seed}`).to.equal(false)
    found++
  }
  return found
}

describe('the boundary between mirrored commits', () => {
  it('is found among fast producers that use an epoch for each transaction', () => {
    expect(search({ producers: 5, steps: 3, bumpsEpoch: true })).to.equal(SEEDS)
  })

  it('is found among producers that keep their epoch, if transactions outlast a few samples', () => {
    expect(search({ producers: 8, steps: 40, bumpsEpoch: false })).to.equal(SEEDS)
  })

  it('does not rely on the epochs of a producer id that the source has issued twice', () => {
    const part = (producerEpoch: number, firstOffset: number) => {
      return { producerId: 1, producerEpoch, firstOffset, lastOffset: firstOffset, markerOffset: firstOffset + 1 }
    }
    const report = (end: number, commits: TransactionPart[]) => {
      return { logEndOffset: end, highWatermark: end, lacksCommits: false, commits, open: [] }
    }
    const boundary = new CommitBoundary([report(2, [part(2, 0)]), report(0, [])])
    for (let left = 3; left > 0; left--) boundary.addSample([2, 4])
    boundary.addReports([report(2, []), report(4, [part(9, 0), part(2, 2)])])
    expect(boundary.find()).to.deep.equal([2, 4])
  })

  it('splits no transaction of faster producers that keep their epoch', () => {
    expect(search({ producers: 2, steps: 4, bumpsEpoch: false })).to.be.above(0)
  })
})
