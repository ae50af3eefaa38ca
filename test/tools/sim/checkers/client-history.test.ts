// Tests that the client history checker reports each anomaly by name and accepts 1,000 valid histories.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import type { ConsumedRecord } from '../../../../src/client/types.ts'
import { Ledger } from '../../../../src/drill/ledger.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { bytes } from '../../../support/bytes.ts'
import { History, type TrackedSend } from '../history.ts'
import { Coverage } from '../coverage.ts'

const at = (offset: number, value: string, partition = 0): ConsumedRecord => ({
  topic: 't',
  partition,
  offset,
  timestamp: 0,
  key: null,
  value: bytes(value),
  headers: []
})

/** Returns the names of the anomalies that the checker reports for a history. */
function violations(record: (history: History) => void): string[] {
  const names = new Set<string>()
  const fail = (_checker: string, what: string) => {
    names.add(what.slice(0, what.indexOf(':')))
  }
  record(new History({ coverage: new Coverage(), fail }))
  return [...names]
}

/** Builds a history from the offset of each sent record (undefined if unacknowledged) and the final log content. */
function writeHistory(ackedOffsets: readonly (number | undefined)[], log: readonly string[]) {
  return (history: History): void => {
    for (const [number, offset] of ackedOffsets.entries()) {
      const sent = history.send({ topic: 't', partition: 0, producer: 'p', number, acks: 'all' })
      if (offset !== undefined) history.delivered(sent, { topic: 't', partition: 0, offset, timestamp: 0 })
    }
    history.checkFinal(
      't',
      0,
      log.map((value, offset) => at(offset, value))
    )
  }
}

/**
 * Builds a history in which three records are sent and then read. Each argument lists the offsets and values that one
 * reader sees.
 */
function readHistory(...readers: readonly (readonly (readonly [number, string])[])[]) {
  return (history: History): void => {
    for (const number of [0, 1, 2]) history.send({ topic: 't', partition: 0, producer: 'p', number, acks: 'all' })
    for (const records of readers) {
      const see = history.reader('r')
      for (const [offset, value] of records) see(at(offset, value))
    }
  }
}

const GOLDEN: Readonly<Record<string, (history: History) => void>> = {
  'lost-write': writeHistory([0, 1, undefined], ['p#0', 'p#2']),
  unseen: writeHistory([0, 1, 2], ['p#0', 'p#1']),
  duplicate: writeHistory([0, 1], ['p#0', 'p#1', 'p#0']),
  reordered: writeHistory([0, undefined, 1], ['p#0', 'p#2', 'p#1']),
  'inconsistent-offsets': writeHistory([0, 2], ['p#0', 'p#1']),
  'nonmonotonic-send': writeHistory([-1, 2, 1], ['p#0', 'p#1', 'p#2']),
  phantom: writeHistory([0], ['p#0', 'q#0']),
  vanished: (history) => {
    readHistory([
      [0, 'p#0'],
      [1, 'p#1']
    ])(history)
    history.checkFinal('t', 0, [at(0, 'p#0')])
  },
  'poll-skip': readHistory([
    [0, 'p#0'],
    [2, 'p#2']
  ]),
  'nonmonotonic-poll': readHistory([
    [1, 'p#1'],
    [0, 'p#0']
  ]),
  'changed-value': readHistory([[0, 'p#0 ...']], [[0, 'p#0 ..,']])
}

describe('client history checker', () => {
  for (const [name, record] of Object.entries(GOLDEN)) {
    // If the acknowledged offsets decrease, they are also inconsistent with the log.
    const also = name === 'nonmonotonic-send' ? ['inconsistent-offsets'] : []
    it(`reports ${name}`, () => {
      expect(violations(record)).to.have.members([name, ...also])
    })
  }

  it('reports a record that was read before it was replicated, unless the log may lose records', () => {
    const lossy = new Set<string>()
    const read = (history: History) => {
      history.groundTruth = { lossy, highWatermarkOf: () => 1 }
      readHistory([
        [0, 'p#0'],
        [1, 'p#1']
      ])(history)
    }
    expect(violations(read)).to.deep.equal(['unreplicated'])
    lossy.add('t-0')
    expect(violations(read)).to.deep.equal([])
  })

  it('reports a timestamp lookup that returns an offset after the record', () => {
    const found = (offset: number) =>
      violations((history) => {
        const sent = history.send({ topic: 't', partition: 0, producer: 'p', number: 0, acks: 'all' })
        history.delivered(sent, { topic: 't', partition: 0, offset: 5, timestamp: 50 })
        history.foundByTime(sent, at(offset, 'p#0'))
      })
    expect([found(4), found(5)]).to.deep.equal([[], []])
    expect(found(6)).to.deep.equal(['wrong-time'])
  })

  it('reports a record that no client sent to the partition', () => {
    expect(violations(readHistory([[0, 'x#0']]))).to.deep.equal(['phantom'])
    expect(
      violations((history) => {
        history.send({ topic: 't', partition: 1, producer: 'p', number: 0, acks: 'all' })
        history.reader('r')(at(0, 'p#0', 0))
      })
    ).to.deep.equal(['phantom'])
    expect(
      violations((history) => {
        readHistory()(history)
        history.reader('r', 0)(at(1, 'p#1'))
      })
    ).to.deep.equal(['poll-skip'])
  })

  it('reports nothing for 1,000 random valid histories', () => {
    const kinds = new Map<string, number>()
    for (let seed = 0; seed < 1_000; seed++) {
      expect(
        violations((history) => {
          new ValidHistoryGenerator(history, seededRandom(seed), kinds).generate()
        }),
        `seed ${seed}`
      ).to.deep.equal([])
    }
    // Check that the random histories cover every kind of event.
    expect([...kinds.keys()].sort()).to.deep.equal([
      'acknowledged',
      'cut off',
      'failed, not written',
      'failed, written',
      'read',
      'without an offset'
    ])
    for (const [kind, times] of kinds) expect(times, kind).to.be.above(500)
  })

  it('detects the same anomalies through the ledger that the drills use', async () => {
    const ledger = new Ledger(64)
    const sent = Array.from({ length: 6 }, () => ledger.next())
    for (const { number } of sent.slice(0, 5)) {
      ledger.acknowledged(number, { topic: 't', partition: 0, offset: number, timestamp: 0 }, number)
    }
    ledger.rejected()
    const judged = (...order: readonly number[]) =>
      ledger.evaluate(
        (async function* () {
          for (const [offset, number] of order.entries()) {
            const { key, value } = sent[number] ?? { key: 'key-0', value: 'anything' }
            yield await Promise.resolve({ ...at(offset, value), key: bytes(key) })
          }
        })()
      )
    const kept = { acked: 5, failed: 1, ackedLost: 0, duplicated: 0, reordered: 0, corrupt: 0 }
    expect(await judged(0, 1, 2, 3, 4, 5)).to.deep.equal(kept)
    expect(await judged(0, 1, 2, 3, 4)).to.deep.equal(kept)
    expect(await judged(0, 1, 2)).to.deep.equal({ ...kept, ackedLost: 2 })
    expect(await judged(0, 1, 2, 3, 4, 2)).to.deep.equal({ ...kept, duplicated: 1 })
    expect(await judged(0, 1, 2, 4, 3)).to.deep.equal({ ...kept, corrupt: 2 })
    expect(await judged(0, 1, 2, 3, 4, 99)).to.deep.equal({ ...kept, corrupt: 1 })
  })
})

