// Tests how a coordinator exports the job states of a queue, and how it accepts copies of them.

import { expect } from 'chai'

import { encodeDeliveryState, PageKind, stateStartingAt } from '../../../../../broker/group/share/delivery-state.ts'
import type { SharePage } from '../../../../../broker/group/share/share-requests.ts'
import { copyShareStates } from '../../../../../broker/features/mirror/groups/group-copy-service.ts'
import {
  NO_SNAPSHOT,
  readLocalSnapshots,
  type Snapshot
} from '../../../../../broker/features/mirror/queues/snapshots.ts'
import { storeStates } from '../../../../../broker/features/mirror/queues/state-store.ts'
import { encodeLetterPage } from '../../../../../broker/features/queue/dead/letter-index.ts'
import { queueExport } from '../../../../../broker/features/queue/admin/queue-export.ts'
import { OPEN_ACCESS } from '../../../../../src/lib/access/authorizer.ts'
import { fault, valueOf } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import type { Caller, Method } from '../../../../../src/lib/ports.ts'
import type { CopyShareStatesRequest, ExportQueueStatesResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../../support/failures.ts'
import { compactLog, positionsOf, ShareTestMember, StateCopy } from '../../group/share-test-member.ts'
import { GroupCopyFixture } from './group-copy-fixture.ts'

const PARTITION = { group: 'g', topic: 't', partition: 0 }
const PAGE_BYTES = 50_000

function pageOf(number: number, fill: number): SharePage {
  return { kind: PageKind.parked, number, content: new Uint8Array(PAGE_BYTES).fill(fill) }
}

describe("the copying of a queue's job states", () => {
  let fixture: GroupCopyFixture
  let deniedAction: string
  let exportedPages: number
  /** Runs before each call that stores states. */
  let beforeStore: (request: CopyShareStatesRequest) => Promise<unknown>
  const random = seededRandom(1)
  beforeEach(async () => {
    fixture = await new GroupCopyFixture().start()
    await fixture.copy({ t: 10 }, { isQueue: true })
    ;[deniedAction, exportedPages, beforeStore] = ['', 0, () => Promise.resolve()]
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  async function call<Req, Res>(_brokerId: number, method: Method<Req, Res>, request: Req): Promise<Res> {
    if (method.path === methods.replica.copyShareStates.path) {
      await beforeStore(request as CopyShareStatesRequest)
      return (await copyShareStates(fixture.groups, request as CopyShareStatesRequest)) as Res
    }
    const handler = queueExport({
      access: {
        ...OPEN_ACCESS,
        authorize: (_principal, action) =>
          action === deniedAction ? fault('TOPIC_AUTHORIZATION_FAILED', '') : undefined
      },
      clock: fixture.time,
      timers: fixture.time,
      groups: fixture.groups,
      letters: { read: () => Promise.resolve({ headers: { message: 'secret' }, writtenAtMs: 0, batch: undefined }) },
      image: () => fixture.image
    }).find((one) => one.method.path === method.path)!
    if (handler.kind !== 'unary') throw new Error('not a unary method')
    const response = await handler.run(request as never, { principal: NODE } as Caller)
    for (const { pages } of (response as Partial<ExportQueueStatesResponse>).partitions ?? [])
      exportedPages += pages.length
    return response as Res
  }
  const deps = { random, brokerCalls: { call }, image: () => fixture.image }
  const tryRead = async (known = NO_SNAPSHOT, hasTime = true) =>
    (await fixture.time.result(readLocalSnapshots(deps, [{ ...PARTITION, known }], () => hasTime)))[0]!
  const read = async (known?: Snapshot, hasTime?: boolean) => valueOf(await tryRead(known, hasTime))
  const fills = ({ pages }: Snapshot) =>
    [...new Set(Array.from(pages.values(), ({ content }) => content[0]!))].sort((a, b) => a - b)

  async function store(endOffset: number, pages: readonly SharePage[], round = {}, base?: Snapshot): Promise<void> {
    const totals = { kind: pages[0]?.kind ?? PageKind.parked, unfinished: 0, firstOffset: -1, counts: [] }
    const state = encodeDeliveryState({ ...stateStartingAt(endOffset), pages: [totals] }, 1)
    const baseDigest = (base ?? (await read())).digest
    const change = { topicId: fixture.topicId('t'), partition: 0, baseDigest, state, pages }
    await fixture.time.result(storeStates(deps, { ...fixture.sent[0]!, ...round }, 'g', [change]))
  }
  const manyPages = (fill: number) => Array.from({ length: 80 }, (_, number) => pageOf(number, fill))

  it('transfers a large state in parts, and then only the pages that have changed', async () => {
    await store(20, manyPages(1))
    const partial = await read(NO_SNAPSHOT, false)
    expect(partial).to.include({ digest: 0, state: undefined })
    await store(21, [pageOf(0, 2), { ...pageOf(1, 0), content: new Uint8Array(0) }])
    const whole = await read(partial)
    expect([whole.state!.endOffset, whole.pages.size, fills(whole)]).to.deep.equal([21, 79, [1, 2]])
    await store(22, [pageOf(5, 3)], {}, whole)
    exportedPages = 0
    expect(fills(await read(await read(whole)))).to.deep.equal([1, 2, 3])
    expect(exportedPages).to.equal(1)
  })

  it('leaves the earlier state whole if a large change is interrupted by a failover', async () => {
    await store(20, manyPages(1))
    beforeStore = async ({ partitions }) => {
      if (partitions[0]!.sequence === 3) throw new Error('interrupted')
      await Promise.resolve()
    }
    expect(await failureOf(store(30, manyPages(2)))).to.include({ message: 'interrupted' })
    compactLog(fixture)
    await fixture.failOver()
    const kept = await read()
    expect([kept.state!.endOffset, kept.pages.size, fills(kept)]).to.deep.equal([20, 80, [1]])
  })

  it('fences a leader that has loaded the copy, and is not applied to a state that the leader has changed', async () => {
    const leader = new StateCopy(fixture, 1, 7)
    const before = await read()
    expect([await leader.open(), await leader.write(1, 11)]).to.deep.equal([10, 'NONE'])
    expect(await failureOf(store(20, [], {}, before))).to.include({ name: 'FENCED_STATE_EPOCH' })
    await store(20, [])
    expect(await leader.write(2, 12)).to.equal('FENCED_STATE_EPOCH')
    expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 20 })
  })

  it('is rejected from an earlier round or manager, once a member has joined, and after the promotion', async () => {
    const errorOf = async (round = {}) => ((await failureOf(store(20, [], round))) as Error).name
    expect(await errorOf({ startedMs: fixture.sent[0]!.startedMs - 1 })).to.equal('NOT_COORDINATOR')
    expect(await errorOf({ managerEpoch: 0 })).to.equal('NOT_COORDINATOR')
    const member = new ShareTestMember(fixture, 'a')
    beforeStore = async ({ partitions }) => partitions[0]!.sequence === 1 && member.join()
    expect(await errorOf()).to.equal('FENCED_STATE_EPOCH')
    await member.leave()
    fixture.setState('t', 'promoted')
    expect(await errorOf()).to.equal('UNKNOWN_TOPIC_ID')
    expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 10 })
  })

  it("exports states and letters only to a reader of the topic, and no letter outside the index's topics", async () => {
    const letter = { topicId: 'letters', partition: 0, offset: 0 }
    await store(20, [
      { kind: PageKind.dead, number: 0, content: encodeLetterPage([{ offset: 1, letter, hasCopy: true }]) }
    ])
    const errorIn = async (topicId: string) => {
      const request = { ...PARTITION, letters: [{ ...letter, topicId, jobOffset: 1 }] }
      return (await fixture.time.result(call(1, methods.queues.exportDeadLetters, request))).letters[0]!.error
    }
    expect([await errorIn('letters'), await errorIn('other')]).to.deep.equal([
      'secret',
      'the dead letter of this job was deleted'
    ])
    for (deniedAction of ['fetch', 'exportQueue']) {
      expect(await tryRead()).to.include({ ok: false })
      expect(await failureOf(errorIn('letters'))).to.include({ name: 'TOPIC_AUTHORIZATION_FAILED' })
    }
  })
})
