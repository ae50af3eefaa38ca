// Tests commands with request ids under random controller failovers. Each command must be executed once, and every
// attempt must get the reply of the attempt that was committed.

import { expect } from 'chai'

import { ActiveController, type CommittedEntry } from '../../../controller/active-controller.ts'
import type { Command, ReplyOf } from '../../../controller/state/commands.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import { decodeRecord, encodeRecord, joinRecords, splitRecords } from '../../../src/lib/metadata/codec.ts'
import { imageHash } from '../../../src/lib/metadata/image.ts'
import { FakeLogger, noMetrics } from '../../support/fake-ports.ts'
import { seeded } from '../../support/numbers.ts'
import { creation, newTopic, StateCluster } from './state/cluster.ts'

const SEEDS = 60
const STEPS = 250
const turn = () =>
  new Promise<void>((resolve) => {
    setImmediate(resolve)
  })

/** Three controllers that share the leader's log. Entries before `committed` are never truncated. */
class Quorum {
  readonly log: CommittedEntry[] = new StateCluster().brokers(1, 2, 3).log.map(({ offset, records }) => ({
    index: offset,
    term: 0,
    data: joinRecords(records.map(encodeRecord))
  }))
  committed = this.log.length
  term = 0
  leader = 0
  /**
   * The `applied` array holds the number of entries that each node has applied. The `knows` array holds the latest term
   * that each node has seen. Both are indexed by the node id minus 1.
   */
  readonly applied = [0, 0, 0]
  readonly knows = [0, 0, 0]
  readonly nodes = [1, 2, 3].map(
    (id) =>
      new ActiveController({
        wallMs: () => 1_000,
        nodeId: id,
        logger: new FakeLogger(),
        metrics: noMetrics,
        queueMax: 100,
        addressOf: () => 'c:1',
        propose: (data) => {
          // A deposed leader may still accept proposals. Its entries never reach the shared log, so they are lost.
          if (this.leader === id) this.log.push({ index: this.log.length + 1, term: this.term, data })
          return true
        },
        lastIndex: () => (this.leader === id ? this.log.length : 0),
        readBarrier: () => Promise.resolve(),
        activated: () => undefined,
        deactivated: () => undefined,
        applied: () => undefined,
        restored: () => undefined
      })
  )

  /** Makes controller `id` the leader of a new term. Only the first `kept` uncommitted entries survive. */
  elect(id: number, kept: number): void {
    this.log.length = Math.min(this.log.length, this.committed + kept)
    this.term++
    this.leader = id
    this.tell(id)
    this.log.push({ index: this.log.length + 1, term: this.term, data: new Uint8Array(0) })
  }

  tell(id: number): void {
    if (this.knows[id - 1] === this.term) return
    this.knows[id - 1] = this.term
    this.nodes[id - 1]!.leadershipChanged({ leaderId: this.leader, term: this.term })
  }

  commit(entries: number): void {
    this.committed = Math.min(this.log.length, this.committed + entries)
  }

  apply(id: number, entries = Infinity): void {
    this.tell(id)
    const from = this.applied[id - 1]!
    const to = Math.min(this.committed, from + entries)
    this.applied[id - 1] = to
    this.nodes[id - 1]!.committed(this.log.slice(from, to))
  }
}

describe('controllers during failovers', () => {
  it('execute each command exactly once and give every attempt the same reply @slow', async () => {
    let failedAttempts = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = seeded(seed)
      const below = (bound: number) => Math.floor(random() * bound)
      const quorum = new Quorum()
      let submitted = 0
      let completed = 0
      /** Sends the command to each controller in turn, like a client that gets no response. */
      const insist = async <C extends Command>(command: C, requestId: string): Promise<ReplyOf<C['kind']>> => {
        for (;;) {
          await turn()
          const node = quorum.nodes[below(3)]!
          if (!node.isActive) continue
          submitted++
          try {
            return await node.submit(command, requestId).finally(() => {
              completed++
            })
          } catch (error) {
            if (!(error instanceof WeirError) || error.name !== 'NOT_CONTROLLER') throw error
            failedAttempts++
          }
        }
      }
      const runClient = async (name: string): Promise<void> => {
        const topic = { ...newTopic(name), topicId: name.padEnd(32, '-') }
        const [made] = await insist(creation([topic]), `make ${name}`)
        const [dropped] = await insist({ kind: 'deleteTopics', names: [name] }, `drop ${name}`)
        expect([made?.fault, dropped?.fault], `seed ${seed}: ${name}`).to.deep.equal([undefined, undefined])
      }
      const clients: Promise<void>[] = []
      for (let step = 0; step < STEPS; step++) {
        const chance = below(20)
        if (chance === 0) quorum.elect(1 + below(3), below(4))
        else if (chance < 3 && clients.length < 12) clients.push(runClient(`t${clients.length}`))
        else if (chance < 9) quorum.commit(1 + below(3))
        else if (quorum.term > 0) quorum.apply(1 + below(3), 1 + below(4))
        await turn()
      }
      quorum.elect(1 + below(3), 9)
      const all = Promise.all(clients).then(() => 'done')
      do {
        quorum.commit(9)
        for (const id of [1, 2, 3]) quorum.apply(id)
      } while ((await Promise.race([all, turn()])) !== 'done')
      expect(completed).to.equal(submitted)
      expect(new Set(quorum.nodes.map(({ image }) => imageHash(image))).size, `seed ${seed}`).to.equal(1)
      const records = quorum.log.flatMap(({ data }) => splitRecords(data).map(decodeRecord))
      for (const kind of ['topic', 'removeTopic'] as const) {
        expect(records.filter((record) => record.kind === kind).length, `seed ${seed}: ${kind}`).to.equal(
          clients.length
        )
      }
      expect(quorum.nodes.every(({ pendingCommands }) => pendingCommands === 0)).to.equal(true)
    }
    expect(failedAttempts).to.be.above(SEEDS)
  })
})
