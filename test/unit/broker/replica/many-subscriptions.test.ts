// Tests that the leader processes a message with very many subscriptions over several event loop iterations. Followers
// that run an earlier release send such messages.

import { expect } from 'chai'

import { replicaService } from '../../../../broker/listener/grpc/replica-service.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import type { MessageStream, StreamHandlers } from '../../../../src/lib/ports.ts'
import type { ReplicaRequest, ReplicaResponse, ReplicaSubscribe } from '../../../../src/lib/rpc/messages.ts'
import { failOnInternalError } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

describe('a message with very many subscriptions', () => {
  it('is processed in parts before the stream reads the next message', async () => {
    const time = new FakeTime()
    const [handler] = replicaService({
      brokerId: 1,
      timers: time,
      windowBytes: 1024,
      throttle: undefined as never,
      onInternalError: failOnInternalError,
      partition: () => undefined,
      onFollowerLost: noop
    })
    const events: (string | number)[] = []
    let handlers!: StreamHandlers<ReplicaRequest>
    const run = handler!.run as unknown as (incoming: MessageStream<ReplicaResponse, ReplicaRequest>) => void
    run({
      handle: (given) => {
        handlers = given
      },
      send: ({ partitions }) => events.push(partitions.length) > 0,
      pause: () => {
        events.push('pause')
      },
      resume: () => {
        events.push('resume')
      },
      end: noop,
      destroy: noop
    })
    const subscribe = Array.from({ length: 4_500 }, (_, subscription) => ({ subscription }) as ReplicaSubscribe)
    handlers.message({ open: { leaderId: 1, replicaId: 2, brokerEpoch: 1 }, subscribe, acks: [], unsubscribe: [] })
    expect(events).to.deep.equal([2_000, 'pause'])
    await time.advance(1)
    expect(events).to.deep.equal([2_000, 'pause', 2_000, 'pause', 500, 'resume'])

    events.length = 0
    const acks = Array.from(
      { length: 3_000 },
      (_, subscription) => ({ subscription }) as ReplicaRequest['acks'][number]
    )
    handlers.message({ open: null, subscribe: subscribe.slice(0, 1_500), acks, unsubscribe: [1] })
    expect(events).to.deep.equal(['pause'])
    await time.advance(1)
    expect(events).to.deep.equal(['pause', 999, 'pause', 501, 'resume'])
  })
})
