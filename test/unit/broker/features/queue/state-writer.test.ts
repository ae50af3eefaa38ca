// Tests how a share partition's state reaches its coordinator: shared updates, retries, timeouts and fencing.

import { expect } from 'chai'

import { decodeDeliveryState, stateStartingAt } from '../../../../../broker/group/share/delivery-state.ts'
import { NOT_OPENED, type OpenedState } from '../../../../../broker/group/share/share-requests.ts'
import { StateWriter } from '../../../../../broker/features/queue/state-writer.ts'
import { deferred, yieldToEventLoop, type Deferred } from '../../../../../src/lib/base/async.ts'
import { err, ErrorCode, ok, type Fault, type Result } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { ErrorBoundary } from '../../../../../src/lib/error-boundary.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('StateWriter', () => {
  let time: FakeTime
  let writer: StateWriter
  let state: number
  let sent: { sequence: number; state: number[]; response: Deferred<Result<OpenedState>> }[]

  beforeEach(() => {
    time = new FakeTime()
    state = 0
    sent = []
    writer = new StateWriter({
      groupId: 'g',
      topicId: 't',
      partition: 0,
      leaderEpoch: 0,
      boundary: new ErrorBoundary({ timers: time, onInternalError: (error) => expect.fail(String(error)) }, {}),
      random: seededRandom(1),
      send: (_group, update) => {
        const decoded = decodeDeliveryState(update.state)
        sent.push({
          sequence: update.sequence,
          state: decoded.ok ? [decoded.value.endOffset] : [],
          response: deferred()
        })
        return sent.at(-1)!.response.promise
      },
      nextTick: () => yieldToEventLoop(time),
      featureLevel: () => 3,
      state: () => stateStartingAt(state),
      onFenced: (reason) => writer.close(reason)
    })
  })

  function change(): { outcome?: Fault | 'stored' } {
    const waiter: { outcome?: Fault | 'stored' } = {}
    state++
    writer.markChanged()
    void writer.confirm().then((error) => (waiter.outcome = error ?? 'stored'))
    return waiter
  }

  async function respond(result: Result<OpenedState> = ok(NOT_OPENED)): Promise<void> {
    sent.at(-1)!.response.resolve(result)
    await time.advance(200)
  }

  it('confirms a change only with an update that was sent after it', async () => {
    const first = change()
    await time.advance(1)
    const later = [change(), change()]
    await respond()
    expect([first, ...later]).to.eql([{ outcome: 'stored' }, {}, {}])
    await respond()
    expect(later).to.eql([{ outcome: 'stored' }, { outcome: 'stored' }])
    expect(sent.map((update) => [update.sequence, update.state])).to.eql([
      [1, [1]],
      [2, [3]]
    ])
    expect(writer.isIdle).to.equal(true)
  })

  it('sends no state if nothing has changed', async () => {
    void writer.confirm()
    await time.advance(1)
    expect(sent[0]!.state).to.eql([])
  })

  it('keeps retrying a change after its caller has timed out', async () => {
    const waiter = change()
    await time.advance(1)
    while (waiter.outcome === undefined) await respond(err('NOT_COORDINATOR', 'moved'))
    expect(waiter.outcome).to.include({ code: ErrorCode.COORDINATOR_NOT_AVAILABLE })
    expect(sent.at(-1)!.state).to.eql([1])
    await respond()
    expect(writer.isIdle).to.equal(true)
  })

  it('fails all callers and stops once it is fenced', async () => {
    const waiters = [change()]
    await time.advance(1)
    waiters.push(change())
    await respond(err('FENCED_STATE_EPOCH', 'reset'))
    waiters.push(change())
    await time.advance(1)
    for (const { outcome } of waiters) expect(outcome).to.include({ code: ErrorCode.FENCED_STATE_EPOCH })
    expect(sent).to.have.length(1)
    expect(time.pending).to.equal(0)
  })
})
