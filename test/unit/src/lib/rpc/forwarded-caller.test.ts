// Tests the gRPC metadata that identifies the original caller of a forwarded call.

import { Metadata } from '@grpc/grpc-js'
import { expect } from 'chai'

import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { unary, type ForwardedCaller } from '../../../../../src/lib/ports.ts'
import { readForwardedCaller } from '../../../../../src/lib/rpc/forwarded-caller.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'

const { listTopics } = methods.admin

describe('the caller of a forwarded call', () => {
  it('reaches the handler for any principal name, and is absent from a call that is not forwarded', async () => {
    const network = grpcNetwork()
    const received: unknown[] = []
    const listener = await network.listen('127.0.0.1:0', [
      unary(listTopics, (_request, caller) => {
        received.push(caller.principal, caller.forwarded)
        return Promise.resolve({ topics: [] })
      })
    ])
    const peer = network.dial(listener.address)
    const sent: readonly (ForwardedCaller | undefined)[] = [
      { principal: ANONYMOUS, brokerId: 3, brokerEpoch: 2 ** 40 },
      { principal: { type: 'User', name: 'CN=Zoë: the 1st,\nO=✈' }, brokerId: 0, brokerEpoch: -1 },
      undefined
    ]
    for (const forwarded of sent) await peer.call(listTopics, {}, 5_000, forwarded)
    peer.close()
    await listener.close(100)
    expect(received).to.deep.equal(sent.flatMap((forwarded) => [ANONYMOUS, forwarded]))
  })

  it('has a broker id that no controller trusts when the metadata is malformed', () => {
    for (const text of ['', '1', '1 2', '1 2 User', '1.5 2 User:a', `${'9'.repeat(16)} 2 User:a`]) {
      const metadata = new Metadata()
      metadata.set('weir-forwarded-caller-bin', Buffer.from(text))
      expect(readForwardedCaller(metadata), text).to.deep.equal({ principal: ANONYMOUS, brokerId: -1, brokerEpoch: -1 })
    }
  })
})