/** Models one partition of a correct cluster, in which records below the high watermark never change. */
class ValidHistoryGenerator {
  readonly #history: History
  readonly #random: Random
  readonly #kinds: Map<string, number>
  readonly #log: TrackedSend[] = []
  #highWatermark = 0
  /** The records that are appended but not yet acknowledged, oldest first. */
  #open: { readonly sent: TrackedSend; readonly offset: number }[] = []
  readonly #readers: { readonly see: (record: ConsumedRecord) => void; next: number }[] = []

  constructor(history: History, random: Random, kinds: Map<string, number>) {
    this.#history = history
    this.#random = random
    this.#kinds = kinds
  }

  generate(): void {
    const actions = [
      () => {
        this.#send()
      },
      () => {
        this.#send()
      },
      () => {
        this.#send()
      },
      () => {
        this.#replicate()
      },
      () => {
        this.#replicate()
      },
      () => {
        this.#failOver()
      },
      () => {
        this.#read()
      },
      () => {
        this.#read()
      }
    ]
    for (let turn = 0; turn < 60; turn++) actions[this.#random.below(actions.length)]!()
    this.#history.checkFinal(
      't',
      0,
      this.#log.map((_sent, offset) => this.#record(offset))
    )
  }

  #note(kind: string): void {
    this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) + 1)
  }

  #record(offset: number): ConsumedRecord {
    return at(offset, `${this.#log[offset]!.value} ${'.'.repeat(offset % 7)}`)
  }

  #send(): void {
    const {
      sent: { size: number }
    } = this.#history
    const acks = ([1, 0, 'all', 'all', 'all'] as const)[this.#random.below(5)]!
    const sent = this.#history.send({ topic: 't', partition: 0, producer: `p${number % 3}`, number, acks })
    if (this.#random.below(8) === 0) {
      this.#history.failed(sent, new Error('rejected'))
      this.#note('failed, not written')
      return
    }
    const offset = this.#log.push(sent) - 1
    if (acks === 'all') this.#open.push({ sent, offset })
    else this.#history.delivered(sent, { topic: 't', partition: 0, offset: acks === 1 ? offset : -1, timestamp: 0 })
  }

  #replicate(): void {
    this.#highWatermark += this.#random.below(this.#log.length - this.#highWatermark + 1)
    while (this.#open.length > 0 && this.#open[0]!.offset < this.#highWatermark) {
      const { sent, offset } = this.#open.shift()!
      const turn = this.#random.below(6)
      if (turn === 0) this.#history.failed(sent, new Error('the response was lost'))
      else {
        this.#history.delivered(sent, { topic: 't', partition: 0, offset: turn === 1 ? -1 : offset, timestamp: 0 })
      }
      this.#note(turn === 0 ? 'failed, written' : turn === 1 ? 'without an offset' : 'acknowledged')
    }
  }

  /**
   * Simulates a failover. The new leader has all records below the high watermark and some of the records above it. The
   * truncated records were never acknowledged.
   */
  #failOver(): void {
    const end = this.#highWatermark + this.#random.below(this.#log.length - this.#highWatermark + 1)
    if (end < this.#log.length) this.#note('cut off')
    this.#log.length = end
    for (const { sent } of this.#open.filter(({ offset }) => offset >= end)) {
      this.#history.failed(sent, new Error('no longer the leader'))
    }
    this.#open = this.#open.filter(({ offset }) => offset < end)
  }

  #read(): void {
    if (this.#readers.length === 0 || this.#random.below(4) === 0) {
      const next = this.#random.below(this.#highWatermark + 1)
      this.#readers.push({ see: this.#history.reader(`r${this.#readers.length}`, next), next })
    }
    const reader = this.#readers[this.#random.below(this.#readers.length)]!
    for (let count = this.#random.below(5); count > 0 && reader.next < this.#highWatermark; count--) {
      reader.see(this.#record(reader.next++))
      this.#note('read')
    }
  }
}
