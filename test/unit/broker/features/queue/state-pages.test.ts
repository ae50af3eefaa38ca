// Tests the pages of a delivery state with a real writer and a real coordinator.

import { expect } from 'chai'

import {
  decodeDeliveryState,
  lagOf,
  PageKind,
  startOffsetOf,
  stateStartingAt
} from '../../../../../broker/group/share/delivery-state.ts'
import type { ShareStateUpdate } from '../../../../../broker/group/share/share-requests.ts'
import { StateWriter } from '../../../../../broker/features/queue/state-writer.ts'
import { yieldToEventLoop } from '../../../../../src/lib/base/async.ts'
import { err, valueOf } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import type { CoordinatorFixture } from '../../group/coordinator-fixture.ts'
import { codeOf, compactLog, startShareCoordinator, WITHOUT_PAGES } from '../../group/share-test-member.ts'

/** Four such pages fill an update. */
const LARGE = 60_000
/** The group, the state, and the record that marks the topic's last partition. */
const OTHER_RECORDS = 3
const random = seededRandom(1)

/** A leader whose pages each repeat one byte. The end offset numbers its changes. */
class Leader {
  readonly parked = new Map<number, number>()
  readonly dead = new Map<number, number>()
  readonly sent: ShareStateUpdate[] = []
  readonly writer: StateWriter
  version = 0
  level = 3
  pageBytes = LARGE
  /** The number of responses to lose, as every second one. */
  losses = 0
  largestResponse = 0
  readonly #fixture: CoordinatorFixture

  constructor(fixture: CoordinatorFixture) {
    this.#fixture = fixture
    this.writer = new StateWriter({
      groupId: 'g',
      topicId: fixture.topicId('t'),
      partition: 0,
      leaderEpoch: 0,
      boundary: new ErrorBoundary({ timers: fixture.time, onInternalError: failOnInternalError }, {}),
      random,
      send: async (group, update) => {
        const isLost = this.sent.push(update) % 2 === 0 && this.losses-- > 0
        const response = await fixture.groups.syncShareStates(group, [update])
        const result = response.ok ? response.value[0]! : response
        if (result.ok) this.largestResponse = Math.max(this.largestResponse, result.value.pages.length)
        return isLost ? err('REQUEST_TIMED_OUT', 'lost') : result
      },
      nextTick: () => yieldToEventLoop(fixture.time),
      featureLevel: () => this.level,
      state: () => ({ ...stateStartingAt(this.version), isWorkerQueue: true }),
      onFenced: (reason) => this.writer.close(reason)
    })
    for (const kind of ['parked', 'dead'] as const) {
      const pages = this[kind]
      this.writer.pages.register(PageKind[kind], {
        loadPage: (page, bytes) => void pages.set(page, bytes[0]!),
        encodePage: (page) => (pages.has(page) ? new Uint8Array(this.pageBytes).fill(pages.get(page)!) : undefined),
        totals: () => ({
          unfinished: kind === 'dead' ? 0 : pages.size,
          firstOffset: Math.min(...pages.keys()),
          counts: []
        })
      })
    }
  }

  get content() {
    return { version: this.version, parked: Object.fromEntries(this.parked), dead: Object.fromEntries(this.dead) }
  }

  async open(): Promise<this> {
    const stored = (await this.#fixture.time.result(this.writer.open()))!
    this.version = stored.length === 0 ? 0 : valueOf(decodeDeliveryState(stored)).endOffset
    return this
  }

  async change(written: readonly number[], deleted: readonly number[] = [], kind: 'parked' | 'dead' = 'parked') {
    this.version++
    for (const page of written) this[kind].set(page, this.version)
    for (const page of deleted) this[kind].delete(page)
    for (const page of [...deleted, ...written]) this.writer.pages.markChanged(PageKind[kind], page)
    this.writer.markChanged()
    return codeOf(await this.#fixture.time.result(this.writer.confirm()))
  }
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at)

describe('the pages of a delivery state', () => {
  let fixture: CoordinatorFixture
  let leader: Leader
  const open = () => new Leader(fixture).open()
  const reset = (offset: number) => fixture.groups.resetShareStates('g', [{ topic: 't', partition: 0, offset }], NODE)
  const stored = async () => valueOf(await fixture.time.result(fixture.groups.readShareStates('g', NODE)))[0]!.state!

  beforeEach(async () => {
    fixture = await startShareCoordinator()
    await reset(0)
    leader = await open()
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  /** Runs `act`, then fails over after each batch that it wrote, with and without compaction. Returns what is loaded. */
  async function afterEachBatch(act: () => Promise<unknown>) {
    const from = fixture.batches.length
    await act()
    const log = [...fixture.batches]
    const seen = new Map<string, Leader['content']>()
    for (const end of range(from, log.length + 1)) {
      for (const isCompacted of [false, true]) {
        fixture.batches.splice(0, Infinity, ...log.slice(0, end))
        if (isCompacted) compactLog(fixture)
        await fixture.failOver()
        const next = await open()
        seen.set(JSON.stringify(next.content), next.content)
        // The next generation must not put anything into effect that the interrupted write has left.
        await next.change(range(100, 105))
        expect(compactLog(fixture)).to.equal(OTHER_RECORDS + next.parked.size + next.dead.size)
        expect((await open()).content).to.eql(next.content)
      }
    }
    return [...seen.values()]
  }

  it('are written only when they change, in one batch with the state', async () => {
    await leader.change(range(0, 10))
    const from = fixture.batches.length
    await leader.change([3], [4])
    await leader.change([])
    expect(fixture.batches.slice(from).map(({ length }) => Math.round(length / LARGE))).to.eql([1, 0])
    expect((await open()).content).to.eql(leader.content)
  })

  it('change all at once or not at all if the change needs several batches', async () => {
    await leader.change(range(0, 6))
    const before = leader.content
    const seen = await afterEachBatch(() => leader.change(range(3, 13), [0, 1]))
    expect(seen).to.eql([before, leader.content])
  })

  it('change atomically if max.message.bytes is smaller than one update', async () => {
    fixture.batchBytesMax = 100_000
    await fixture.failOver()
    expect(await leader.change([0, 1])).to.equal('NONE')
    const before = leader.content
    expect(await afterEachBatch(() => leader.change([1, 2, 3], [0]))).to.eql([before, leader.content])
  })

  it('survive lost responses, late duplicates, and changes during a staged write', async () => {
    leader.losses = 6
    const first = leader.change(range(0, 12))
    await fixture.time.settle()
    expect(await Promise.all([first, leader.change([1], [2, 11])])).to.eql(['NONE', 'NONE'])
    await leader.change(range(4, 10), [0])
    for (const update of leader.sent) await fixture.groups.syncShareStates('g', [update])
    expect((await open()).content).to.eql(leader.content)
  })

  it('cannot be written by a former leader', async () => {
    await leader.change([1])
    const next = await open()
    expect(await leader.change(range(2, 9), [1])).to.equal('FENCED_STATE_EPOCH')
    expect((await open()).content).to.eql(next.content)
  })

  it('fence their leader if the coordinator has lost some of them', async () => {
    await leader.change([1])
    const before = leader.content
    await leader.change([2])
    fixture.batches.pop()
    await fixture.failOver()
    expect(await leader.change([])).to.equal('FENCED_STATE_EPOCH')
    expect((await open()).content).to.eql(before)
  })

  it('are written and loaded in bounded steps', async () => {
    leader.pageBytes = 1_024
    await leader.change(range(0, 4_000))
    expect(Math.max(...fixture.batches.map(({ length }) => length))).to.be.below(300_000)
    const next = await open()
    expect([...next.parked.keys()]).to.eql(range(0, 4_000))
    expect(next.largestResponse).to.be.at.most(256)
  })

  it('count toward the start offset and the lag, unless they list dead jobs', async () => {
    leader.version = 48
    await leader.change([7, 9])
    await leader.change([2], [], 'dead')
    expect([startOffsetOf(await stored()), lagOf(await stored(), 60)]).to.eql([7, 12])
  })

  it('are removed by a reset, except for those of dead jobs', async () => {
    await leader.change([1, 2])
    await leader.change([5], [], 'dead')
    expect(await afterEachBatch(() => reset(9))).to.eql([leader.content, { version: 9, parked: {}, dead: { 5: 2 } }])
    await reset(9)
    expect(compactLog(fixture)).to.equal(OTHER_RECORDS + 1)
    expect((await stored()).isWorkerQueue).to.equal(true)
  })

  it('do not come back after an interrupted deletion of the position', async () => {
    await leader.change([1, 2])
    await leader.change([5], [], 'dead')
    const seen = await afterEachBatch(() => fixture.groups.deleteShareStates('g', ['t'], NODE))
    expect(seen).to.eql([leader.content, { version: 0, parked: {}, dead: {} }])
  })

  for (const owner of ['group', 'topic']) {
    it(`are deleted with their ${owner}`, async () => {
      leader.pageBytes = 1
      await leader.change(range(0, 3_000))
      await leader.change([5], [], 'dead')
      if (owner === 'topic') fixture.deleteTopic('t')
      else await fixture.groups.delete('g')
      await fixture.time.settle()
      expect(compactLog(fixture)).to.equal(owner === 'topic' ? 1 : 0)
    })
  }

  it('are rejected if they are invalid', async () => {
    await leader.change([])
    const page = { kind: 0, number: 0, content: new Uint8Array(1) }
    const invalid = [{ kind: 128 }, { number: -1 }, { number: 2 ** 60 }, { content: new Uint8Array(70_000) }]
    const updates = invalid.map((fields) => ({ ...leader.sent[1]!, sequence: 2, pages: [{ ...page, ...fields }] }))
    const results = valueOf(await fixture.groups.syncShareStates('g', updates))
    expect(results.map(codeOf)).to.eql(invalid.map(() => 'INVALID_REQUEST'))
  })

  it('and format 1 are used only from feature level 3 on', async () => {
    leader.level = 2
    await leader.change([])
    expect(leader.sent[1]).to.deep.include(WITHOUT_PAGES)
    await reset(4)
    expect(await stored()).to.eql(stateStartingAt(4))
    await (await open()).change([1])
    expect(await stored()).to.include({ endOffset: 5, isWorkerQueue: true })
  })
})
